//! Lists, alerts and the doctor agree on what needs attention.

use postrider::Schema;
use postrider::admin::{self, Admin, Concern, ConcernKind, Level, Limits};

use crate::fixture::Fixture;
use crate::maintenance::keeper;
use crate::support::{Seen, eager};

const KINDS: [&str; 7] = ["dead", "flaky", "fresh", "held", "idle", "paused", "pulled"];

const TROUBLE: &str = "
    set search_path = postrider;
    update subscription set paused_at = now() where name = 'paused';
    update subscription set sink = 'pull' where name = 'pulled';
    update subscription set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'block'
      where name = 'held';
    insert into session values
      (gen_random_uuid(), 'pull pulled', 'pull', false, now(), now(), now(), 'stopped');
    insert into job (due_at, created_at, subscription_id, origin, priority, tenant, attempt,
        last_error)
      select now() + due::interval, now(), id, 'enqueue', 2, '', attempt, error
      from subscription join (values ('flaky', '1 h', 3, 'secret'), ('fresh', '1 h', 2, 'once'),
        ('idle', '-3 h', 0, null), ('paused', '-3 h', 0, null), ('pulled', '-3 h', 0, null)
      ) v(name, due, attempt, error) using (name);
    -- Early retries must not hide the job that keeps failing.
    insert into job (due_at, created_at, subscription_id, origin, priority, tenant, attempt)
      select now() + '30 min', now(), id, 'enqueue', 2, '', 1
      from subscription, generate_series(1, 20) where name = 'flaky';
    insert into job_history (id, finished_at, created_at, subscription_id, attempt,
        extra_attempts, state, origin, priority, tenant, last_error)
      values (99, now(), now(), 1, 1, 0, 'discarded', 'enqueue', 2, '', 'secret');
    insert into lane (id, subscription_id, tenant, key, held, held_at, held_job_id, held_reason)
      values (1, 4, '', 'k', 'blocked', now() - interval '3 h', 1, 'secret');
    insert into endpoint (tenant, url, description, globs, format, header_names,
        permanent_statuses, running_max, created_at, failing_since, last_failure_at, failures,
        last_error)
      select '', 'http://127.0.0.1/token', '', '{**}', 'standard', '{}', '{}', 1, now(),
        now() - interval '3 h', now(), failures, 'refused' from unnest(array[3, 1]) failures;
    update endpoint set label = 'Billing', tenant = 'a' where id = 1";

async fn concerns(admin: &Admin) -> Vec<Concern> {
    let mut all = admin.attention().await.unwrap().items;
    // Another user of the server may keep an old snapshot.
    all.retain(|concern| concern.kind != ConcernKind::HeldSnapshot);
    all
}

