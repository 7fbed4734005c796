//! Connects a Rust handler to the judge of its steps, as a package does for a piped worker.
//!
//! The judge runs in a task of its own, so no statement depends on which futures the handler polls.

mod polls;

use std::collections::HashMap;
use std::future::{Future, pending, poll_fn};
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use postrider_core::HandlerError;
use serde_json::value::RawValue;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::yield_now;
use tracing::Instrument as _;

use self::polls::Polls;
use super::checkpoints::{self, Branch, Caller, Checkpoints, Place, Reply, Request};
use super::checkpoints::{StepChange, StepError, StepHalt, Ticket, Work};
use crate::model::step_failure::StepResult;

tokio::task_local! {
    /// Is set while the work of a step, or a branch of a race, is polled.
    static PLACE: Place;
}

/// A request, and where its reply goes.
type Sent = (Request, Option<oneshot::Sender<Reply>>);

/// The calls of one run of a handler.
pub(super) struct StepCalls {
    pub(super) checkpoints: Arc<Checkpoints>,
    /// Is made by the first request.
    line: OnceLock<Line>,
    has_handler_returned: AtomicBool,
    has_ended: AtomicBool,
    /// The name that each renamed step had at first.
    first_names: Mutex<HashMap<String, String>>,
}

/// The handler's end of the line to the judge.
struct Line {
    requests: mpsc::UnboundedSender<Sent>,
    /// The number of the probe that waits for its answer.
    probe: watch::Sender<Option<u64>>,
    polls: Polls,
}

/// The judge's end.
struct Handler {
    requests: mpsc::UnboundedReceiver<Sent>,
    probe: watch::Sender<Option<u64>>,
    replies: HashMap<Ticket, oneshot::Sender<Reply>>,
    /// Numbers tickets and probes.
    count: u64,
}

impl Caller for Handler {
    async fn request(&mut self) -> Option<(Request, Option<Ticket>)> {
        let (request, reply) = self.requests.recv().await?;
        let Some(reply) = reply else { return Some((request, None)) };

        self.count += 1;
        self.replies.insert(self.count, reply);
        Some((request, Some(self.count)))
    }

    fn has_request(&self) -> bool {
        !self.requests.is_empty()
    }

    fn reply(&mut self, ticket: Ticket, reply: Reply) {
        // A call that was dropped meanwhile has said so.
        let _ = self.replies.remove(&ticket).map(|sender| sender.send(reply));
    }

    fn probe(&mut self, _lingers: bool) {
        self.count += 1;
        self.probe.send_replace(Some(self.count));
    }

    fn warn(&mut self, words: &str) {
        tracing::warn!("{words}");
    }
}

impl StepCalls {
    pub(super) fn new(checkpoints: &Arc<Checkpoints>) -> Arc<Self> {
        Arc::new(Self {
            checkpoints: Arc::clone(checkpoints),
            line: OnceLock::new(),
            has_handler_returned: AtomicBool::new(false),
            has_ended: AtomicBool::new(false),
            first_names: Mutex::default(),
        })
    }

    pub(super) fn are_used(&self) -> bool {
        self.line.get().is_some()
    }

    pub(super) fn open<'a>(&'a self, name: &'a str) -> OpenCall<'a> {
        let number = self.line().polls.add(name);
        OpenCall { calls: self, name, number, is_open: false, has_failed: false }
    }

    /// Makes a request that belongs to no call.
    pub(super) async fn ask(&self, request: Request) -> Result<Box<RawValue>, StepHalt> {
        match self.line().ask(request, false).await {
            Reply::Finished { result: Ok(json), .. } => Ok(json),
            Reply::Halted(halt) => Err(halt),
            _ => Ok(Box::default()),
        }
    }

    pub(super) fn change(&self, change: StepChange) {
        if let StepChange::Rename { former, name } = &change {
            let first = self.first_name(former);
            self.first_names().insert(name.clone(), first);
        }
        self.line().tell(Request::Change(change));
    }

    pub(super) fn first_name(&self, name: &str) -> String {
        self.first_names().get(name).map_or(name, String::as_str).to_owned()
    }

