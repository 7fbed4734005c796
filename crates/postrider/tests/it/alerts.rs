//! Alerts are raised once, describe their cause and are cleared; samples become rates.

use std::time::Duration;

use postrider::ErrorKind;
use postrider::admin::{Admin, Alert, AlertCause, AlertLimits};
use postrider::webhook::{Client, Guard, Webhooks};
use postrider_http_client::{Resolve, Resolving};

use crate::fixture::Fixture;
use crate::maintenance::keeper;

/// Causes, what they are about, and what is said, of the alerts that stand.
async fn standing(admin: &Admin) -> Vec<(AlertCause, String, String)> {
    let mut all: Vec<_> = admin.alerts(false).await.unwrap().into_iter().map(summary_of).collect();
    // Whoever else uses the server may keep an old snapshot.
    all.retain(|(cause, ..)| *cause != AlertCause::HeldSnapshot);
    all.sort();
    all
}

fn summary_of(alert: Alert) -> (AlertCause, String, String) {
    (alert.cause, alert.about, alert.found)
}

const TROUBLE: &str = "
    insert into postrider.fanout_failure (seq, occurred_at, tenant, key, poisoned_at, last_error)
      select n, now(), '', 'k', now(), 'boom' from generate_series(1, 2) n;
    insert into postrider.job_history (id, finished_at, created_at, subscription_id, attempt,
      extra_attempts, state, origin, priority, tenant, last_error, arguments)
      select nextval('postrider.job_id_seq'), now(), now(), s.id, 20, 0, 'discarded', 'enqueue', 2,
        '', 'boom', '{}' from postrider.subscription s, generate_series(1, s.id * s.id)";

#[tokio::test(flavor = "multi_thread")]
async fn a_cause_raises_one_alert_however_many_processes_look_and_is_cleared_when_it_is_gone() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["mail", "report"]).await;
    fixture.sql(TROUBLE).await;
    let admin = fixture.admin().await;
    let one = keeper(&fixture).await;
    let two = keeper(&fixture).await;
    let (a, b, c) = tokio::join!(one.maintain(), two.maintain(), one.maintain());
    for looked in [a, b, c] {
        looked.unwrap();
    }
    let found = [
        (AlertCause::PoisonedEvents, "", "2 events are poisoned: the fan-out keeps failing"),
        (AlertCause::DiscardedJobs, "mail", "mail: 1 job was discarded"),
        (AlertCause::DiscardedJobs, "report", "report: 4 jobs were discarded"),
    ]
    .map(|(cause, about, found)| (cause, about.to_owned(), found.to_owned()));
    assert_eq!(standing(&admin).await, found);
    fixture.sql("truncate postrider.fanout_failure").await;
    one.maintain().await.unwrap();
    assert_eq!(standing(&admin).await.len(), 3, "what comes and goes does not flap");
    one.advance_clock(Duration::from_secs(61));
    one.maintain().await.unwrap();
    assert_eq!(standing(&admin).await, found[1..]);
    let all = admin.alerts(true).await.unwrap();
    let cleared: Vec<_> = all.iter().filter(|alert| alert.cleared_at.is_some()).collect();
    assert_eq!(cleared.len(), 1);
    assert_eq!(cleared[0].cause, AlertCause::PoisonedEvents);
    one.shutdown().await;
    two.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn thresholds_decide_when_a_backlog_or_a_snapshot_raises_an_alert() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.record_many("a.b", "s", 3).await;
    let admin = fixture.admin().await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    assert_eq!(standing(&admin).await, []);
    let strict = AlertLimits { owed_max: 2, held_max_s: 0, ..admin.alert_limits().await.unwrap() };
    admin.set_alert_limits(&strict).await.unwrap();
    let holder = fixture.db.client().await;
    holder.batch_execute("begin; select pg_current_xact_id()").await.unwrap();
    let pid: i32 = holder.query_one("select pg_backend_pid()", &[]).await.unwrap().get(0);
    engine.advance_clock(Duration::from_secs(301));
    engine.maintain().await.unwrap();
    let causes: Vec<_> = standing(&admin).await.into_iter().map(|(cause, ..)| cause).collect();
    assert_eq!(causes, [AlertCause::Backlog, AlertCause::OldBacklog]);
    let about = format!("session {pid}");
    let held = admin.alerts(false).await.unwrap().into_iter().find(|alert| alert.about == about);
    assert!(held.unwrap().found.contains("holds vacuum back"));
    let odd = AlertLimits { notifications_max_percent: 101, ..strict };
    let refused = admin.set_alert_limits(&odd).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    assert_eq!(refused.field(), Some("notifications_max_percent"));
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sample_counts_few_unfinished_jobs_whatever_the_statistics_say() {
    let fixture = Fixture::new().await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    fixture
        .sql(
            "set track_counts = off;
             insert into postrider.job (due_at, created_at, subscription_id, origin, priority,
               tenant, arguments)
             select now(), now(), 999, 'enqueue', 2, '', '{}' from generate_series(1, 1502)",
        )
        .await;
    engine.advance_clock(Duration::from_secs(60));
    engine.maintain().await.unwrap();
    let hour = Duration::from_secs(3_600);
    let step = Duration::from_secs(10);
    let rates = fixture.admin().await.rates(hour, step).await.unwrap();
    assert_eq!(rates.last().unwrap().unfinished, 1_502);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn samples_become_rates_and_thin_out_with_age() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    fixture.record_many("a.b", "s", 600).await;
    engine.advance_clock(Duration::from_secs(60));
    engine.maintain().await.unwrap();
    let admin = fixture.admin().await;
    let hour = Duration::from_secs(3_600);
    let rates = admin.rates(hour, Duration::from_secs(10)).await.unwrap();
    let recorded: f64 = rates.iter().filter_map(|rate| rate.recorded_per_s).sum();
    assert!(recorded > 0.0, "{rates:?}");
    assert_eq!(rates.last().unwrap().owed, 600);
    // An hour of them, three hours ago, and one that is over a week old.
    fixture
        .sql(
            "truncate postrider.sample;
             insert into postrider.sample
             select date_bin('5 minutes', now(), 'epoch') - interval '3 hours'
               - n * interval '10 s', 0, 0, 0, 0, 0, null::bigint, 0 from generate_series(0, 359) n
             union all
             select date_bin('5 minutes', now(), 'epoch') - interval '8 days',
               0, 0, 0, 0, 0, null, 0",
        )
        .await;
    engine.maintain().await.unwrap();
    let old = "select count(*) from postrider.sample where at < now() - interval '1 hour'";
    assert_eq!(fixture.count(old).await, 12);
    engine.shutdown().await;
}

/// Gives every name the loopback address.
struct Loopback;

impl Resolve for Loopback {
    fn resolve(&self, _: String) -> Resolving {
        Box::pin(async { Ok(vec![std::net::Ipv4Addr::LOCALHOST.into()]) })
    }
}

#[tokio::test]
async fn the_name_of_the_alert_webhook_is_judged_by_its_address_before_any_alert() {
    let check = async |guard: Guard| {
        let client = Client::with(guard, std::sync::Arc::new(Loopback), &[]);
        let secret = format!("whsec_{}", "abcd".repeat(8));
        let webhooks = Webhooks::new(None, client).tell_alerts("https://pager.test/", &secret);
        webhooks.unwrap().check_alert_address().await
    };

    let blocked = check(Guard::default()).await.unwrap_err();
    assert!(blocked.to_string().contains("no alert will arrive"), "{blocked}");
    check(Guard::default().allow("127.0.0.1").unwrap()).await.unwrap();
}
