//! The worker: claims jobs under the process's session, runs their handlers, and passes the
//! outcomes to the settler.
//!
//! Only subscriptions that this process serves are claimed. A job holds a slot of its queue until
//! its outcome is settled or known to be stale. A failed claim is retried after a short delay.

mod finish;
mod lanes;
mod lost_claims;
mod rules;
mod sinks;
mod turns;

use std::collections::HashMap;
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use postrider_core::{Outcome, SinkType};
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::time::Instant;
use uuid::Uuid;

use self::turns::Turns;
use super::attempt::{End, Finished};
use super::capacity::{Capacity, Queues};
use super::dispatcher::Ends;
use super::dispatchers::{Dispatchers, Kind};
use super::functions::Calls;
use super::handler::{Delivery, Handler, JobContext, Work};
use super::health::Part;
use super::heartbeat::LeaseStatus;
use super::job::Job;
use super::prefetch::{Prefetch, Prefetches};
use super::settle::Settler;
use super::wake::Wakes;
use super::{attempt, trace};
use crate::jitter::jittered;
use crate::store::scan_bounds::Bounds;
use crate::store::{Claimed, Found, Store, scan_bounds};
use crate::{JobLease, Recorder};

/// The maximum number of jobs per claim, which keeps the lease row and the transaction small.
const CLAIM_MAX: usize = 500;
/// How long to wait after a claim that failed.
const CLAIM_AGAIN: Duration = Duration::from_millis(500);
/// The minimum delay between an empty bounded scan and the following full scan.
const SCAN_AGAIN: Duration = Duration::from_millis(1);

/// A subscription that this process handles.
#[derive(Clone)]
pub(crate) struct Registered {
    pub(crate) name: Arc<str>,
    /// The queue that the subscription named when the session was opened.
    pub(crate) queue: String,
    /// Whether that queue differs from the queue that this code declares.
    pub(crate) queue_is_foreign: bool,
    pub(crate) handler: Handler,
}

/// A queue of this process.
#[derive(Debug)]
struct Queue {
    capacity: Arc<Capacity>,
    subscriptions: Vec<i32>,
    bounds: Bounds,
    lanes: lanes::LaneState,
}

/// The worker's fixed configuration.
pub(crate) struct WorkerConfig {
    /// Limits by queue name.
    pub(crate) queues: HashMap<String, usize>,
    /// Handlers by subscription id.
    pub(crate) registered: HashMap<i32, Registered>,
    /// The kinds of sinks whose subscriptions this process serves.
    pub(crate) sinks: Vec<SinkType>,
    /// The maximum number of concurrent SQL sink calls.
    pub(crate) function_slots: usize,
    /// How often to scan for due jobs without being notified.
    pub(crate) poll: Duration,
    /// How long running handlers may take to finish at shutdown.
    pub(crate) drain_limit: Duration,
}

/// The worker of one session.
pub(crate) struct Worker {
    store: Store,
    session: Uuid,
    config: Arc<WorkerConfig>,
    wakes: Arc<Wakes>,
    recorder: Arc<Recorder>,
    queues: Vec<Queue>,
    /// The slots of the queues that handlers and sinks use.
    slots: Queues,
    dispatchers: Dispatchers,
    /// Stop channels by job. Sending lets the handler clean up; dropping aborts it.
    running: HashMap<i64, (JobLease, oneshot::Sender<()>)>,
    finished: mpsc::UnboundedSender<Finished>,
    ended: mpsc::UnboundedReceiver<JobLease>,
    ended_sender: mpsc::UnboundedSender<JobLease>,
    /// Prefetches whose next job may start.
    onward: mpsc::UnboundedReceiver<Arc<Prefetch>>,
    prefetches: Prefetches,
    /// The tokens of confirmed claims, each with its count of unsettled jobs.
    leases: Vec<(i64, Arc<AtomicUsize>)>,
    /// Whether a claim's response may have been lost, leaving unknown jobs under this session.
    answer_lost: bool,
    /// When the worker last checked for such jobs.
    lost_checked_at: Instant,
    /// Jobs that a fan-out of this process started.
    handed: mpsc::UnboundedReceiver<Vec<Claimed>>,
    /// When to reload lane and queue settings; `None` if they are not loaded.
    refresh_at: Option<Instant>,
    turns: Turns,
    /// No job starts while the session's lease is expired.
    lease_status: LeaseStatus,
}

/// When to scan for jobs again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Next {
    /// Immediately, because more jobs may be due.
    Now,
    /// Within this time, or the poll interval if that is shorter.
    Within(Duration),
}

