//! A database and engines for end-to-end tests, from commit to broker.

use std::time::Duration;

use postrider::admin::Admin;
use postrider::{
    Backoff, Database, Engine, EngineBuilder, MasterKeys, OnFailure, Policy, Schema, Settings,
    SinkKind, Subscription, migrate,
};
use postrider_testkit::{TestDatabase, wait_until};
use tokio_postgres::Client;

use crate::support::TIMEOUT;

/// Describes a subscription to all events, with many quick retries.
pub(crate) fn eager(name: &str, sink: SinkKind, settings: Settings) -> Subscription {
    let backoff = Backoff::list([Duration::from_millis(100)]).unwrap();
    let policy = Policy { max_attempts: 1000, backoff, ..Policy::default() };
    Subscription::new(name, ["a.b"]).unwrap().policy(policy).sink(sink, settings)
}

/// Returns the key of the `n`th event, such that each key has twice the events of the next.
pub(crate) fn skewed_key(n: i64) -> String {
    format!("key-{}", n.isolate_lowest_one())
}

/// A migrated database with the external type `a.b`.
pub(crate) struct Outbox {
    pub(crate) db: TestDatabase,
    pub(crate) client: Client,
    pub(crate) admin: Admin,
    keys: MasterKeys,
}

impl Outbox {
    pub(crate) async fn new() -> Self {
        let key = postrider_testkit::key_of_this_build();
        let db = TestDatabase::create_from_template(&key, async |url: String| {
            let mut client = Database::new(&url).unwrap().connect().await.unwrap();
            migrate::apply(&mut client, &Schema::default()).await.unwrap();
        })
        .await;
        let client = db.client().await;
        let database = Database::new(&db.url()).unwrap().pool_size(2);
        let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
        let keys = MasterKeys::parse(&MasterKeys::generate()).unwrap();
        let admin = admin.with_sinks(postrider_sinks::all()).with_master_keys(Some(keys.clone()));
        let external = postrider::EventType::new("a.b").unwrap().external();
        admin.declare_types(&[external]).await.unwrap();
        Self { db, client, admin, keys }
    }

    /// Creates a subscription to all events, with many quick retries.
    pub(crate) async fn subscribe(&self, name: &str, sink: SinkKind, settings: Settings) {
        self.admin.create_subscription(&eager(name, sink, settings)).await.unwrap();
    }

    /// Creates an ordered subscription to all events, with many quick retries.
    pub(crate) async fn subscribe_in_order(&self, name: &str, sink: SinkKind, settings: Settings) {
        let new = eager(name, sink, settings).in_order(OnFailure::Block);
        self.admin.create_subscription(&new).await.unwrap();
    }

    /// Creates a subscription with a single attempt, so that any counted failure discards the job.
    pub(crate) async fn subscribe_once(&self, name: &str, sink: SinkKind, settings: Settings) {
        let mut new = eager(name, sink, settings);
        new.policy.max_attempts = 1;
        self.admin.create_subscription(&new).await.unwrap();
    }

    /// Returns an engine builder with every sink and a short poll interval.
    pub(crate) fn engine(&self) -> EngineBuilder {
        let database = Database::new(&self.db.url()).unwrap().pool_size(8);
        let builder = Engine::builder(database).poll_interval(Duration::from_millis(100));
        let builder = builder.master_keys(self.keys.clone());
        postrider_sinks::all().into_iter().fold(builder, EngineBuilder::sink)
    }

    /// Records one event per number in `range` in one transaction, with the number as payload.
    pub(crate) async fn record(&self, range: std::ops::RangeInclusive<i32>) {
        let sql = "select count(postrider.record('a.b', 'order:' || n, to_jsonb(n)))
            from generate_series($1::integer, $2) n";
        self.client.execute(sql, &[range.start(), range.end()]).await.unwrap();
    }

    /// Records `count` events in one transaction, cycling through ten keys.
    pub(crate) async fn record_for_keys(&self, count: i32) {
        let sql = "select count(postrider.record('a.b', 'x', to_jsonb(n), key => 'key-' || n % 10))
            from generate_series(1, $1::integer) n";
        self.client.execute(sql, &[&count]).await.unwrap();
    }

    /// Records one event per number in `range` in one transaction, each with its [`skewed_key`].
    pub(crate) async fn record_skewed(&self, range: std::ops::RangeInclusive<i32>) {
        let sql =
            "select count(postrider.record('a.b', 'x', to_jsonb(n), key => 'key-' || (n & -n)))
            from generate_series($1::integer, $2) n";
        self.client.execute(sql, &[range.start(), range.end()]).await.unwrap();
    }

    /// Waits until the only value of `sql` is `expected`.
    #[track_caller]
    pub(crate) fn wait_count(&self, sql: &str, expected: i64) -> impl Future<Output = ()> {
        wait_until(sql, TIMEOUT, async move || {
            let found: i64 = self.client.query_one(sql, &[]).await.unwrap().get(0);
            (found == expected).then_some(()).ok_or(format!("{found}, not {expected}"))
        })
    }

    /// Waits until nothing is owed and every job has ended.
    #[track_caller]
    pub(crate) fn wait_finished(&self) -> impl Future<Output = ()> {
        let sql = "select (select count(*) from postrider.owed) + count(*) from postrider.job";
        self.wait_count(sql, 0)
    }

    /// Waits until every unfinished job has failed with a message containing `error`.
    #[track_caller]
    pub(crate) fn wait_all_failed(&self, error: &str) -> impl Future<Output = ()> {
        let like = format!("%{error}%");
        wait_until("every job has failed once", TIMEOUT, async move || {
            let sql = "select (select count(*) from postrider.owed) + count(*) from postrider.job j
                where not exists (select from postrider.job_attempt a
                  where a.job_id = j.id and a.error like $1)";
            let left: i64 = self.client.query_one(sql, &[&like]).await.unwrap().get(0);
            (left == 0).then_some(()).ok_or(format!("{left} have not"))
        })
    }

    /// Counts the jobs that finished in `state`.
    pub(crate) async fn ended(&self, state: &str) -> i64 {
        let sql = "select coalesce(sum(coalesce(batch_size, 1)), 0) from postrider.job_history
            where state::text = $1";
        self.client.query_one(sql, &[&state]).await.unwrap().get(0)
    }
}
