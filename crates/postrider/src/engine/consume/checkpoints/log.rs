//! What one run of a handler appends to its job's log.
//!
//! An append never waits and never fails. A task stores the entries in chunks, and is there only
//! while some are unsent. Those that find no room here become a gap in the log.
//!
//! Every run repeats the code between its stored steps, and its entries with it. Those on the way
//! to a stored step are left out. A branch can also repeat entries behind its last step, or beside
//! new ones of another branch, so there the entries are compared with the stored log.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use postrider_core::DATA_BYTES_MAX;
use serde_json::Value;
use tokio::runtime::Handle;
use tokio::sync::Notify;

use super::Checkpoints;
use crate::JobLease;
use crate::model::job_log::{LogLevel, NewEntry};

/// The most that may be unsent, which is all that a log can take by default.
const UNSENT_ENTRIES_MAX: usize = 10_000;
const UNSENT_BYTES_MAX: usize = 4 * DATA_BYTES_MAX;
/// The pause after a chunk, in which the next gathers.
const PACE: Duration = Duration::from_millis(20);
/// The pause once the log is full, when chunks only raise the count of a gap.
const PACE_WHEN_FULL: Duration = Duration::from_secs(5);
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// How long the end of a job may wait for its entries.
const FLUSH_WITHIN: Duration = Duration::from_secs(5);

/// The entries of a run that are not stored yet.
pub(in super::super) struct RunLog {
    state: Mutex<LogState>,
    /// Is read when the first doubtful entry is about to be stored.
    earlier: tokio::sync::Mutex<Option<EarlierEntries>>,
    /// Ends the pause of the task.
    hurry: Notify,
    /// Tells that the task has ended.
    idle: Notify,
    /// A handler may log from any thread.
    runtime: Handle,
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "these are independent")]
struct LogState {
    unsent: Vec<NewEntry>,
    unsent_bytes: usize,
    last_chunk: i32,
    /// Whether the run is still catching up with its stored steps. An earlier run has logged what
    /// comes before one of those, so entries are kept in memory.
    is_repeating: bool,
    /// The entries that were left out for that reason, as far as there is room.
    left_out: Vec<NewEntry>,
    left_out_bytes: usize,
    /// Whether no new step has begun yet, so that a branch may still repeat entries.
    may_repeat: bool,
    /// How many of the unsent entries, from the first on, were appended in that time.
    doubtful: usize,
    has_branches: bool,
    has_task: bool,
    /// Whether somebody waits until all is stored.
    is_flushing: bool,
    is_closed: bool,
}

impl LogState {
    fn push(&mut self, level: Option<LogLevel>, json: Option<&str>) {
        let has_room = |json: &&str| {
            self.unsent.len() < UNSENT_ENTRIES_MAX
                && self.unsent_bytes + json.len() <= UNSENT_BYTES_MAX
        };

        match (json.filter(has_room), self.unsent.last_mut()) {
            (Some(json), _) => {
                self.unsent_bytes += json.len();
                self.unsent.push(NewEntry::Value { level, json: json.to_owned() });
            }
            (None, Some(NewEntry::Gap(dropped))) => *dropped = dropped.saturating_add(1),
            (None, _) => self.unsent.push(NewEntry::Gap(1)),
        }

        if self.may_repeat {
            self.doubtful = self.unsent.len();
        }
    }

    fn leave_out_unsent(&mut self) {
        self.left_out_bytes += std::mem::take(&mut self.unsent_bytes);
        if self.left_out.len() < UNSENT_ENTRIES_MAX && self.left_out_bytes <= UNSENT_BYTES_MAX {
            self.left_out.append(&mut self.unsent);
        }
        self.unsent.clear();
        self.doubtful = 0;
    }

    /// Puts a gap in the place of a chunk that could not be stored. A lone gap is given up.
    fn note_loss(&mut self, lost: &[NewEntry]) {
        let count = |entry: &NewEntry| match entry {
            NewEntry::Value { .. } => 1,
            NewEntry::Gap(dropped) => *dropped,
        };

        if !matches!(lost, [NewEntry::Gap(_)]) {
            let dropped = lost.iter().map(count).fold(0, i32::saturating_add);
            self.unsent.insert(0, NewEntry::Gap(dropped));
        }
    }
}

/// Some entries that are stored together.
struct Chunk {
    number: i32,
    entries: Vec<NewEntry>,
    /// How many of them, from the first on, a branch may have repeated.
    doubtful: usize,
}

/// How often each entry is in the stored log, and has not been repeated by this run yet.
#[derive(Default)]
struct EarlierEntries(HashMap<(Option<LogLevel>, Value), usize>);

impl EarlierEntries {
    /// Returns whether an entry repeats a stored one, which it then uses up.
    fn take(&mut self, entry: &NewEntry) -> bool {
        let NewEntry::Value { level, json } = entry else { return false };
        let value = serde_json::from_str(json).unwrap_or_default();

        let count = self.0.get_mut(&(*level, value)).filter(|count| **count > 0);
        count.map(|count| *count -= 1).is_some()
    }
}

impl RunLog {
    pub(super) fn new(has_steps: bool) -> Self {
        let state =
            LogState { is_repeating: has_steps, may_repeat: has_steps, ..LogState::default() };
        Self {
            state: Mutex::new(state),
            earlier: tokio::sync::Mutex::default(),
            hurry: Notify::new(),
            idle: Notify::new(),
            runtime: Handle::current(),
        }
    }

