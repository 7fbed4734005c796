//! Replays: selection, limits, operator actions, crashes and retention.

mod backfill;
mod obstacles;

use std::time::Duration;

use postrider::admin::{
    Admin, EventRef, NewReplay, PullRequest, ReplayAction, ReplayChanged, ReplayState, Since,
};
use postrider::{ErrorKind, Globs, Handle, Inbox, Received, Settings, SinkKind};

use crate::collect::collector;
use crate::fixture::{Fixture, PATIENCE};
use crate::process::Process;
use crate::support::eager;

const JOBS: &str = "select count(*) from postrider.job where origin = 'replay'";
const DAY: Duration = Duration::from_secs(86_400);

/// Makes a database with `count` events that were fanned out to nobody. Event `n` has the seq and
/// data `n`, one of three keys, and the type `a.b` if odd or `a.c` if even. The first two belong to
/// `acme`. The engine has no relay, so replays advance only when the test says so.
async fn with_past(count: i32) -> (Fixture, Admin, Handle) {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b", "a.c"]).await;
    let sql = format!(
        "update postrider.event_type set exposure = 'external';
        select postrider.record(case n % 2 when 1 then 'a.b' else 'a.c' end, 'e' || n, to_jsonb(n),
          'k' || n % 3, case when n < 3 then 'acme' else '' end) from generate_series(1, {count}) n"
    );
    fixture.sql(&sql).await;
    fan_out(&fixture).await;
    let engine = fixture.engine().without_relay().start().await.unwrap();
    let admin = fixture.admin().await;
    (fixture, admin, engine)
}

async fn fan_out(fixture: &Fixture) {
    let relay = fixture.engine().start().await.unwrap();
    fixture.wait_fanned_out().await;
    relay.shutdown().await;
}

/// Runs exactly `batches` batches, a second apart.
async fn advance(engine: &Handle, batches: usize) {
    for _ in 0..batches {
        postrider_testkit::wait_until("a replay is due", PATIENCE, async || {
            engine.advance_clock(Duration::from_secs(1));
            engine.advance_replay().await.unwrap().then_some(()).ok_or("none is".to_owned())
        })
        .await;
    }
}

fn all() -> NewReplay {
    NewReplay::new("s", Since::Beginning)
}