#[tokio::test(flavor = "multi_thread")]
async fn lists_alerts_and_the_doctor_report_the_same_concerns() {
    let fixture = Fixture::new().await;
    fixture.kinds(&KINDS).await;
    fixture.sql(TROUBLE).await;
    let admin = fixture.admin().await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    let all = concerns(&admin).await;
    let found: Vec<_> = all.iter().map(|one| (&*one.found, one.raised_at.is_some())).collect();
    let expected = [
        ("idle: jobs have been due for 3 h, but no running process handles them", true),
        ("held: a failed job has been holding its key for 3 h", true),
        ("dead: 1 job was discarded", true),
        ("endpoint 1 \"Billing\" (127.0.0.1) of tenant a has been failing for 3 h: refused", true),
        ("endpoint 2 (127.0.0.1) has been failing for 3 h: refused", false),
        ("flaky: jobs keep failing and are being retried", false),
    ];
    assert_eq!(found, expected);
    let alerts = admin.alerts(false).await.unwrap();
    assert!(!format!("{alerts:?}").contains("secret"), "alerts are never redacted");
    let database = fixture.database();
    let report = admin::examine(&database, &Schema::default(), Limits::default()).await.unwrap();
    for (found, is_alert) in expected {
        assert_eq!(alerts.iter().any(|alert| alert.found == found), is_alert, "{found}");
        let finding = report.findings.iter().find(|finding| finding.found.starts_with(found));
        assert_eq!(finding.expect(found).level, Level::Warning);
    }
    let attention = admin.attention().await.unwrap();
    let kinds = admin.kinds().await.unwrap();
    let states: Vec<_> = kinds.iter().map(|kind| attention.state(kind)).collect();
    assert_eq!(
        states,
        ["failing", "failing", "active", "blocked", "unhandled", "paused", "active"]
    );
    assert_eq!(attention.discarded("dead").unwrap().at_least, 1);

    // A handler starts, and the pull client goes away.
    let change = "delete from session where version = 'pull';
        insert into session values (gen_random_uuid(), 'w', '1', false, now(), now() + '1 day');
        insert into registration select id, 5, '{}' from session where name = 'w'";
    fixture.sql(change).await;
    let all = concerns(&admin).await;
    assert_eq!(all[0].found, "pulled: jobs have been due for 3 h, but no client pulls them");
    assert_eq!(all.len(), expected.len());

    // A step's own failures use up none of its job's attempts.
    let step = "update job set attempts_before = 3 where attempt = 3;
        insert into job_step (job_id, name, tenant, kind, started_at, due_at, check_at, failures)
        select id, 's', '', 'failure', now(), now(), now(), 2 from job where attempt = 3";
    fixture.sql(step).await;
    assert_eq!(concerns(&admin).await.len(), expected.len() - 1);
    fixture.sql("update job_step set failures = 3").await;
    assert_eq!(concerns(&admin).await.len(), expected.len());
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn two_concerns_with_the_same_cause_and_subscription_share_an_alert() {
    let fixture = Fixture::new().await;
    fixture.kinds(&KINDS).await;
    fixture.sql(TROUBLE).await;
    let unhandled = "update job set subscription_id = 4, lane_id = 2 where subscription_id = 5;
        insert into lane_call values (4, 2, now())";
    fixture.sql(unhandled).await;
    let admin = fixture.admin().await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    assert_eq!(admin.attention().await.unwrap().of_subscription("held").count(), 2);
    assert_eq!(fixture.count("select count(*) from alert where about = 'held'").await, 1);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_backlog_counts_as_unhandled_only_from_when_its_handler_stopped() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let worker = fixture.engine().subscribe(eager("mail", &["a.b"], 3), Seen::default().handler());
    worker.start().await.unwrap().shutdown().await;
    let backlog = "set search_path = postrider;
        insert into job (due_at, created_at, subscription_id, origin, priority, tenant)
          select now() - interval '3 h', now(), id, 'enqueue', 2, '' from subscription";
    fixture.sql(backlog).await;
    let admin = fixture.admin().await;
    let engine = keeper(&fixture).await;
    for (ago, expected) in [("0 s", vec![]), ("1 min", vec![false]), ("6 min", vec![true])] {
        let stop = format!("ended_at = now() - interval '{ago}' where ended_at is not null");
        fixture.sql(&format!("update session set {stop}")).await;
        engine.maintain().await.unwrap();
        let all = concerns(&admin).await;
        let raised: Vec<_> = all.iter().map(|one| one.raised_at.is_some()).collect();
        assert_eq!(raised, expected, "stopped {ago} ago: {all:?}");
    }
    let left = "select count(*) from registration r join session s on s.id = r.session_id
        where s.ended_at is not null";
    assert_eq!(fixture.count(left).await, 0);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscription_alone_has_the_same_concerns_as_in_the_summary() {
    let fixture = Fixture::new().await;
    fixture.kinds(&KINDS).await;
    fixture.sql(TROUBLE).await;
    let admin = fixture.admin().await;
    let engine = keeper(&fixture).await;
    engine.maintain().await.unwrap();
    let summary = admin.attention().await.unwrap();
    let shown = |one: &Concern| (one.found.clone(), one.job_id, one.raised_at);
    for name in KINDS.into_iter().chain(["unknown"]) {
        let own = admin.subscription_attention(Some(name)).await.unwrap();
        let expected = Vec::from_iter(summary.of_subscription(name).map(shown));
        assert_eq!(Vec::from_iter(own.items.iter().map(shown)), expected, "{name}");
        assert_eq!(own.discarded(name), summary.discarded(name), "{name}");
    }
    engine.shutdown().await;
}
