//! The worker: claims jobs under the process's session, runs their handlers, has them settled.
//!
//! How it fails: a claim that fails is tried again after a moment; a handler that panics, fails or
//! runs too long ends its attempt. Invariants: a job runs only while its queue has room, and its
//! room is free again only when its outcome is settled or known to be stale; only subscriptions
//! that this process registered a handler for are claimed.

mod answers;
mod finish;
mod lanes;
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
use super::functions::Calls;
use super::handler::{Background, Delivery, Handler, Work};
use super::health::Part;
use super::job::Job;
use super::keeper::InForce;
use super::outlet::Ends;
use super::outlets::{Kind, Outlets};
use super::room::{Queues, Room};
use super::run::{Run, Runs};
use super::settle::Settler;
use super::wake::Wakes;
use super::{attempt, trace};
use crate::jitter::jittered;
use crate::store::due::Bounds;
use crate::store::{Claimed, Found, Store, due};
use crate::{JobLease, Recorder};

/// Most jobs of one claim: more would make the lease row and the transaction long.
const CLAIM_MAX: usize = 500;
/// How long to wait after a claim that failed.
const CLAIM_AGAIN: Duration = Duration::from_millis(500);
/// How soon a look everywhere follows one that was bounded and found nothing, at the soonest.
const LOOK_AGAIN: Duration = Duration::from_millis(1);

/// A subscription that this process handles.
#[derive(Clone)]
pub(crate) struct Registered {
    pub(crate) name: Arc<str>,
    /// The queue that the subscription named when the session was opened.
    pub(crate) queue: String,
    /// Whether that is not the queue that this code declares.
    pub(crate) queue_is_foreign: bool,
    pub(crate) handler: Handler,
}

/// A queue of this process.
#[derive(Debug)]
struct Queue {
    room: Arc<Room>,
    subscriptions: Vec<i32>,
    bounds: Bounds,
    lanes: lanes::Known,
}

/// Everything that does not change while the engine runs.
pub(crate) struct WorkerConfig {
    /// Limits by queue name.
    pub(crate) queues: HashMap<String, usize>,
    /// Handlers by subscription id.
    pub(crate) registered: HashMap<i32, Registered>,
    /// The kinds of sinks whose subscriptions this process serves.
    pub(crate) sinks: Vec<SinkType>,
    /// How many functions of the database may run for sinks at once.
    pub(crate) function_places: usize,
    /// How often to look for due jobs without being woken.
    pub(crate) poll: Duration,
    /// How long running handlers may take to finish at a stop.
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
    /// The places in the queues of its handlers and sinks.
    places: Queues,
    outlets: Outlets,
    /// A handler that is told to stop may clean up; one whose sender is dropped ends at once.
    running: HashMap<i64, (JobLease, oneshot::Sender<()>)>,
    finished: mpsc::UnboundedSender<Finished>,
    ended: mpsc::UnboundedReceiver<JobLease>,
    ended_sender: mpsc::UnboundedSender<JobLease>,
    /// Runs whose next job may start.
    onward: mpsc::UnboundedReceiver<Arc<Run>>,
    runs: Runs,
    /// The tokens of the claims that were answered, each with its count of unsettled jobs.
    leases: Vec<(i64, Arc<AtomicUsize>)>,
    /// Whether the answer of a claim may have been lost, so that jobs run here that nobody knows
    /// of.
    answer_lost: bool,
    /// When to look for such jobs once more.
    lost_again_at: Option<Instant>,
    /// Jobs that the relay of this process started.
    handed: mpsc::UnboundedReceiver<Vec<Claimed>>,
    /// When to ask again what people may have changed; `None` when it is not known.
    ask_again_at: Option<Instant>,
    turns: Turns,
    /// The lease of the session: nothing starts without it.
    in_force: InForce,
}

/// When to look for jobs again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Next {
    /// There may be more at once.
    Now,
    /// Within this time, or the poll interval if that is shorter.
    Within(Duration),
}