/// Why a worker stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    /// Keep running.
    Not,
    /// Stop claiming, let handlers drain, and return unfinished jobs to pending.
    Gracefully,
    /// The session is lost: stop the handlers, settle nothing.
    SessionLost,
}

impl Worker {
    /// Starts the settler and returns the worker.
    pub(crate) fn new(
        store: Store,
        session: Uuid,
        config: Arc<WorkerConfig>,
        wakes: Arc<Wakes>,
        lease_status: LeaseStatus,
    ) -> (Self, tokio::task::JoinHandle<()>) {
        let (finished, settle_these) = mpsc::unbounded_channel();
        let (ended_sender, ended) = mpsc::unbounded_channel();
        let (start_next, onward) = mpsc::unbounded_channel();
        let settler = Settler::new(store.clone(), session, Arc::clone(&wakes), start_next);
        let settling = tokio::spawn(settler.run(settle_these));
        let mut queues: HashMap<&str, (usize, Vec<i32>)> = HashMap::new();
        for (id, registered) in &config.registered {
            let name = registered.queue.as_str();
            // The pool check did not cover a queue named by another version of the code, so
            // handlers that hold a connection run one at a time there.
            let limit = match registered.queue_is_foreign && registered.handler.holds_connection() {
                true => 1,
                false => config.queues.get(name).copied().unwrap_or(super::QUEUE_LIMIT_DEFAULT),
            };
            let queue = queues.entry(name).or_insert_with(|| (limit, Vec::new()));
            queue.0 = queue.0.min(limit);
            queue.1.push(*id);
        }
        let mut slots = Queues::default();
        let queue = |(name, (limit, subscriptions)): (&str, (usize, Vec<i32>))| Queue {
            capacity: Arc::new(Capacity::new(limit, slots.of(name))),
            subscriptions,
            bounds: Bounds::default(),
            lanes: lanes::LaneState::default(),
        };
        let queues: Vec<Queue> = queues.into_iter().map(queue).collect();
        let open =
            queues.iter().map(|queue| (Arc::clone(&queue.capacity), queue.subscriptions.clone()));
        let handed = wakes.handover.open(session, open.collect());
        let recorder = Arc::new(Recorder::new(&store.schema));
        let ends = Ends::new(&finished, &ended_sender, &lease_status);
        let calls = Calls {
            store: store.clone(),
            recorder: Arc::clone(&recorder),
            slots: Semaphore::new(config.function_slots),
        };
        let dispatchers = Dispatchers::new(&config.sinks, ends, calls);
        let worker = Self {
            store,
            session,
            config,
            wakes,
            recorder,
            queues,
            slots,
            dispatchers,
            running: HashMap::new(),
            finished,
            ended,
            ended_sender,
            onward,
            prefetches: Prefetches::default(),
            leases: Vec::new(),
            answer_lost: false,
            lost_checked_at: Instant::now(),
            handed,
            refresh_at: None,
            turns: Turns::default(),
            lease_status,
        };
        (worker, settling)
    }

    /// Claims and runs until told to stop.
    pub(crate) async fn run(
        mut self,
        mut stop: watch::Receiver<Stop>,
        mut cancelled: mpsc::UnboundedReceiver<Vec<i64>>,
    ) {
        while *stop.borrow() == Stop::Not {
            if self.lease_status.is_over() {
                // No job starts until the heartbeat renews the lease and wakes the worker.
                self.rest(self.config.poll, &mut stop, &mut cancelled).await;
                continue;
            }
            let filled = tokio::select! {
                filled = self.fill() => filled,
                // The jobs of an interrupted claim are rescued with the session.
                _ = stop.wait_for(|stop| *stop == Stop::SessionLost) => break,
            };
            self.wakes.health.note(Part::Claims, &filled);
            let wait = match filled {
                Ok(Next::Now) => Duration::ZERO,
                Ok(Next::Within(next_scan)) => jittered(self.config.poll).min(next_scan),
                Err(error) => {
                    self.queues.iter_mut().for_each(Queue::forget_bounds);
                    self.dispatchers.kinds.iter_mut().for_each(Kind::forget_bounds);
                    tracing::warn!(error = &error as &dyn std::error::Error, "a claim failed");
                    CLAIM_AGAIN
                }
            };
            if wait.is_zero() {
                self.forget_ended();
                while let Ok(jobs) = cancelled.try_recv() {
                    self.cancel(&jobs);
                }
                tokio::task::yield_now().await;
                continue;
            }
            self.rest(wait, &mut stop, &mut cancelled).await;
        }
        let lost = *stop.borrow() == Stop::SessionLost;
        self.wakes.handover.close(self.session);
        self.take_last_handed(lost).await;
        self.finish(lost, &mut stop).await;
        if *stop.borrow() != Stop::SessionLost {
            self.return_late_handover().await;
        }
    }

