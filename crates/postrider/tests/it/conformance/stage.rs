//! An engine with one consumer, and the state of that consumer's jobs.

use std::time::Duration;

use postrider::admin::Admin;
use postrider::{Awaited, Handle, Job, Kind, NewJob, Policy};
use postrider_testkit::wait_until;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;

use super::consumers::{Consumer, FILLER, Run, Script};
use crate::fixture::{Fixture, PATIENCE};

/// A kind whose jobs show that the worker has made its claims.
const WITNESS: &str = "witness";

/// Counts the running jobs that the test has added.
pub(super) const RUNNING: &str = "select count(*) from added where state = 'running'";

#[derive(Debug, Clone, Copy)]
pub(super) struct Setup {
    pub(super) kind: Consumer,
    pub(super) is_batched: bool,
}

pub(super) struct Stage {
    pub(super) is_batched: bool,
    pub(super) fixture: Fixture,
    pub(super) admin: Admin,
    consumer: Consumer,
    engine: Option<Handle>,
    runs: mpsc::UnboundedReceiver<Run>,
    /// Changes after each pull. It is closed for the other consumers.
    pulls: watch::Receiver<()>,
}

impl Stage {
    pub(super) async fn new(consumer: Setup, policy: Policy) -> Self {
        Self::draining_for(consumer, policy, Duration::ZERO).await
    }

    pub(super) async fn draining_for(setup: Setup, policy: Policy, limit: Duration) -> Self {
        let Setup { kind: consumer, is_batched } = setup;
        let fixture = Fixture::new().await;
        let external =
            "insert into postrider.event_type (type, exposure) values ('a.b', 'external')";
        fixture.sql(external).await;
        // The server would compile the queries of these views, at half a second each.
        fixture.sql("set jit = off").await;
        fixture.sql(crate::batches::EACH_JOB).await;
        let added = format!(
            "create view added as select * from each_job
             where name = '{}' and data is distinct from '\"{FILLER}\"'",
            consumer.name()
        );
        fixture.sql(&added).await;
        let (script, runs) = Script::new();
        let (pulled, pulls) = watch::channel(());
        let apart = Policy { queue: WITNESS.into(), ..Policy::default() };
        let witness = Kind::<serde_json::Value>::named(WITNESS).unwrap().policy(apart);
        let engine = fixture.engine().drain_limit(limit).handle(witness, async |_: Job<_>| ());
        let engine = Box::pin(consumer.start(
            &fixture,
            engine,
            (policy, is_batched.then_some(10), limit),
            script,
            pulled,
        ))
        .await;
        let admin = fixture.admin().await;
        Self { is_batched, fixture, admin, consumer, engine: Some(engine), runs, pulls }
    }

    pub(super) fn engine(&self) -> &Handle {
        self.engine.as_ref().unwrap()
    }

    /// Begins to shut the engine down, and waits until its relay has stopped.
    pub(super) async fn begin_shutdown(&mut self) -> JoinHandle<()> {
        self.fixture.wait_count(crate::stopping::LEADERSHIP, 1).await;
        let stopping = tokio::spawn(self.engine.take().unwrap().shutdown());
        self.fixture.wait_count(crate::stopping::LEADERSHIP, 0).await;
        stopping
    }

