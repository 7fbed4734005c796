//! A compatible release handles each job of today's batches once, and in order.

use std::collections::BTreeMap;
use std::ops::Range;

use postrider_testkit::{TestDatabase, wait_until};
use tokio_postgres::Client;

use crate::programs::{Program, Running, TIMEOUT};
use crate::release::{Release, compatible, release};

const SUBSCRIPTIONS: [&str; 3] = ["plain", "ordered", "pipelined"];
/// Fewer than a pipelined batch has events, so that it has each key several times.
const KEYS: i64 = 60;
const BACKLOG: Range<i64> = 0..3 * KEYS;
/// Events that share no key with those of lower numbers.
const OTHERS: Range<i64> = 1000..1000 + KEYS;

fn key_of(number: i64) -> i64 {
    number % KEYS + number / OTHERS.start * KEYS
}

/// A database in which all subscriptions have a backlog of batches.
struct Batched {
    current: Program,
    released: Program,
    client: Client,
    db: TestDatabase,
}

impl Batched {
    async fn create(release: Release) -> Option<Self> {
        let db = TestDatabase::create().await;
        let current = Program::current(&db.url());
        let released = Program::released(release, &db.url())?;
        for line in [
            "migrate",
            "types declare a",
            "subscriptions create plain --type a --batch 20",
            "subscriptions create ordered --type a --batch 20 --in-order block",
            "subscriptions create pipelined --type a --pipelined",
        ] {
            current.ok(&line.split(' ').collect::<Vec<_>>()).await;
        }
        let batched = Self { current, released, client: db.client().await, db };
        batched.record(BACKLOG).await;
        let serve = batched.current.serve().await;
        batched.wait_for("count(*) = 0 from postrider.owed").await;
        serve.stop().await;
        batched.wait_for_batches("pending").await;
        Some(batched)
    }

    /// Records events whose data is their number.
    async fn record(&self, numbers: Range<i64>) {
        let sql = "select postrider.record('a', 'key:' || key, to_jsonb(number))
            from unnest($1::bigint[], $2::bigint[]) event (number, key)";
        let keys = Vec::from_iter(numbers.clone().map(key_of));
        self.client.execute(sql, &[&Vec::from_iter(numbers), &keys]).await.unwrap();
    }

    async fn wait_for(&self, condition: &str) {
        wait_until(condition, TIMEOUT, async || {
            let row = self.client.query_one(&format!("select {condition}"), &[]).await.unwrap();
            row.get::<_, bool>(0).then_some(()).ok_or("false".to_owned())
        })
        .await;
    }

    async fn wait_for_batches(&self, state: &str) {
        let all = "count(distinct subscription_id) = 3 from postrider.job where batch_size > 1";
        self.wait_for(&format!("{all} and state = '{state}'")).await;
    }

    /// Waits until all work is done, and has the checker confirm that no job is lost or doubled.
    async fn finish(&self) {
        self.wait_for(
            "not exists (select from postrider.owed union all select from postrider.job)",
        )
        .await;
        self.current.ok(&["check"]).await.prints("no violation found");
    }

    /// Returns the numbers of the events that `stream_to_function` has sent.
    async fn sent(&self) -> Vec<i64> {
        let rows = self.client.query("select number from public.sent order by nth", &[]).await;
        rows.unwrap().iter().map(|row| row.get(0)).collect()
    }

    /// Lets the released binary do a subscription's jobs, and returns their events' numbers.
    async fn drain(&self, name: &str, count: usize) -> Vec<i64> {
        let tail = self.released.start(&["tail", "--subscription", name]);
        tail.wait_for_documents(count).await;
        let jobs = "postrider.job j join postrider.subscription s on s.id = j.subscription_id";
        self.wait_for(&format!("count(*) = 0 from {jobs} where s.name = '{name}'")).await;
        let events = tail.documents();
        tail.stop().await;
        events.iter().map(|event| event["data"].as_i64().unwrap()).collect()
    }
}

fn run_for_each(program: &Program, name: &str, command: &str) -> Running {
    // One slot takes a whole run. With more, a worker would leave nothing to another.
    let slots = if name == "pipelined" { "1" } else { "8" };
    program.start(&["tail", "--subscription", name, "--concurrency", slots, "--exec", command])
}