    /// Waits for a reason to claim, at most `wait`.
    async fn rest(
        &mut self,
        wait: Duration,
        stop: &mut watch::Receiver<Stop>,
        cancelled: &mut mpsc::UnboundedReceiver<Vec<i64>>,
    ) {
        let wakes = Arc::clone(&self.wakes);
        let (woken, timeout) = (wakes.work.notified(), tokio::time::sleep(wait));
        tokio::pin!(woken, timeout);
        loop {
            tokio::select! {
                () = &mut woken => return,
                () = &mut timeout => return,
                Some(jobs) = self.handed.recv() => self.start_handed(jobs),
                Some(prefetch) = self.onward.recv() => self.start_next(&prefetch),
                Some(jobs) = cancelled.recv() => self.cancel(&jobs),
                Some(lease) = self.ended.recv() => self.forget(lease),
                _ = stop.wait_for(|stop| *stop != Stop::Not) => return,
            }
        }
    }

    /// Claims for every queue with free slots. Returns when to scan again.
    async fn fill(&mut self) -> Result<Next, crate::Error> {
        let (mut more, mut next_scan) = (false, Duration::MAX);
        while let Ok(jobs) = self.handed.try_recv() {
            self.start_handed(jobs);
        }
        while let Ok(prefetch) = self.onward.try_recv() {
            self.start_next(&prefetch);
        }
        self.return_lost_claims().await?;
        self.refresh_rules().await?;
        let Turns { lanes_first, sinks_first, .. } = self.turns.next();
        let mut more_for_sinks = sinks_first && self.fill_dispatchers(&mut next_scan).await?;
        for index in 0..self.queues.len() {
            if lanes_first {
                more |= self.fill_from_lanes(index, &mut next_scan).await?;
            }
            more |= self.fill_queue(index, &mut next_scan).await?;
            if !lanes_first {
                more |= self.fill_from_lanes(index, &mut next_scan).await?;
            }
        }
        let more = more && self.queues.iter().any(|queue| !queue.capacity.is_full());
        if !sinks_first {
            more_for_sinks = self.fill_dispatchers(&mut next_scan).await?;
        }
        Ok(if more || more_for_sinks { Next::Now } else { Next::Within(next_scan) })
    }

    /// Claims jobs without lanes for one queue. Returns whether more may be due.
    async fn fill_queue(
        &mut self,
        index: usize,
        next_scan: &mut Duration,
    ) -> Result<bool, crate::Error> {
        if self.queues[index].lanes.all {
            return Ok(false);
        }
        let capacity = Arc::clone(&self.queues[index].capacity);
        let slots = capacity.take(CLAIM_MAX);
        if slots == 0 {
            // Older jobs may be waiting, and a handover must not overtake them.
            capacity.set_drained(false);
            return Ok(false);
        }
        let subscriptions = self.queues[index].subscriptions.clone();
        let mut bounds = std::mem::take(&mut self.queues[index].bounds);
        let claimed = self.claim(&subscriptions, &mut bounds, slots, next_scan).await;
        self.queues[index].bounds = bounds;
        let taken = claimed.as_ref().map_or(0, Vec::len).min(slots);
        capacity.release(slots - taken);
        self.turns.took(&capacity, taken);
        let claimed = claimed?;
        capacity.set_drained(claimed.is_empty());
        let more = !claimed.is_empty();
        self.start_all(index, claimed);
        Ok(more)
    }

    /// Claims up to `most` jobs from one of `subscriptions`. May shorten `next_scan` to the time
    /// until the next full scan.
    async fn claim(
        &mut self,
        subscriptions: &[i32],
        bounds: &mut Bounds,
        most: usize,
        next_scan: &mut Duration,
    ) -> Result<Vec<Claimed>, crate::Error> {
        // Stays set on error, because the claim may have committed anyway.
        let lost_before = std::mem::replace(&mut self.answer_lost, true);
        let (from, sent_at) = (bounds.next(), Instant::now());
        let taken = self.store.claim_jobs(self.session, subscriptions, most, &from).await?;
        let first_due_at = taken.as_ref().and_then(|taken| taken.first_due_at);
        let claimed = self.store.read_taken(taken).await?;
        self.answer_lost = lost_before;
        // Under a backlog, jobs that commit out of order can wait for a full scan.
        let slack = if claimed.len() < most { scan_bounds::SLACK } else { Duration::ZERO };
        let head = claimed.first().zip(first_due_at).map(|(job, at)| (job.priority, at - slack));
        bounds.record_scan(from, sent_at.elapsed(), head);
        if claimed.is_empty() && !Bounds::was_full_scan(&from) {
            *next_scan = (*next_scan).min(bounds.until_full_scan().max(SCAN_AGAIN));
        }
        Ok(claimed)
    }

