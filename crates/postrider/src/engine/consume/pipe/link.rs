//! The two streams between the engine and a worker, and the jobs that the worker has.
//!
//! Neither direction waits for the other, so a worker that reads nothing delays no heartbeat. Its
//! unread lines are bounded by its slots.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::io::{
    AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _,
};
use tokio::sync::{Notify, mpsc, oneshot, watch};

use super::message::{FromWorker, GivenOutput, MessageType, StepReply, ToWorker};
use super::origin::{Origin, PipeJobId};
use crate::DatabaseLogin;
use crate::engine::consume::checkpoints::Checkpoints;
use crate::engine::consume::consumer::JobInput;

/// The longest line from a worker. The first has all of its declarations.
const LINE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// The most requests of one job that may wait: two for each step that it can have.
const REQUESTS_MAX: usize = 2_000;
/// The room beyond those, for requests that get no reply.
const NOTICES_MAX: usize = 4 * REQUESTS_MAX;

/// Why the engine should stop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum CloseReason {
    /// The worker asked to stop, or has exited.
    ByWorker,
    /// The worker sent something that the protocol does not allow.
    Invalid(String),
    /// A handler ignores its interruption.
    Stuck(String),
}

/// The requests of a job, and then its answer, unless the worker exits first.
pub(super) type WorkerLines = mpsc::Receiver<Box<FromWorker>>;

/// Why a job was not sent.
pub(super) enum SendRefusal {
    Gone,
    /// The worker runs an earlier attempt, until this resolves.
    StillRunning(oneshot::Receiver<()>),
}

/// The engine's side of the connection to a worker.
#[derive(Default)]
pub(crate) struct Link {
    state: Mutex<LinkState>,
    has_unsent: Notify,
    closed: watch::Sender<Option<CloseReason>>,
    lines_read: AtomicU64,
    is_quiet: AtomicBool,
}

#[derive(Default)]
struct LinkState {
    unsent: Vec<u8>,
    /// The worker's unanswered calls, by the id of their first job.
    running: HashMap<PipeJobId, RunningCall>,
    /// For each job of a running batch, the id of the batch's first job.
    first_ids: HashMap<PipeJobId, PipeJobId>,
    /// The unanswered requests for a password, by their numbers.
    password_requests: HashMap<u64, oneshot::Sender<FromWorker>>,
    last_password_request: u64,
    is_gone: bool,
    /// How many calls of handlers were unanswered when the worker went.
    unanswered: usize,
    /// Whether the worker answered a call after it had asked to stop. That call may be why it
    /// exited, so a job that it leaves unanswered does not count as its only one.
    has_answered_in_stop: bool,
}

struct RunningCall {
    lines: mpsc::Sender<Box<FromWorker>>,
    run: Arc<Checkpoints>,
    /// The jobs of a batch; empty for a single job.
    batch: Vec<PipeJobId>,
    /// Later calls with one of these jobs, which wake when this is dropped.
    waiting: Vec<oneshot::Sender<()>>,
}

impl Link {
    pub(crate) fn send(&self, message: &impl serde::Serialize) {
        self.queue(&mut self.state(), message);
    }

    /// Queues the `line` of a call with `jobs`, and returns where its answer will arrive.
    pub(super) fn send_jobs(
        &self,
        jobs: &[JobInput],
        origin: Option<&Origin>,
        line: &ToWorker<'_>,
        run: &Arc<Checkpoints>,
    ) -> Result<WorkerLines, SendRefusal> {
        let mut state = self.state();
        if state.is_gone {
            return Err(SendRefusal::Gone);
        }

        let ids = || jobs.iter().map(|job| PipeJobId::of(job, origin));
        for id in ids() {
            let first = state.first_ids.get(&id).cloned().unwrap_or(id);
            if let Some(earlier) = state.running.get_mut(&first) {
                let (waiter, ended) = oneshot::channel();
                earlier.waiting.retain(|waiter| !waiter.is_closed());
                earlier.waiting.push(waiter);
                return Err(SendRefusal::StillRunning(ended));
            }
        }

        let (lines, receiver) = mpsc::channel(REQUESTS_MAX + NOTICES_MAX + 1);
        let first = PipeJobId::of(&jobs[0], origin);
        let batch: Vec<PipeJobId> =
            ids().filter(|_| matches!(line, ToWorker::Batch { .. })).collect();
        state.first_ids.extend(batch.iter().map(|id| (id.clone(), first.clone())));
        let run = Arc::clone(run);
        state.running.insert(first, RunningCall { lines, run, batch, waiting: Vec::new() });

        self.queue(&mut state, line);
        Ok(receiver)
    }