fn with(change: impl FnOnce(&mut NewReplay)) -> NewReplay {
    let mut new = all();
    change(&mut new);
    new
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_selects_what_was_asked_for_and_bad_requests_change_nothing() {
    let (mut fixture, admin, engine) = with_past(6).await;
    for new in [
        eager("s", &["a.*"], 1),
        eager("big", &["a.c"], 1).filter("$.data > 2"),
        eager("own", &["a.*"], 1).tenant("acme"),
        eager("broken", &["a.b"], 1).filter("strict $.data.missing"),
    ] {
        admin.create_subscription(&new).await.unwrap();
    }
    let between = admin.now().await.unwrap();
    let live = fixture.record("a.b", "live").await;
    fan_out(&fixture).await;
    fixture.record("a.b", "still owed").await;
    for (new, events) in [
        (all(), 7),
        (with(|new| new.since = Since::Time(between)), 1),
        (with(|new| new.since = Since::Event(EventRef::Id(live))), 1),
        (with(|new| new.since = "5".parse().unwrap()), 3),
        (with(|new| new.until = Some(between)), 6),
        (with(|new| new.types = Globs::parse(["*.c"]).unwrap()), 3),
        (with(|new| new.key = Some("k1".into())), 2),
        (with(|new| new.tenant = Some(String::new())), 5),
        (with(|new| new.missed_only = true), 6),
        (with(|new| new.subscription = "big".into()), 2),
        (with(|new| new.subscription = "own".into()), 2),
    ] {
        assert_eq!(admin.preview_replay(&new, PATIENCE).await.unwrap().events, events, "{new:?}");
    }
    for (new, field) in [
        (with(|new| new.since = Since::Time(between + DAY)), "since"),
        (with(|new| new.since = "999".parse().unwrap()), "since"),
        (
            with(|new| {
                new.since = Since::Time(between);
                new.until = Some(between);
            }),
            "until",
        ),
        (with(|new| new.types = Globs::parse(["b.*"]).unwrap()), "types"),
        (with(|new| new.key = Some("\0".into())), "key"),
        (with(|new| new.rate = Some(0)), "rate"),
        (with(|new| new.subscription = "webhook.fanout".into()), "subscription"),
    ] {
        assert_eq!(admin.start_replay(&new).await.unwrap_err().field(), Some(field));
    }
    assert_eq!(fixture.count("select count(*) from postrider.replay").await, 0);

    let missed = with(|new| new.missed_only = true);
    let id = admin.start_replay(&missed).await.unwrap().id;
    assert_eq!(admin.start_replay(&all()).await.unwrap_err().kind(), ErrorKind::Conflict);
    admin.start_replay(&with(|new| new.subscription = "broken".into())).await.unwrap();
    advance(&engine, 4).await;
    assert_eq!(fixture.count(&format!("{JOBS} and priority = 4")).await, 6);
    assert_eq!(admin.preview_replay(&missed, PATIENCE).await.unwrap().events, 0);
    let trail = admin.event_trail(EventRef::Seq(1)).await.unwrap().unwrap();
    let at = |name: &str| trail.subscriptions.iter().find(|one| one.name == name).unwrap().clone();
    assert_eq!((at("s").replay_id, at("s").job.is_some()), (Some(id), true));
    assert_eq!((at("broken").state(), at("own").state()), ("discarded", "not sent"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_keeps_to_its_limits_and_can_be_paused_and_cancelled() {
    let (fixture, admin, engine) = with_past(9).await;
    admin.create_subscription(&eager("s", &["a.*"], 1)).await.unwrap();
    fixture.record_many("a.b", "live", 1).await;
    fan_out(&fixture).await;
    let new = with(|new| {
        new.rate = Some(1);
        new.backlog_max = 3;
    });
    let id = admin.start_replay(&new).await.unwrap().id;
    advance(&engine, 2).await;
    assert_eq!(fixture.count(JOBS).await, 1);
    let is_delayed = "select count(*) from postrider.replay where due_at - advanced_at = '0.9 s'";
    assert_eq!(fixture.count(is_delayed).await, 1, "the rate delays the next batch");
    advance(&engine, 4).await;
    assert_eq!(fixture.count(JOBS).await, 3, "the backlog is full");

    admin.change_replay(id, ReplayAction::Pause).await.unwrap();
    fixture.sql("delete from postrider.job where event_seq = 1").await;
    engine.advance_clock(Duration::from_secs(5));
    assert!(!engine.advance_replay().await.unwrap());
    assert_eq!(admin.replay(id).await.unwrap().state, ReplayState::Paused);
    admin.change_replay(id, ReplayAction::Resume).await.unwrap();
    advance(&engine, 2).await;
    let replay = admin.replay(id).await.unwrap();
    assert_eq!((replay.events, replay.jobs, replay.done), (10, 4, 1));
    assert!(replay.remaining_ms.is_some(), "{replay:?}");

    admin.change_replay(id, ReplayAction::Cancel).await.unwrap();
    assert_eq!(fixture.texts("select origin::text from postrider.job").await, ["fanout"]);
    let resumed = admin.change_replay(id, ReplayAction::Resume).await.unwrap();
    assert!(matches!(resumed, ReplayChanged::AlreadyFinished(_)), "{resumed:?}");

    let id = admin.start_replay(&all()).await.unwrap().id;
    admin.delete_subscription("s").await.unwrap();
    advance(&engine, 1).await;
    let replay = admin.replay(id).await.unwrap();
    assert_eq!((replay.state, replay.jobs), (ReplayState::Cancelled, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_rests_when_it_yields_and_a_later_live_event_runs_first() {
    let (fixture, admin, _engine) = with_past(3).await;
    admin.create_subscription(&eager("s", &["a.*"], 1)).await.unwrap();
    admin.start_replay(&all()).await.unwrap();
    let rests = "select count(*) from postrider.replay where due_at > advanced_at";
    for yields in [false, true] {
        fixture.sql(&format!("select postrider.advance_replay(0, {yields})")).await;
        assert_eq!(fixture.count(rests).await, i64::from(yields));
    }
    assert_eq!(fixture.count(JOBS).await, 3);
    fixture.record_many("a.b", "live", 1).await;
    fan_out(&fixture).await;

    let (handler, mut got) = collector();
    let worker = fixture.engine().queue("default", 1).subscribe(eager("s", &["a.*"], 1), handler);
    let worker = worker.start().await.unwrap();
    for is_replay in [false, true, true, true] {
        assert_eq!(got.next().await.is_replay, is_replay);
    }
    worker.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_inbox_applies_an_event_once_for_each_replay_when_asked() {
    let (mut fixture, admin, engine) = with_past(1).await;
    let new = eager("s", &["a.b"], 1).sink(SinkKind::Pull, Settings::default());
    admin.create_subscription(&new).await.unwrap();
    let inbox = Inbox::new("ledger").unwrap();
    let mut applied = Vec::new();
    for _ in 0..2 {
        let id = admin.start_replay(&all()).await.unwrap().id;
        advance(&engine, 4).await;
        let request = PullRequest { wait: Duration::from_secs(20), ..PullRequest::default() };
        fixture.sql("update postrider.job set due_at = now()").await;
        let pulled = admin.pull("s", &request).await.unwrap().remove(0);
        assert_eq!((pulled.is_replay, pulled.replay_id(), pulled.event.seq), (true, Some(id), 1));
        let mut transaction = fixture.client.transaction().await.unwrap();
        for replay in [None, Some(id), Some(id)] {
            let received = Received::from(&pulled.event).replay_id(replay);
            applied.push(inbox.first_time(&mut transaction, received).await.unwrap());
        }
        transaction.commit().await.unwrap();
    }
    assert_eq!(applied, [true, true, false, false, true, false]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_continues_where_a_killed_process_or_a_failed_batch_left_it() {
    let (fixture, admin, engine) = with_past(12).await;
    admin.create_subscription(&eager("s", &["a.*"], 1)).await.unwrap();
    // The third batch of three jobs stops in the middle, until its connection is ended.
    let stall = "create function stall() returns trigger language plpgsql
          as 'begin perform pg_sleep(600); return new; end';
        create trigger stall before insert on postrider.job for each row when (new.event_seq = 8)
          execute function stall()";
    fixture.sql(stall).await;
    let id = admin.start_replay(&with(|new| new.rate = Some(30))).await.unwrap().id;
    let mut process = Process::start(&fixture, "relays");
    let stalled = "from pg_stat_activity
        where datname = current_database() and wait_event = 'PgSleep'";
    fixture.wait_count(&format!("select count(*) {stalled}"), 1).await;
    process.kill();
    fixture.sql(&format!("select pg_terminate_backend(pid) {stalled}")).await;
    let fail = "create or replace function stall() returns trigger language plpgsql
        as $$ begin raise 'disk full'; end $$";
    fixture.sql(fail).await;
    advance(&engine, 1).await;
    assert!(admin.replay(id).await.unwrap().waiting.unwrap().contains("disk full"));
    assert_eq!(fixture.count(JOBS).await, 6);

    fixture.sql("drop trigger stall on postrider.job").await;
    advance(&engine, 3).await;
    let seqs = fixture.texts("select event_seq::text from postrider.job order by id").await;
    assert_eq!(seqs, (1..=12).map(|seq| seq.to_string()).collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread")]
async fn retention_waits_for_a_replay_and_erased_events_are_reported_as_skipped() {
    let (fixture, admin, engine) = with_past(4).await;
    admin.create_subscription(&eager("s", &["a.*"], 1)).await.unwrap();
    let id = admin.start_replay(&all()).await.unwrap().id;
    let events = "select count(*) from postrider.event where type like 'a.%'";
    engine.advance_clock(9 * DAY);
    engine.maintain().await.unwrap();
    advance(&engine, 1).await;
    engine.maintain().await.unwrap();
    assert_eq!(fixture.count(events).await, 4);

    let erase = r#"update postrider.event set headers = '{"postrider-erased": "true"}'
        where seq = 2"#;
    fixture.sql(erase).await;
    advance(&engine, 1).await;
    fixture.sql("delete from postrider.job").await;
    advance(&engine, 1).await;
    let replay = admin.replay(id).await.unwrap();
    assert_eq!((replay.state, replay.done, replay.skipped), (ReplayState::Completed, 3, 1));

    fixture.sql("update postrider.replay set finished_at = now() - interval '31 days'").await;
    engine.maintain().await.unwrap();
    fixture.wait_count(events, 0).await;
    let records = "select count(*) + (select count(*) from postrider.replay)
        from postrider.replay_job";
    fixture.wait_count(records, 0).await;
}