    /// Tracks the lease of a claim and returns its counter of unsettled jobs.
    fn leased(&mut self, claimed: &[Claimed]) -> Arc<AtomicUsize> {
        let jobs = Arc::new(AtomicUsize::new(claimed.len()));
        if let Some(first) = claimed.first() {
            self.leases.push((first.lease.token, Arc::clone(&jobs)));
        }
        jobs
    }

    /// Starts the jobs of one claim, whose slots are already taken.
    fn start_all(&mut self, index: usize, claimed: Vec<Claimed>) {
        let lease_jobs = self.leased(&claimed);
        for job in claimed {
            self.start(index, job, &lease_jobs, None);
        }
    }

    /// Starts the jobs that a local fan-out handed over.
    fn start_handed(&mut self, handed: Vec<Claimed>) {
        let lease_jobs = self.leased(&handed);
        for job in handed {
            let has = |queue: &Queue| queue.subscriptions.contains(&job.subscription_id);
            if let Some(index) = self.queues.iter().position(has) {
                self.start(index, job, &lease_jobs, None);
            }
        }
    }

    /// Starts the handler of a claimed job, whose slot is already taken.
    fn start(
        &mut self,
        queue: usize,
        mut job: Claimed,
        lease_jobs: &Arc<AtomicUsize>,
        prefetch: Option<Arc<Prefetch>>,
    ) {
        let Some(registered) = self.config.registered.get(&job.subscription_id).cloned() else {
            // Claims name the registered subscriptions only.
            tracing::error!(job = job.lease.job_id, "claimed a job without a handler");
            return;
        };
        let lease = job.lease;
        let capacity = Arc::clone(&self.queues[queue].capacity);
        if self.lease_status.is_over() {
            let unstarted = Finished::of(&job, End::Stopped, capacity, lease_jobs);
            // The settler lives as long as the worker.
            let _ = self.finished.send(Finished { prefetch, ..unstarted });
            return;
        }
        let (budget, is_replay) = (job.budget, job.is_replay());
        let span = trace::enter(&mut job, &registered.name);
        let work = match job.found {
            Ok(found) => {
                let context = Arc::new(JobContext {
                    subscription_id: job.subscription_id,
                    key: job.key.clone(),
                    replay_id: job.replay_id,
                    budget,
                    policy: Arc::clone(&job.policy),
                    report: OnceLock::new(),
                    unreached: OnceLock::new(),
                });
                self.work(found, &registered.name, job.attempt, lease, is_replay, context)
            }
            Err(ref error) => {
                let end = End::Outcome(Outcome::Discard(super::chain(error)));
                // The settler lives as long as the worker.
                let unread = Finished::of(&job, end, capacity, lease_jobs);
                let _ = self.finished.send(Finished { prefetch, ..unread });
                return;
            }
        };
        let stop = attempt::start(
            attempt::Attempt {
                handler: registered.handler,
                work,
                policy: job.policy,
                lane: job.lane,
                budget,
                capacity,
                lease_jobs: Arc::clone(lease_jobs),
                prefetch,
                span,
                lease_status: self.lease_status.clone(),
            },
            self.store.clone(),
            self.finished.clone(),
            self.ended_sender.clone(),
        );
        self.running.insert(lease.job_id, (lease, stop));
    }

    /// Builds the handler's input.
    fn work(
        &self,
        found: Found,
        name: &Arc<str>,
        attempt: i32,
        lease: JobLease,
        is_replay: bool,
        context: Arc<JobContext>,
    ) -> Work {
        let (name, recorder) = (Arc::clone(name), Arc::clone(&self.recorder));
        match found {
            Found::Event(event) => {
                let delivery =
                    Delivery::new(event, name, attempt, is_replay, lease, context, recorder);
                Work::Delivery(delivery)
            }
            Found::Enqueued(job) => Work::Job(Job {
                arguments: job.arguments,
                kind: name,
                tenant: job.tenant,
                key: job.key,
                tick_at: job.tick_at,
                attempt,
                lease,
                recorder,
                signals: Arc::default(),
            }),
        }
    }
}
