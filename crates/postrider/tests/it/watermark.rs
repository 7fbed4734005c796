//! The watermark never passes an owed event, is saved for the next relay, and avoids rescanning
//! dead rows that cannot be vacuumed yet.

use tokio_postgres::Client;

use crate::fixture::Fixture;
use crate::statement::Statement;

const FANNED_OUT: &str = "select count(*) from postrider.fanout";
/// As many owed rows as some minutes leave.
const DELETED: i64 = 100_000;

impl Fixture {
    /// Leaves owed rows as fan-outs do. They cannot be removed while an old snapshot blocks vacuum.
    async fn leave_deleted_marks(&self) {
        self.sql(&format!(
            "insert into postrider.owed
               select nextval('postrider.event_seq'), now() from generate_series(1, {DELETED});
             delete from postrider.owed"
        ))
        .await;
    }

    /// Waits until a relay has kept a watermark that is above those owed rows.
    async fn wait_watermark_kept(&self) {
        let kept = format!("select count(*) from postrider.session where floor[1] >= {DELETED}");
        self.wait_count(&kept, 1).await;
    }

    /// A transaction that stays open, with its id.
    async fn open_writer(&self) -> (Client, i64) {
        let writer = self.db.client().await;
        writer.batch_execute("begin").await.unwrap();
        let row = writer.query_one("select pg_current_xact_id()::text::bigint", &[]).await;
        (writer, row.unwrap().get(0))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_watermark_does_not_count_a_number_that_was_never_drawn() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let probe = &Statement::named("watermark_probe").text;
    assert_eq!(fixture.count(probe).await, 0, "before the first event");
    fixture.record("a.b", "s").await;
    let newest = fixture.count(probe).await;
    assert_eq!(newest, fixture.count("select max(seq) from postrider.owed").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_watermark_waits_for_the_newest_transaction_too() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let snapshot = Statement::named("watermark_snapshot");
    let watcher = fixture.db.client().await;
    // No transaction ends after the one that records, unless others use the server: its id is the
    // last one that was handed out.
    for _ in 0..20 {
        fixture.client.batch_execute("begin; select postrider.record('a.b', 's')").await.unwrap();
        let row = snapshot.query_one(&watcher, "watermark => 0").await;
        let next: i64 = row.get("next_id");
        let oldest: i64 = row.get("oldest_id");
        let named: Vec<i64> = row.get("running");
        let ended: i64 = row.get("ended_before");
        let writer = fixture.count("select pg_current_xact_id()::text::bigint").await;
        assert!(oldest <= writer, "{writer} is open, and {oldest} is said to be the oldest");
        assert!(writer < next, "{writer} is open, and {next} is said to come next");
        assert!(next - writer < 100_000, "{next} is far from {writer}");
        let runs = named.contains(&writer) || writer >= ended;
        assert!(runs, "{writer} is open, and only {named:?} and those from {ended} on are said to");
        fixture.client.batch_execute("commit").await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_of_a_transaction_that_was_open_for_long_is_fanned_out_once_that_has_ended() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let (writer, id) = fixture.open_writer().await;
    writer.batch_execute("select postrider.record('a.b', 'late')").await.unwrap();
    fixture.leave_deleted_marks().await;
    let engine = fixture.engine().start().await.unwrap();
    fixture.record("a.b", "s").await;
    fixture.wait_count(FANNED_OUT, 1).await;
    fixture.wait_watermark_kept().await;
    let passed = format!("select count(*) from postrider.session where floor[2:] @> '{{{id}}}'");
    assert_eq!(fixture.count(&passed).await, 1, "the watermark has passed the open transaction");
    writer.batch_execute("commit").await.unwrap();
    fixture.wait_count(FANNED_OUT, 2).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn nobody_walks_over_deleted_owed_rows_that_an_open_transaction_keeps_in_the_index() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let (_writer, _) = fixture.open_writer().await;
    fixture.leave_deleted_marks().await;
    let engine = fixture.engine().start().await.unwrap();
    fixture.record_many("a.b", "x", 20).await;
    fixture.wait_count(FANNED_OUT, 20).await;
    fixture.wait_watermark_kept().await;
    engine.shutdown().await;
    // The next one tries each event alone.
    fixture
        .sql(
            "insert into postrider.session
               (id, name, version, runs_relay, started_at, expires_at, ended_at, end_reason)
             values (gen_random_uuid(), 'there:1', '0', true, now(), now(), now(), 'lost')",
        )
        .await;
    fixture.record_many("a.b", "y", 20).await;
    let engine = fixture.engine().start().await.unwrap();
    fixture.wait_count(FANNED_OUT, 40).await;
    fixture.admin().await.overview().await.unwrap();
    engine.shutdown().await;
    fixture.wait_for_statistics().await;
    let read = "select idx_tup_read from pg_stat_user_indexes where indexrelname = 'owed_pkey'";
    let read = fixture.count(read).await;
    // They are searched once or twice when a transaction has ended that was open at the start.
    assert!(read < DELETED * 5, "{read} entries of the index were read");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn events_whose_numbers_were_drawn_before_are_fanned_out_after_the_sequence_went_back() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.leave_deleted_marks().await;
    let engine = fixture.engine().start().await.unwrap();
    fixture.record_many("a.b", "x", 100).await;
    fixture.wait_count(FANNED_OUT, 100).await;
    fixture.wait_watermark_kept().await;
    // The relay sees the sequence only after it has overtaken the watermark.
    fixture
        .sql(
            "begin;
             select setval('postrider.event_seq', last_value - 100) from postrider.event_seq;
             select count(postrider.record('a.b', 'y' || n)) from generate_series(1, 150) n;
             commit",
        )
        .await;
    fixture.wait_count(FANNED_OUT, 250).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_later_event_of_a_key_waits_for_one_that_was_committed_below_the_watermark() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.subscription("s", &["a.b"]).await;
    fixture
        .sql(
            "update postrider.subscription
             set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'park'",
        )
        .await;
    let (writer, id) = fixture.open_writer().await;
    let first = "select postrider.record('a.b', '1', key => 'k')";
    writer.batch_execute(first).await.unwrap();
    fixture.record("a.b", "other").await;
    let watermark = fixture.count("select last_value from postrider.event_seq").await;
    writer.batch_execute("commit").await.unwrap();
    fixture.sql("select postrider.record('a.b', '2', key => 'k')").await;

    fixture.sql("begin").await;
    Statement::named("routing_share").query(&fixture.client, "is_durable => true").await;
    let arguments = format!(
        "above => {watermark}, checkpoint => array[{watermark}, {id}, 0], events_max => 200,
         session => null"
    );
    let row = Statement::named("fanout_owed").query_one(&fixture.client, &arguments).await;

    let events: i64 = row.get("events");
    let deferred: i64 = row.get("deferred");
    assert_eq!((events, deferred), (0, 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_owed_is_counted_above_the_watermark_and_where_somebody_has_committed_late() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let (writer, id) = fixture.open_writer().await;
    writer.batch_execute("select postrider.record('a.b', 'late')").await.unwrap();
    fixture.record("a.b", "s").await;
    fixture
        .sql(&format!(
            "insert into postrider.session
               (id, name, version, runs_relay, started_at, expires_at, floor)
             values (gen_random_uuid(), 'here:1', '0', true, now(), now() + interval '1 hour',
               array[(select last_value from postrider.event_seq) - 1, {id}, 0])"
        ))
        .await;
    let admin = fixture.admin().await;
    let owed = async || admin.overview().await.unwrap().owed.at_least;
    assert_eq!(owed().await, 1);
    writer.batch_execute("commit").await.unwrap();
    assert_eq!(owed().await, 2);
}