    /// Gets a password from the worker's callback, or the reason why it gave none.
    pub(crate) async fn password(&self, login: &DatabaseLogin) -> Result<String, String> {
        let answer = self.request_password(login).await.map_err(|_| "the worker has exited")?;
        let password = answer.output.ok_or(answer.error)?;
        // The parser's error would quote the value.
        serde_json::from_str(password.get()).map_err(|_| "it gave no string".to_owned())
    }

    fn request_password(&self, login: &DatabaseLogin) -> oneshot::Receiver<FromWorker> {
        let (request, answer) = oneshot::channel();
        let mut state = self.state();
        if state.is_gone {
            return answer;
        }

        state.last_password_request += 1;
        let call = state.last_password_request;
        state.password_requests.retain(|_, earlier| !earlier.is_closed());
        state.password_requests.insert(call, request);

        let DatabaseLogin { host, port, user, .. } = login;
        self.queue(&mut state, &ToWorker::Password { call, host, port: *port, user });
        answer
    }

    fn queue(&self, state: &mut LinkState, message: &impl serde::Serialize) {
        // Writing these types to memory cannot fail.
        let _ = serde_json::to_writer(&mut state.unsent, message);
        state.unsent.push(b'\n');
        self.has_unsent.notify_one();
    }

    /// Asks the engine to stop. The first fault is kept as the reason, and replaces `ByWorker`.
    pub(crate) fn close(&self, reason: CloseReason) {
        self.closed.send_modify(|closed| {
            if matches!(closed, None | Some(CloseReason::ByWorker)) {
                *closed = Some(reason);
            }
        });
    }

    /// Waits until the engine should stop.
    pub(crate) async fn until_closed(&self) {
        // The sender lives as long as `self`.
        let _ = self.closed.subscribe().wait_for(Option::is_some).await;
    }

    pub(crate) fn closed(&self) -> Option<CloseReason> {
        self.closed.borrow().clone()
    }

    /// Whether the worker has more than one unanswered call, or had when it began to go.
    pub(super) fn has_several_calls(&self) -> bool {
        let state = self.state();
        state.running.len() + state.unanswered > 1 || state.is_gone && state.has_answered_in_stop
    }

    /// Whether the worker has asked for no further jobs.
    pub(super) fn is_quiet(&self) -> bool {
        self.is_quiet.load(Ordering::Relaxed)
    }

    /// The number of lines that the worker has sent. It stands still while the worker is blocked.
    pub(super) fn lines_read(&self) -> u64 {
        self.lines_read.load(Ordering::Relaxed)
    }

    /// Notes that the worker will answer no more, which fails the jobs that it has.
    pub(crate) fn hang_up(&self, reason: CloseReason) {
        self.close(reason);
        let mut state = self.state();
        state.is_gone = true;
        state.unanswered += state.running.len();
        state.running.clear();
        state.password_requests.clear();
        self.has_unsent.notify_one();
    }

    /// Writes the queued lines, as many at once as there are, until the link is hung up.
    pub(crate) async fn write(&self, mut output: impl AsyncWrite + Unpin) {
        loop {
            self.has_unsent.notified().await;
            // Lets the other jobs of a claim join the first.
            tokio::task::yield_now().await;

            let (lines, is_gone) = {
                let mut state = self.state();
                (std::mem::take(&mut state.unsent), state.is_gone)
            };
            if output.write_all(&lines).await.is_err() || output.flush().await.is_err() {
                // The link is not hung up, because the worker's last answers may still be unread.
                return self.close(CloseReason::ByWorker);
            }
            if is_gone {
                return;
            }
        }
    }

    /// Passes on the worker's answers until its stream ends.
    pub(crate) async fn read(&self, mut input: impl AsyncBufRead + Unpin) {
        let mut line = Vec::new();
        let reason = loop {
            let taken = match read_line(&mut input, &mut line).await {
                Ok(true) => self.take(&line),
                Ok(false) => break CloseReason::ByWorker,
                Err(problem) => Err(problem),
            };
            if let Err(problem) = taken {
                break CloseReason::Invalid(problem);
            }
        };
        self.hang_up(reason);
    }