#[track_caller]
fn assert_handled(name: &str, mut handled: Vec<i64>, expected: impl Iterator<Item = i64>) {
    let mut latest = BTreeMap::new();
    for &number in handled.iter().filter(|_| name != "plain") {
        let before = latest.insert(key_of(number), number);
        assert!(before < Some(number), "{number} came after {before:?}");
    }
    handled.sort_unstable();
    assert_eq!(handled, expected.collect::<Vec<_>>(), "{name}");
}

#[tokio::test]
async fn a_compatible_release_alone_handles_the_batches_that_a_killed_process_left() {
    for release in compatible() {
        let Some(batched) = Batched::create(release).await else { return };
        let workers = SUBSCRIPTIONS.map(|name| run_for_each(&batched.current, name, "sleep 120"));
        batched.wait_for_batches("running").await;
        for worker in workers {
            worker.kill().await;
        }
        // Saves the wait for the leases to expire.
        let expire = "update postrider.session set ended_at = now(), end_reason = 'lost'
        where ended_at is null";
        batched.client.batch_execute(expire).await.unwrap();
        // The released binary fans these out, and must put them behind the backlog.
        let all = 0..BACKLOG.end + KEYS;
        batched.record(BACKLOG.end..all.end).await;
        for name in SUBSCRIPTIONS {
            assert_handled(name, batched.drain(name, all.clone().count()).await, all.clone());
        }
        batched.finish().await;
    }
}

#[tokio::test]
async fn both_binaries_share_the_jobs_of_batches() {
    for release in compatible() {
        let Some(batched) = Batched::create(release).await else { return };
        let folder = std::env::temp_dir().join(batched.db.name());
        std::fs::create_dir(&folder).unwrap();

        // One file has the events of both in their order. No command ends before it exists.
        let mut workers = Vec::new();
        let mut start_workers = async |program: &Program| {
            for name in SUBSCRIPTIONS {
                let file = folder.join(name);
                let command = format!(
                    r#"echo started >&2; until [ -e {file:?} ]; do sleep 0.2; done
                       echo "$(cat)" >> {file:?}"#
                );
                let worker = run_for_each(program, name, &command);
                worker.wait_for("started").await;
                workers.push(worker);
            }
        };
        start_workers(&batched.released).await;
        // The first worker of the pipelined subscription has all keys of the backlog.
        batched.record(OTHERS).await;
        start_workers(&batched.current).await;
        for name in SUBSCRIPTIONS {
            std::fs::write(folder.join(name), "").unwrap();
        }

        let all = 0..BACKLOG.end + KEYS;
        batched.record(BACKLOG.end..all.end).await;
        batched.finish().await;
        for worker in workers {
            worker.stop().await;
        }
        for name in SUBSCRIPTIONS {
            let lines = std::fs::read_to_string(folder.join(name)).unwrap();
            let events = lines.lines().map(|line| line.parse::<serde_json::Value>().unwrap());
            let numbers = events.map(|event| event["data"].as_i64().unwrap());
            assert_handled(name, numbers.collect(), all.clone().chain(OTHERS));
        }
        std::fs::remove_dir_all(folder).unwrap();
    }
}

#[tokio::test]
async fn the_shared_lanes_of_0_2_0_keep_their_order_and_their_holds_through_the_upgrade() {
    let db = TestDatabase::create().await;
    let Some(released) = Program::released(release(69), &db.url()) else { return };
    for line in [
        "migrate",
        "types declare a",
        "subscriptions create ordered --type a --batch 20 --in-order park",
        "keys pause ordered key:7",
    ] {
        released.ok(&line.split(' ').collect::<Vec<_>>()).await;
    }
    let current = Program::current(&db.url());
    let batched = Batched { current, released, client: db.client().await, db };

    // The released relay fills the lanes before the upgrade.
    let serve = batched.released.serve().await;
    batched.record(BACKLOG).await;
    batched.wait_for("count(distinct lane_id) > 1 from postrider.job").await;
    serve.stop().await;
    batched.current.ok(&["migrate"]).await;
    let all = 0..BACKLOG.end + KEYS;
    batched.record(BACKLOG.end..all.end).await;

    let tail = batched.current.start(&["tail", "--subscription", "ordered"]);
    let unpaused = all.clone().filter(|number| number % KEYS != 7).count();
    let events = tail.wait_for_documents(unpaused).await;
    assert!(events.iter().all(|event| event["key"] != "key:7"));

    batched.current.ok(&["keys", "release", "ordered", "key:7"]).await;
    let events = tail.wait_for_documents(all.clone().count()).await;
    batched.finish().await;
    tail.stop().await;

    let numbers = events.iter().map(|event| event["data"].as_i64().unwrap());
    assert_handled("ordered", numbers.collect(), all);
}

