//! Helpers for the relay, job and lease tests: recording handlers, and waiting for counts.

use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::{Delivery, Handle, Policy, Subscription, for_tests};
use postrider_testkit::wait_until;
use tokio_postgres::Client;

use crate::fixture::{Fixture, PATIENCE};

/// One run of a handler.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Run {
    pub(crate) subscription: String,
    pub(crate) subject: String,
    pub(crate) attempt: i32,
}

/// What handlers saw, in the order in which they ran.
#[derive(Debug, Clone, Default)]
pub(crate) struct Seen(Arc<Mutex<Vec<Run>>>);

impl Seen {
    /// Remembers a delivery.
    pub(crate) fn note(&self, delivery: &Delivery) {
        self.0.lock().unwrap().push(Run {
            subscription: delivery.subscription.to_string(),
            subject: delivery.event.subject.clone(),
            attempt: delivery.attempt,
        });
    }

    /// A handler that only remembers.
    pub(crate) fn handler(&self) -> impl Fn(Delivery) -> std::future::Ready<()> + use<> {
        let seen = self.clone();
        move |delivery| {
            seen.note(&delivery);
            std::future::ready(())
        }
    }

    /// A handler that remembers and then does something else.
    pub(crate) fn then<F, Fut>(&self, next: F) -> impl Fn(Delivery) -> Fut + use<F, Fut>
    where
        F: Fn(Delivery) -> Fut,
        Fut: Future,
    {
        let seen = self.clone();
        move |delivery| {
            seen.note(&delivery);
            next(delivery)
        }
    }

    /// All runs so far.
    pub(crate) fn runs(&self) -> Vec<Run> {
        self.0.lock().unwrap().clone()
    }

    /// The subjects that a subscription saw, sorted.
    pub(crate) fn subjects(&self, subscription: &str) -> Vec<String> {
        let mut subjects: Vec<String> = self
            .runs()
            .into_iter()
            .filter(|run| run.subscription == subscription)
            .map(|run| run.subject)
            .collect();
        subjects.sort();
        subjects
    }

    /// Waits until handlers have run `count` times.
    #[track_caller]
    pub(crate) fn wait_for(&self, count: usize) -> impl Future<Output = ()> {
        let seen = self.clone();
        wait_until("handlers have run as often as they should", PATIENCE, async move || {
            let found = seen.runs().len();
            (found >= count).then_some(()).ok_or(format!("{found} of {count} runs"))
        })
    }
}

impl Fixture {
    /// Waits until the only value of `sql` is `expected`.
    #[track_caller]
    pub(crate) fn wait_count(&self, sql: &str, expected: i64) -> impl Future<Output = ()> {
        wait_until(sql, PATIENCE, async move || {
            let found = self.count(sql).await;
            (found == expected).then_some(()).ok_or(format!("{found}, not {expected}"))
        })
    }

    /// Waits until nothing is owed, also no event that a relay has set aside to try it singly.
    #[track_caller]
    pub(crate) fn wait_fanned_out(&self) -> impl Future<Output = ()> {
        let sql = "select (select count(*) from postrider.owed) + count(*)
            from postrider.fanout_failure where attempts = 1 and last_error is null";
        self.wait_count(sql, 0)
    }

    /// Waits until every job is finished.
    #[track_caller]
    pub(crate) fn wait_finished(&self) -> impl Future<Output = ()> {
        let sql = "select (select count(*) from postrider.owed) + (select count(*)
              from postrider.fanout_failure where attempts = 1 and last_error is null)
            + count(*) from postrider.job";
        self.wait_count(sql, 0)
    }

    /// Lets the leases of all engines but `heir`, which started last, run out.
    pub(crate) async fn pass_a_lease(&self, heir: &Handle) {
        pass_a_lease(&self.client, heir).await;
    }

    /// Waits until PostgreSQL's statistics count all that engines did. A server process reports
    /// late, at the latest when it exits, so every engine must have stopped.
    #[track_caller]
    pub(crate) fn wait_for_statistics(&self) -> impl Future<Output = ()> {
        let sql = "select count(*) from pg_stat_activity
            where datname = current_database() and application_name like 'postrider%'";
        self.wait_count(sql, 0)
    }

    /// Records `count` events with subjects `{prefix}1` and so on, in one transaction.
    pub(crate) async fn record_many(&self, event_type: &str, prefix: &str, count: i32) {
        let sql = "select count(postrider.record($1, $2 || n)) from generate_series(1, $3) n";
        self.client.execute(sql, &[&event_type, &prefix, &count]).await.unwrap();
    }

    /// Runs statements that must succeed.
    pub(crate) async fn sql(&self, statements: &str) {
        self.client.batch_execute(statements).await.unwrap();
    }

    /// A subscription that nobody handles: its jobs stay where they are and can be looked at.
    pub(crate) async fn subscription(&self, name: &str, types: &[&str]) -> i32 {
        let sql = "with new as (
              insert into postrider.subscription
                (name, globs, declared_globs, backoff, created_routing_version)
              values ($1, $2, $2, '{\"exponential\":{\"base_ms\":2000,\"max_ms\":60000}}',
                (select version + 1 from postrider.routing))
              returning id),
            routes as (
              insert into postrider.route select t, new.id from unnest($2) t, new),
            bump as (update postrider.routing set version = version + 1)
            select id from new";
        self.client.query_one(sql, &[&name, &types]).await.unwrap().get(0)
    }
}

/// Moves the clock of leases forward by one lease of `heir`, the engine that started last. In that
/// time `heir` stays connected and no other session is renewed, so its next rescue expires them.
pub(crate) async fn pass_a_lease(client: &Client, heir: &Handle) {
    let lease = for_tests::advance_connected_time(heir).as_secs_f64();
    let earlier = "update postrider.session
        set started_at = started_at - make_interval(secs => $1),
          expires_at = expires_at - make_interval(secs => $1)
        where ended_at is null
          and id <> (select id from postrider.session order by started_at desc limit 1)";
    client.execute(earlier, &[&lease]).await.unwrap();
}

/// A subscription with a policy that retries almost at once.
pub(crate) fn eager(name: &str, globs: &[&str], max_attempts: i32) -> Subscription {
    let backoff = postrider::Backoff::list([Duration::from_millis(1)]).unwrap();
    let policy = Policy { max_attempts, backoff, ..Policy::default() };
    Subscription::new(name, globs.iter().copied()).unwrap().policy(policy)
}