    /// Notes that the handler has come to a step. What it has logged on its way to a stored one is
    /// a repetition.
    pub(super) fn note_step(&self, has_caught_up: bool, has_branches: bool) {
        let mut state = self.state();
        state.has_branches |= has_branches;
        if state.is_repeating {
            state.leave_out_unsent();
            state.is_repeating = !has_caught_up;
        }
    }

    /// Notes that a step or a check is about to run. After one that `is_new`, nothing is repeated.
    pub(super) fn note_work(&self, is_new: bool) {
        self.note_step(true, false);
        self.state().may_repeat &= !is_new;
    }

    /// Waits a limited time until the entries so far are stored, so that whoever sees the job's end
    /// finds them.
    pub(in super::super) async fn flush(&self) {
        let idle = self.idle.notified();
        {
            let mut state = self.state();
            if !state.has_task {
                return;
            }
            state.is_flushing = true;
        }

        self.hurry.notify_one();
        // Boxed, so that a job without a log does not allocate room for a timer.
        drop(Box::pin(tokio::time::timeout(FLUSH_WITHIN, idle)).await);
    }

    /// Takes the unsent entries. Without any, the task must end.
    fn next_chunk(&self) -> Option<Chunk> {
        let mut state = self.state();
        if state.unsent.is_empty() {
            state.has_task = false;
            state.is_flushing = false;
            self.idle.notify_waiters();
            return None;
        }

        state.unsent_bytes = 0;
        state.last_chunk = state.last_chunk.wrapping_add(1);
        let doubtful = std::mem::take(&mut state.doubtful);
        Some(Chunk {
            number: state.last_chunk,
            entries: std::mem::take(&mut state.unsent),
            doubtful: if state.has_branches { doubtful } else { 0 },
        })
    }

    fn state(&self) -> MutexGuard<'_, LogState> {
        // A panic cannot leave the state inconsistent.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Checkpoints {
    /// Appends the JSON text of an entry. `None` stands for one that could not be encoded.
    pub(in super::super) fn append_log(
        self: &Arc<Self>,
        level: Option<LogLevel>,
        json: Option<&str>,
    ) {
        let mut state = self.log.state();
        if !state.is_closed && self.lease.is_some() && !self.is_rehearsal {
            state.push(level, json);
            self.start_log_task(&mut state);
        }
    }

    /// Stores what is left, and takes no further entries. Those that are kept in memory are new
    /// too, since no step has followed them.
    pub(in super::super) async fn close_log(self: &Arc<Self>) {
        {
            let mut state = self.log.state();
            state.is_closed = true;
            state.is_repeating = false;
            self.start_log_task(&mut state);
        }
        self.log.flush().await;
    }

    fn start_log_task(self: &Arc<Self>, state: &mut LogState) {
        let is_needed = !state.has_task && !state.is_repeating && !state.unsent.is_empty();
        if let Some(lease) = self.lease.filter(|_| is_needed) {
            state.has_task = true;
            self.log.runtime.spawn(Arc::clone(self).store_log(lease));
        }
    }

    async fn store_log(self: Arc<Self>, lease: JobLease) {
        while let Some(mut chunk) = self.log.next_chunk() {
            if chunk.doubtful > 0 {
                self.remove_repeats(lease, &mut chunk).await;
            }
            let has_room = chunk.entries.is_empty()
                || self.store_chunk(lease, chunk.number, &chunk.entries).await;

            let is_flushing = self.log.state().is_flushing;
            if !is_flushing {
                let pause = if has_room { PACE } else { PACE_WHEN_FULL };
                drop(tokio::time::timeout(pause, self.log.hurry.notified()).await);
            }
        }
    }

    async fn remove_repeats(&self, lease: JobLease, chunk: &mut Chunk) {
        let mut earlier = self.log.earlier.lock().await;
        let earlier = match &mut *earlier {
            Some(earlier) => earlier,
            unread => unread.insert(self.earlier_entries(lease).await),
        };

        let left_out = std::mem::take(&mut self.log.state().left_out);
        for entry in &left_out {
            earlier.take(entry);
        }

        let certain = chunk.entries.split_off(chunk.doubtful.min(chunk.entries.len()));
        chunk.entries.retain(|entry| !earlier.take(entry));
        chunk.entries.extend(certain);
    }

    /// Reads the stored log. After an error, some entries are rather stored twice than lost.
    async fn earlier_entries(&self, lease: JobLease) -> EarlierEntries {
        let mut earlier = EarlierEntries::default();
        let mut after = 0;

        loop {
            let page = self.store.read_log(lease.job_id, after).await.unwrap_or_default();
            let Some(last) = page.last() else { return earlier };
            after = last.number;

            for entry in page.iter().filter(|entry| entry.dropped == 0) {
                *earlier.0.entry((entry.level, entry.value().unwrap_or_default())).or_default() +=
                    1;
            }
        }
    }

    /// Tries to store a chunk for as long as the run lasts. Returns whether the log has room.
    async fn store_chunk(&self, lease: JobLease, chunk: i32, entries: &[NewEntry]) -> bool {
        loop {
            let error = match self.store.append_log(lease, chunk, entries).await {
                Ok(has_room) => return has_room,
                Err(error) => error,
            };

            let is_closed = self.log.state().is_closed;
            if is_closed || !error.is_transient() {
                crate::log_rarely!(
                    warn, cause = error,
                    %error, job = lease.job_id, "entries of a job's log are lost"
                );
                self.log.state().note_loss(entries);
                return false;
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }
}