    /// Acts on a line from the worker. Returns the problem if the protocol does not allow it.
    pub(crate) fn take(&self, text: &[u8]) -> Result<(), String> {
        self.lines_read.fetch_add(1, Ordering::Relaxed);
        let line: FromWorker = serde_json::from_slice(text).map_err(|error| error.to_string())?;
        let id = line.id.clone().ok_or("missing field `id`");

        match line.r#type {
            MessageType::Stop => self.close(CloseReason::ByWorker),
            MessageType::Quiet => self.is_quiet.store(true, Ordering::Relaxed),
            MessageType::Password => {
                let call = line.call.ok_or("missing field `call`")?;
                // The request may have timed out.
                if let Some(request) = self.state().password_requests.remove(&call) {
                    drop(request.send(line));
                }
            }
            MessageType::Log => self.take_entry(&id?, &line, text),
            MessageType::Done | MessageType::Failed | MessageType::Snoozed => {
                let id = id?;
                if line.call.is_some() {
                    return Err("unknown field `call`".into());
                }
                self.take_answer(&id, line)?;
            }
            other if other.may_be_notice() && line.call.is_none() => {
                self.take_notice(&id?, line);
            }
            _ => self.take_request(id?, line.call.ok_or("missing field `call`")?, line),
        }
        Ok(())
    }

    /// Appends to a job's log at once, so that entries take no room from its requests. Ignores an
    /// entry for a job that has been answered.
    fn take_entry(&self, id: &PipeJobId, entry: &FromWorker, text: &[u8]) {
        let Some(run) = self.state().running.get(id).map(|it| Arc::clone(&it.run)) else { return };

        let is_null = || serde_json::from_slice(text).is_ok_and(|GivenOutput { output }| output);
        let json = entry.output.as_ref().map(|json| json.get());
        run.append_log(entry.level, json.or_else(|| is_null().then_some("null")));
    }

    fn take_request(&self, id: PipeJobId, call: u64, request: FromWorker) {
        let mut state = self.state();
        let has_room = |running: &&RunningCall| running.lines.capacity() > NOTICES_MAX + 1;
        let running = state.running.get(&id).filter(has_room);
        if running.is_none_or(|running| running.lines.try_send(Box::new(request)).is_err()) {
            let error = format!("job {id} is not running, or has {REQUESTS_MAX} open requests");
            let reply = StepReply::Failed { error, permanent: false, fails_attempt: false };
            self.queue(&mut state, &ToWorker::Reply { id, call, reply });
        }
    }

    /// Ignores a notice for a job that has been answered. A job that floods the engine with them
    /// loses some, and may run into its timeout.
    fn take_notice(&self, id: &PipeJobId, notice: FromWorker) {
        // One entry of the channel stays free for the job's answer.
        let state = self.state();
        if let Some(running) = state.running.get(id).filter(|it| it.lines.capacity() > 1) {
            drop(running.lines.try_send(Box::new(notice)));
        }
    }

    fn take_answer(&self, id: &PipeJobId, answer: FromWorker) -> Result<(), String> {
        let mut state = self.state();
        let is_exception = |own: &FromWorker| {
            matches!(own.r#type, MessageType::Failed | MessageType::Snoozed)
                && own.id.as_ref().and_then(|own| state.first_ids.get(own)) == Some(id)
        };
        if !answer.except.iter().all(is_exception) {
            return Err(format!("`except` can only fail or snooze deliveries of the batch {id}"));
        }

        match state.running.remove(id) {
            Some(running) => {
                state.has_answered_in_stop |= self.closed.borrow().is_some();
                running.batch.iter().for_each(|job| _ = state.first_ids.remove(job));
                // Sending fails only if the engine has given up on the call, and needs no answer.
                drop(running.lines.try_send(Box::new(answer)));
            }
            None if state.is_gone => {}
            None => return Err(format!("job {id} is not running")),
        }
        Ok(())
    }

    fn state(&self) -> MutexGuard<'_, LinkState> {
        // A panic cannot leave the state inconsistent.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reads the next line. Returns false at the end of the stream, and for a line that it cuts off.
pub(crate) async fn read_line(
    input: &mut (impl AsyncBufRead + Unpin),
    line: &mut Vec<u8>,
) -> Result<bool, String> {
    line.clear();
    match input.take(LINE_BYTES_MAX).read_until(b'\n', line).await {
        Ok(_) if line.ends_with(b"\n") => Ok(true),
        Ok(length) if length as u64 == LINE_BYTES_MAX => {
            Err(format!("it is longer than {LINE_BYTES_MAX} bytes"))
        }
        _ => Ok(false),
    }
}