    fn first_names(&self) -> MutexGuard<'_, HashMap<String, String>> {
        self.first_names.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Fails if the run must not complete its job.
    pub(super) async fn check_completion(&self, in_transaction: bool) -> Result<(), StepHalt> {
        self.checkpoints.log.flush().await;
        if self.are_used() || self.checkpoints.has_record() {
            Box::pin(self.ask(Request::Complete { in_transaction })).await?;
        }
        Ok(())
    }

    /// Waits for what outlasts the handler, and refuses all later calls.
    pub(super) async fn end(&self) {
        self.has_handler_returned.store(true, Ordering::Release);
        self.line().ask(Request::End { unawaited: Vec::new(), has_later_calls: false }, true).await;
        self.has_ended.store(true, Ordering::Release);
    }

    /// Awaits one branch of a race, and tells the judge when it has ended.
    pub(super) async fn branch<T>(
        &self,
        branch: Branch,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<T, HandlerError> {
        let place = Place { branch: Some(branch.clone()), ..Place::default() };
        let end = PLACE.scope(place, work).await;

        self.line().tell(Request::Arrive { branch, has_failed: end.is_err() });
        end
    }

    fn line(&self) -> &Line {
        self.line.get_or_init(|| {
            let (sender, requests) = mpsc::unbounded_channel();
            let probe = watch::Sender::new(None);
            let mut handler =
                Handler { requests, probe: probe.clone(), replies: HashMap::new(), count: 0 };

            let run = Arc::clone(&self.checkpoints);
            let judge = async move { checkpoints::serve(&run, &mut handler).await };
            tokio::spawn(Box::pin(judge).in_current_span());
            Line { requests: sender, probe, polls: Polls::default() }
        })
    }
}

impl Line {
    fn tell(&self, notice: Request) {
        // The judge outlives the line, unless the runtime is ending.
        let _ = self.requests.send((notice, None));
    }

    /// Awaits the reply to a request. One that `may_wait` for other calls looks for parked ones.
    async fn ask(&self, request: Request, may_wait: bool) -> Reply {
        let (sender, reply) = oneshot::channel();
        let _ = self.requests.send((request, Some(sender)));

        let find_parked = async {
            match may_wait {
                true => Box::pin(self.polls.find_parked(|notice| self.tell(notice))).await,
                false => pending().await,
            }
        };
        tokio::select! {
            biased;
            reply = reply => reply.unwrap_or(Reply::Halted(StepHalt::Closed)),
            never = self.answer_probes() => match never {},
            never = find_parked => match never {},
        }
    }

    /// Only a call that is polled answers, so a wait that the handler has put aside does not
    /// suspend the job.
    async fn answer_probes(&self) -> ! {
        let mut probes = self.probe.subscribe();
        loop {
            let probe = probes.wait_for(Option::is_some).await.map_or(None, |probe| *probe);

            // The handler's other branches get one whole poll that begins after their replies.
            yield_now().await;
            yield_now().await;

            let is_open = |open: &mut Option<u64>| open.take_if(|it| Some(*it) == probe).is_some();
            if self.probe.send_if_modified(is_open) {
                self.tell(Request::Idle);
            }
        }
    }
}

/// A step, sleep, wait or race. To drop it before its end is to leave it.
pub(super) struct OpenCall<'a> {
    calls: &'a StepCalls,
    pub(super) name: &'a str,
    number: u64,
    /// Whether the judge may take it for open.
    is_open: bool,
    has_failed: bool,
}