/// Why a worker stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    /// Go on.
    Not,
    /// Claim nothing more, let handlers finish for a while, put the rest back.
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
        in_force: InForce,
    ) -> (Self, tokio::task::JoinHandle<()>) {
        let (finished, settle_these) = mpsc::unbounded_channel();
        let (ended_sender, ended) = mpsc::unbounded_channel();
        let (go_on, onward) = mpsc::unbounded_channel();
        let settler = Settler::new(store.clone(), session, Arc::clone(&wakes), go_on);
        let settling = tokio::spawn(settler.run(settle_these));
        let mut queues: HashMap<&str, (usize, Vec<i32>)> = HashMap::new();
        for (id, registered) in &config.registered {
            let name = registered.queue.as_str();
            // A queue that another version of the code named was not counted against the pool at
            // start, so handlers that hold a connection run one at a time there.
            let limit = match registered.queue_is_foreign && registered.handler.holds_connection() {
                true => 1,
                false => config.queues.get(name).copied().unwrap_or(super::QUEUE_LIMIT_DEFAULT),
            };
            let queue = queues.entry(name).or_insert_with(|| (limit, Vec::new()));
            queue.0 = queue.0.min(limit);
            queue.1.push(*id);
        }
        let mut places = Queues::default();
        let queue = |(name, (limit, subscriptions)): (&str, (usize, Vec<i32>))| Queue {
            room: Arc::new(Room::new(limit, places.of(name))),
            subscriptions,
            bounds: Bounds::default(),
            lanes: lanes::Known::default(),
        };
        let queues: Vec<Queue> = queues.into_iter().map(queue).collect();
        let open =
            queues.iter().map(|queue| (Arc::clone(&queue.room), queue.subscriptions.clone()));
        let handed = wakes.handover.open(session, open.collect());
        let recorder = Arc::new(Recorder::new(&store.schema));
        let (finished_too, ended_too) = (finished.clone(), ended_sender.clone());
        let ends = Ends { finished: finished_too, ended: ended_too, in_force: in_force.clone() };
        let calls = Calls {
            store: store.clone(),
            recorder: Arc::clone(&recorder),
            places: Semaphore::new(config.function_places),
        };
        let outlets = Outlets::new(&config.sinks, ends, calls);
        let worker = Self {
            store,
            session,
            config,
            wakes,
            recorder,
            queues,
            places,
            outlets,
            running: HashMap::new(),
            finished,
            ended,
            ended_sender,
            onward,
            runs: Runs::default(),
            leases: Vec::new(),
            answer_lost: false,
            lost_again_at: None,
            handed,
            ask_again_at: None,
            turns: Turns::default(),
            in_force,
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
            if self.in_force.is_over() {
                // Nothing starts until it is renewed, and then we are woken.
                self.rest(self.config.poll, &mut stop, &mut cancelled).await;
                continue;
            }
            let filled = tokio::select! {
                filled = self.fill() => filled,
                // What a claim brings now is rescued with the session.
                _ = stop.wait_for(|stop| *stop == Stop::SessionLost) => break,
            };
            self.wakes.vitals.note(Part::Claims, &filled);
            let wait = match filled {
                Ok(Next::Now) => Duration::ZERO,
                Ok(Next::Within(look)) => jittered(self.config.poll).min(look),
                Err(error) => {
                    self.queues.iter_mut().for_each(Queue::forget_bounds);
                    self.outlets.kinds.iter_mut().for_each(Kind::forget_bounds);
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
                Some(run) = self.onward.recv() => self.go_on(&run),
                Some(jobs) = cancelled.recv() => self.cancel(&jobs),
                Some(lease) = self.ended.recv() => self.forget(lease),
                _ = stop.wait_for(|stop| *stop != Stop::Not) => return,
            }
        }
    }

    /// Claims for every queue with room. Returns when to look again, unless woken.
    async fn fill(&mut self) -> Result<Next, crate::Error> {
        let (mut more, mut look) = (false, Duration::MAX);
        while let Ok(jobs) = self.handed.try_recv() {
            self.start_handed(jobs);
        }
        while let Ok(run) = self.onward.try_recv() {
            self.go_on(&run);
        }
        self.return_lost_claims().await?;
        self.ask_for_rules().await?;
        let Turns { lanes_first, sinks_first, .. } = self.turns.next();
        let mut more_for_sinks = sinks_first && self.fill_outlets(&mut look).await?;
        for index in 0..self.queues.len() {
            if lanes_first {
                more |= self.fill_from_lanes(index, &mut look).await?;
            }
            more |= self.fill_queue(index, &mut look).await?;
            if !lanes_first {
                more |= self.fill_from_lanes(index, &mut look).await?;
            }
        }
        let more = more && self.queues.iter().any(|queue| !queue.room.is_full());
        if !sinks_first {
            more_for_sinks = self.fill_outlets(&mut look).await?;
        }
        Ok(if more || more_for_sinks { Next::Now } else { Next::Within(look) })
    }

    /// Claims for a queue with room. Returns whether there may be more.
    async fn fill_queue(
        &mut self,
        index: usize,
        look: &mut Duration,
    ) -> Result<bool, crate::Error> {
        if self.queues[index].lanes.all {
            return Ok(false);
        }
        let room = Arc::clone(&self.queues[index].room);
        let places = room.take(CLAIM_MAX);
        if places == 0 {
            // What waits may be due before anything that is fanned out now.
            room.set_drained(false);
            return Ok(false);
        }
        let subscriptions = self.queues[index].subscriptions.clone();
        let mut bounds = std::mem::take(&mut self.queues[index].bounds);
        let claimed = self.claim(&subscriptions, &mut bounds, places, look).await;
        self.queues[index].bounds = bounds;
        let taken = claimed.as_ref().map_or(0, Vec::len).min(places);
        room.give_back(places - taken);
        self.turns.took(&room, taken);
        let claimed = claimed?;
        room.set_drained(claimed.is_empty());
        let more = !claimed.is_empty();
        self.start_all(index, claimed);
        Ok(more)
    }

    /// Claims up to `most` jobs of one of `subscriptions`. `look` becomes the time until the next
    /// full look when that is sooner.
    async fn claim(
        &mut self,
        subscriptions: &[i32],
        bounds: &mut Bounds,
        most: usize,
        look: &mut Duration,
    ) -> Result<Vec<Claimed>, crate::Error> {
        // Set until the jobs are here: a claim may be committed and its answer lost.
        let lost_before = std::mem::replace(&mut self.answer_lost, true);
        let (from, asked_at) = (bounds.next(), Instant::now());
        let taken = self.store.claim_jobs(self.session, subscriptions, most, &from).await?;
        let claimed = self.store.read_taken(taken).await?;
        self.answer_lost = lost_before;
        // While more waits than one claim takes, what commits out of turn can wait for a full look.
        let slack = if claimed.len() < most { due::SLACK } else { Duration::ZERO };
        let head = claimed.iter().min_by_key(|job| job.due_at);
        let head = head.map(|job| (job.priority, job.due_at - slack));
        bounds.looked(from, asked_at.elapsed(), head);
        if claimed.is_empty() && !Bounds::was_everywhere(&from) {
            *look = (*look).min(bounds.until_full_look().max(LOOK_AGAIN));
        }
        Ok(claimed)
    }

    /// Remembers the lease of jobs that were claimed together, and counts those that are unsettled.
    fn leased(&mut self, claimed: &[Claimed]) -> Arc<AtomicUsize> {
        let jobs = Arc::new(AtomicUsize::new(claimed.len()));
        if let Some(first) = claimed.first() {
            self.leases.push((first.lease.token, Arc::clone(&jobs)));
        }
        jobs
    }

    /// Starts what one claim of a queue brought, whose places are taken.
    fn start_all(&mut self, index: usize, claimed: Vec<Claimed>) {
        let lease_jobs = self.leased(&claimed);
        for job in claimed {
            self.start(index, job, &lease_jobs, None);
        }
    }

    /// Starts what a fan-out of this process brought.
    fn start_handed(&mut self, handed: Vec<Claimed>) {
        let lease_jobs = self.leased(&handed);
        for job in handed {
            let has = |queue: &Queue| queue.subscriptions.contains(&job.subscription_id);
            if let Some(index) = self.queues.iter().position(has) {
                self.start(index, job, &lease_jobs, None);
            }
        }
    }

    /// Starts the handler of a claimed job, whose place is taken.
    fn start(
        &mut self,
        queue: usize,
        mut job: Claimed,
        lease_jobs: &Arc<AtomicUsize>,
        run: Option<Arc<Run>>,
    ) {
        let Some(registered) = self.config.registered.get(&job.subscription_id).cloned() else {
            // Claims name the registered subscriptions only.
            tracing::error!(job = job.lease.job_id, "claimed a job without a handler");
            return;
        };
        let lease = job.lease;
        let room = Arc::clone(&self.queues[queue].room);
        if self.in_force.is_over() {
            let unstarted = Finished::of(&job, End::Stopped, room, lease_jobs);
            // The settler lives as long as the worker.
            let _ = self.finished.send(Finished { run, ..unstarted });
            return;
        }
        let (tries, is_replay) = (job.tries, job.is_replay());
        let span = trace::enter(&mut job, &registered.name);
        let work = match job.found {
            Ok(found) => {
                let background = Arc::new(Background {
                    subscription_id: job.subscription_id,
                    key: job.key.clone(),
                    tries,
                    terms: Arc::clone(&job.terms),
                    report: OnceLock::new(),
                    unreached: OnceLock::new(),
                });
                self.work(found, &registered.name, job.attempt, lease, is_replay, background)
            }
            Err(ref error) => {
                let end = End::Outcome(Outcome::Discard(super::chain(error)));
                // The settler lives as long as the worker.
                let unread = Finished::of(&job, end, room, lease_jobs);
                let _ = self.finished.send(Finished { run, ..unread });
                return;
            }
        };
        let stop = attempt::start(
            attempt::Attempt {
                handler: registered.handler,
                work,
                terms: job.terms,
                lane: job.lane,
                tries,
                room,
                lease_jobs: Arc::clone(lease_jobs),
                run,
                span,
                in_force: self.in_force.clone(),
            },
            self.store.clone(),
            self.finished.clone(),
            self.ended_sender.clone(),
        );
        self.running.insert(lease.job_id, (lease, stop));
    }

    /// What the handler is given.
    fn work(
        &self,
        found: Found,
        name: &Arc<str>,
        attempt: i32,
        lease: JobLease,
        is_replay: bool,
        background: Arc<Background>,
    ) -> Work {
        let (name, recorder) = (Arc::clone(name), Arc::clone(&self.recorder));
        match found {
            Found::Event(event) => {
                let delivery =
                    Delivery::new(event, name, attempt, is_replay, lease, background, recorder);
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
                marks: Arc::default(),
            }),
        }
    }
}