    /// Adds a job with the key that all jobs have, and returns its id.
    pub(super) async fn add(&self, subject: &str) -> i64 {
        let newest = "select coalesce(max(id), 0) from added";
        let before = self.fixture.count(newest).await;
        let add = match self.consumer {
            Consumer::PulledJobs => "select postrider.enqueue('s', to_jsonb($1::text), key => 'k')",
            // Keys of one lane. The first event may be fanned out alone.
            _ if self.is_batched => {
                "select postrider.record('a.b', k.key,
                  to_jsonb(case k.key when 'k' then $1 else 'filler' end))
                from ((select n::text as key
                  from generate_series(1, 999) n, postrider.subscription s
                  where s.name = 's' and postrider.lane_of(s.id, 'key', '', n::text, true)
                    = postrider.lane_of(s.id, 'key', '', 'k', true) limit 2)
                  union all select 'k') k"
            }
            _ => "select postrider.record('a.b', 'k', to_jsonb($1::text))",
        };
        self.fixture.client.execute(add, &[&subject]).await.unwrap();
        wait_until("the job exists", PATIENCE, async || {
            Some(self.fixture.count(newest).await).filter(|id| *id > before).ok_or("no".to_owned())
        })
        .await
    }

    /// Adds jobs that become available at the same moment, one of them with a high priority.
    pub(super) async fn add_together(&self, subjects: &[&str], urgent: &str) {
        self.admin.pause_subscription(self.consumer.name()).await.unwrap();
        for subject in subjects {
            let job = self.add(subject).await;
            if *subject == urgent {
                let raise = format!(
                    "update postrider.job set priority = 1 where id = postrider.row_of({job})"
                );
                self.fixture.sql(&raise).await;
            }
        }
        self.admin.resume_subscription(self.consumer.name()).await.unwrap();
    }

    /// Limits the consumer's queue, and waits until an engine that serves it has its share.
    pub(super) async fn limit_queue(&self, jobs: i32) {
        self.admin.limit_queue(self.consumer.queue(), Some(jobs)).await.unwrap();
        if !matches!(self.consumer, Consumer::PulledEvents | Consumer::PulledJobs) {
            let shares = "select coalesce(sum(places), 0)::bigint from postrider.queue_share";
            self.fixture.wait_count(shares, jobs.into()).await;
        }
    }

    /// Waits for the consumer's next run.
    pub(super) async fn next(&mut self) -> Run {
        tokio::time::timeout(PATIENCE, self.runs.recv()).await.expect("no job ran").unwrap()
    }

    /// Waits until the consumer has looked for jobs, from the beginning of a round to its end.
    pub(super) async fn pass_a_round(&mut self) {
        self.pulls.mark_unchanged();
        for _ in 0..2 {
            if self.pulls.changed().await.is_err() {
                let job = self.admin.enqueue(&NewJob::new(WITNESS).unwrap()).await.unwrap();
                let ended = self.engine().await_job(job.job_id(), PATIENCE).await.unwrap();
                assert!(matches!(ended, Awaited::Done(_)));
            }
        }
    }

    pub(super) async fn assert_nothing_starts(&mut self) {
        let before = self.fixture.count(RUNNING).await;
        self.pass_a_round().await;
        assert_eq!(self.fixture.count(RUNNING).await, before);
        assert!(self.runs.is_empty());
    }

    /// A job's state, and how many attempts it has used.
    pub(super) async fn job(&self, id: i64) -> String {
        let sql = format!("select state || ' after ' || attempt from added where id = {id}");
        self.fixture.texts(&sql).await.concat()
    }

    pub(super) async fn wait_job(&self, id: i64, expected: &str) {
        wait_until(expected, PATIENCE, async || {
            let found = self.job(id).await;
            (found == expected).then_some(()).ok_or(found)
        })
        .await;
    }

    pub(super) async fn hours_until_due(&self, id: i64) -> i64 {
        let hours = "round(extract(epoch from due_at - now()) / 3600)::bigint";
        self.fixture.count(&format!("select {hours} from postrider.job where id = {id}")).await
    }

    /// Waits until the samples of each subscription agree with its history and its attempts.
    pub(super) async fn wait_counted(&self) {
        let differences = "select concat_ws(' ', s.name, counted, logged)
            from postrider.subscription s, lateral (
              select coalesce(sum(completed), 0), coalesce(sum(failed), 0),
                coalesce(sum(discarded), 0), coalesce(sum(total_us), 0) > 0
              from postrider.subscription_sample where subscription_id = s.id) counted, lateral (
              select count(distinct j.id) filter (where j.state = 'completed'),
                count(*) filter (where a.outcome in ('retry', 'lost', 'discarded')),
                count(*) filter (where a.outcome = 'discarded'),
                count(*) > 0 and s.name <> 'webhook.fanout'
              from each_job j left join postrider.job_attempt a on a.job_id = j.id
              where j.name = s.name) logged
            where counted::text <> logged::text";
        self.fixture.wait_finished().await;
        self.engine().maintain().await.unwrap();
        wait_until("the attempts are counted", PATIENCE, async || {
            let found = self.fixture.texts(differences).await;
            found.is_empty().then_some(()).ok_or(format!("{found:?}"))
        })
        .await;
    }

    /// Waits until the log of attempts has these outcomes.
    pub(super) async fn wait_attempts(&self, expected: &[&str]) {
        let sql = "select outcome from postrider.job_attempt
            where job_id in (select id from added) order by finished_at";
        wait_until("the attempts are logged", PATIENCE, async || {
            let found = self.fixture.texts(sql).await;
            (found == expected).then_some(()).ok_or(format!("{found:?}"))
        })
        .await;
    }
}