impl OpenCall<'_> {
    /// Returns the call's result, or `None` once the handler must do its work.
    pub(super) async fn begin(&mut self, work: Work) -> Result<Option<StepResult>, StepHalt> {
        if self.calls.has_ended.load(Ordering::Acquire) {
            return Err(StepHalt::Closed);
        }

        let place = Place { is_alone: self.is_alone(), ..place() };
        self.ask(Request::Begin { name: self.name.to_owned(), work: Box::new(work), place }).await
    }

    /// Awaits the work of a step or a check.
    pub(super) async fn work<F: Future>(&self, mut work: Pin<&mut F>) -> F::Output {
        let mut running = RunningWork { call: self, is_polled: false, has_ended: false };
        let work = poll_fn(|context| {
            running.is_polled = true;
            let polled = work.as_mut().poll(context);
            running.is_polled = false;
            running.has_ended = polled.is_ready();
            polled
        });

        let place = Place { step: Some(self.name.to_owned()), ..place() };
        self.watched(pin!(PLACE.scope(place, work))).await
    }

    /// Makes the request that ends a call whose work is done.
    pub(super) async fn finish(&mut self, request: Request) -> Result<StepResult, StepHalt> {
        Ok(self.ask(request).await?.unwrap_or_else(|| Ok(Box::default())))
    }

    /// Ends a step that has stored its result in the handler's transaction.
    pub(super) async fn end_saved(&mut self) {
        let saved = Request::Saved { name: self.name.to_owned() };
        if self.is_alone() {
            self.is_open = false;
            self.calls.line().tell(saved);
        } else {
            drop(self.ask(saved).await);
        }
    }

    /// Takes the error of a call's work. A step with attempts of its own counts it, and returns its
    /// stored failure after the last. Any other call passes it on.
    pub(super) async fn fail(
        &mut self,
        error: HandlerError,
        has_attempts: bool,
    ) -> Result<StepResult, HandlerError> {
        self.has_failed = !error.is_suspension() && !error.is_snooze();
        if self.has_failed && self.calls.has_handler_returned.load(Ordering::Acquire) {
            let words = "has a step that failed after its handler had returned";
            let words = self.calls.checkpoints.about_job(words);
            tracing::warn!(step = self.name, %error, "{words}; await its task in the handler");
        }

        if !self.has_failed || !has_attempts {
            return Err(error);
        }

        let is_permanent = error.is_permanent();
        let failure = StepError { error: error.to_string(), is_permanent, delay: error.delay() };
        Ok(self.finish(Request::Fail { name: self.name.to_owned(), failure }).await?)
    }

    async fn ask(&mut self, request: Request) -> Result<Option<StepResult>, StepHalt> {
        let may_wait = match &request {
            Request::Begin { work, .. } => !matches!(**work, Work::Step(_)),
            other => matches!(other, Request::NotYet { .. } | Request::Winner { .. }),
        };

        self.is_open = true;
        let reply = self.watched(pin!(self.calls.line().ask(request, may_wait))).await;
        self.is_open = matches!(reply, Reply::Run);

        match reply {
            Reply::Run => Ok(None),
            Reply::Finished { result, .. } => Ok(Some(result)),
            Reply::Halted(halt) => Err(halt),
        }
    }

    /// Awaits a future, and notes each poll as a sign that the handler still awaits this call.
    async fn watched<F: Future>(&self, mut future: Pin<&mut F>) -> F::Output {
        let line = self.calls.line();
        poll_fn(|context| {
            line.polls.note(self.number, context.waker(), |notice| line.tell(notice));
            future.as_mut().poll(context)
        })
        .await
    }

    fn is_alone(&self) -> bool {
        self.calls.line().polls.count() == 1
    }
}

impl Drop for OpenCall<'_> {
    fn drop(&mut self) {
        let line = self.calls.line();
        line.polls.remove(self.number);
        if self.is_open {
            line.tell(Request::Leave { name: self.name.to_owned(), has_failed: self.has_failed });
        }
    }
}

/// Stops a step's timer when its work ends, and notices if that panics or is dropped.
struct RunningWork<'a> {
    call: &'a OpenCall<'a>,
    /// Stays true if a poll panics.
    is_polled: bool,
    has_ended: bool,
}

impl Drop for RunningWork<'_> {
    fn drop(&mut self) {
        let open = &self.call.calls.checkpoints.open;
        open.stop_timer(self.call.name);
        if self.is_polled {
            open.note_panic(self.call.name);
        } else if !self.has_ended {
            self.call.calls.line().tell(Request::Abandon { name: self.call.name.to_owned() });
        }
    }
}

fn place() -> Place {
    PLACE.try_with(Place::clone).unwrap_or_default()
}
