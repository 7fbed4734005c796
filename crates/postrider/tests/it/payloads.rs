//! Large payloads are fetched in responses of bounded size, and an unreadable payload fails only
//! its own job.

use std::time::Duration;

use postrider::admin::{PullRequest, Pulled};
use postrider::{Database, Delivery, Engine, Payload, Settings, SinkKind, Subscription};
use postrider_testkit::Proxy;

use crate::fixture::{Fixture, event_type};
use crate::support::{Seen, eager};

/// How long the text in a large event is.
const TEXT: usize = 250_000;

impl Fixture {
    /// Records large events with subjects `1` and so on, in one transaction.
    async fn record_texts(&self, count: i32) {
        let sql = format!(
            "select count(postrider.record('a.b', n::text,
               jsonb_build_object('a', repeat('x', {TEXT})))) from generate_series(1, $1) n"
        );
        self.client.execute(&sql, &[&count]).await.unwrap();
    }
}

/// Whether an event has the whole of its text.
fn is_whole(payload: &Payload) -> bool {
    matches!(payload, Payload::Json(text) if text.get().len() == TEXT + r#"{"a": ""}"#.len())
}

#[tokio::test(flavor = "multi_thread")]
async fn large_payloads_come_in_answers_of_a_bounded_size() {
    let fixture = Fixture::new().await;
    let proxy = Proxy::to_database(&fixture.db.url()).await;
    // Nothing would come through after an answer of more than this.
    proxy.blackhole_in_answer(5_000_000);
    let seen = Seen::default();
    let database = Database::new(&proxy.url_through(&fixture.db.url())).unwrap().pool_size(16);
    let engine = Engine::builder(database)
        .queue("default", 200)
        .declare(event_type("a.b"))
        .subscribe(
            eager("s", &["a.b"], 1),
            seen.then(async |delivery: Delivery| assert!(is_whole(&delivery.event.payload))),
        )
        .start()
        .await
        .unwrap();
    fixture.record_texts(60).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    let completed = "select count(*) from postrider.job_history where state = 'completed'";
    assert_eq!(fixture.count(completed).await, 60);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pull_returns_a_bounded_number_of_bytes_and_leaves_the_rest_queued() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    fixture.declare(&["a.b"]).await;
    fixture.sql("update postrider.event_type set exposure = 'external'").await;
    let out = Subscription::new("out", ["a.b"]).unwrap();
    admin.declare_subscriptions(&[out.sink(SinkKind::Pull, Settings::default())]).await.unwrap();
    let engine = fixture.engine().start().await.unwrap();
    fixture.record_texts(60).await;
    fixture.wait_fanned_out().await;
    fixture.record_many("a.b", "later", 1).await;
    fixture.wait_fanned_out().await;
    let request = |events_max| {
        let lease = Duration::from_secs(3600);
        PullRequest { events_max, lease, ..PullRequest::default() }
    };
    let subjects = |pulled: &[Pulled]| -> Vec<String> {
        pulled.iter().map(|pulled| pulled.event.subject.clone()).collect()
    };
    let mut pulled = admin.pull("out", &request(100)).await.unwrap();
    assert!((32..60).contains(&pulled.len()), "{} at once", pulled.len());
    let first = "select e.subject::text from postrider.job j
        join postrider.event e on e.seq = j.event_seq and e.occurred_at = j.event_occurred_at
        where j.state = 'pending' order by j.due_at, j.id limit 1";
    let next = fixture.texts(first).await;
    assert!(!next.contains(&"later1".to_owned()), "those that were left come first");
    let then = admin.pull("out", &request(1)).await.unwrap();
    assert_eq!(subjects(&then), next);
    pulled.extend(then);
    pulled.extend(admin.pull("out", &request(100)).await.unwrap());
    assert_eq!(pulled.len(), 61);
    assert!(pulled.iter().all(|pulled| pulled.attempt == 1), "what was left was no attempt");
    let texts = pulled.iter().filter(|pulled| is_whole(&pulled.event.payload));
    assert_eq!(texts.count(), 60);
    engine.shutdown().await;
}

/// Takes the first part of one of the values away that are stored apart.
const DAMAGE: &str = "do $$ declare
      apart regclass := (select c.reltoastrelid from pg_class c
        where c.oid = (select e.tableoid from postrider.event e limit 1));
      part tid;
    begin
      execute format('select ctid from %s where chunk_seq = 0 order by chunk_id limit 1', apart)
        into part;
      perform heap_force_kill(apart, array[part]);
    end $$";

#[tokio::test(flavor = "multi_thread")]
async fn an_event_whose_payload_is_damaged_ends_its_own_job_alone() {
    let fixture = Fixture::new().await;
    let surgery = "select count(*) from pg_available_extensions where name = 'pg_surgery'";
    if fixture.count(surgery).await == 0 {
        // Nothing else damages a value; some packages leave the extension out.
        return;
    }
    fixture.sql("create extension pg_surgery").await;
    fixture.declare(&["a.b"]).await;
    fixture.subscription("s", &["a.b"]).await;
    let relay = fixture.engine().start().await.unwrap();
    fixture.record_texts(5).await;
    fixture.record_many("a.b", "small", 5).await;
    fixture.wait_fanned_out().await;
    relay.shutdown().await;
    fixture.sql(DAMAGE).await;
    let seen = Seen::default();
    let engine =
        fixture.engine().subscribe(eager("s", &["a.b"], 5), seen.handler()).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), 9);
    let discarded = "select last_error from postrider.job_history where state = 'discarded'";
    let errors = fixture.texts(discarded).await;
    assert!(errors.len() == 1 && errors[0].contains("toast value"), "{errors:?}");
}