/// Creates a function that lists its events in the order of its calls, and a stream to it.
async fn stream_to_function(program: &Program, client: &Client) {
    let function = "create table public.sent (nth serial, number bigint);
        create function public.send(event jsonb) returns void language sql
          as $$ insert into public.sent (number) values ((event ->> 'data')::bigint) $$";
    client.batch_execute(function).await.unwrap();

    for line in [
        "migrate",
        "types declare a",
        "subscriptions create stream --type a --pipelined --sink sql --set function=public.send",
    ] {
        program.ok(&line.split(' ').collect::<Vec<_>>()).await;
    }
}

#[tokio::test]
async fn a_compatible_release_leaves_a_stream_to_its_owner_and_serves_it_after_a_rollback() {
    for release in compatible() {
        let db = TestDatabase::create().await;
        let Some(released) = Program::released(release, &db.url()) else { return };
        let current = Program::current(&db.url());
        let batched = Batched { current, released, client: db.client().await, db };
        stream_to_function(&batched.current, &batched.client).await;

        // This owner takes nothing, and its lease does not expire.
        let owner = batched.current.serve().await;
        batched.wait_for("count(cleared_on) = 1 from postrider.stream").await;
        owner.kill().await;
        let renew = "update postrider.session set expires_at = now() + interval '1 hour'";
        batched.client.batch_execute(renew).await.unwrap();

        batched.record(BACKLOG).await;
        let serve = batched.released.serve().await;
        batched.wait_for("count(*) = 0 from postrider.owed").await;
        // The worker takes the calls of lanes just before it claims, and finishes that at a stop.
        batched.wait_for("count(*) = 0 from postrider.lane_call").await;
        serve.stop().await;
        assert_eq!(batched.sent().await, [0; 0]);

        let expire = "update postrider.session set ended_at = now(), end_reason = 'lost'
            where ended_at is null";
        batched.client.batch_execute(expire).await.unwrap();
        let serve = batched.released.serve().await;
        let all = 0..BACKLOG.end + KEYS;
        batched.record(BACKLOG.end..all.end).await;
        batched.finish().await;
        serve.stop().await;
        assert_handled("stream", batched.sent().await, all);
    }
}

#[tokio::test]
async fn the_held_keys_of_0_3_0_stay_held_through_the_upgrade() {
    let db = TestDatabase::create().await;
    let Some(released) = Program::released(release(80), &db.url()) else { return };
    let current = Program::current(&db.url());
    let batched = Batched { current, released, client: db.client().await, db };
    stream_to_function(&batched.released, &batched.client).await;

    batched.released.ok(&["keys", "pause", "stream", "key:7"]).await;
    batched.record(BACKLOG).await;
    batched.released.ok(&["serve", "--once"]).await;

    batched.current.ok(&["migrate"]).await;
    let serve = batched.current.serve().await;
    let all = 0..BACKLOG.end + KEYS;
    batched.record(BACKLOG.end..all.end).await;
    let unpaused = all.clone().filter(|number| number % KEYS != 7).count();
    batched.wait_for(&format!("count(*) = {unpaused} from public.sent")).await;
    batched.wait_for(&format!("count(*) = 0 from public.sent where number % {KEYS} = 7")).await;

    batched.current.ok(&["keys", "list"]).await.prints("key:7");
    batched.current.ok(&["keys", "release", "stream", "key:7"]).await;
    batched.finish().await;
    serve.stop().await;
    assert_handled("stream", batched.sent().await, all);
}
