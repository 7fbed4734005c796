//! What the judge knows of a run: the results that are stored, and the calls that are open.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::{Duration, Instant};

use time::OffsetDateTime;

use super::rank::{Clock, Rank};
use super::record::Record;
use super::runners::Race;
use super::{Branch, Ticket, Work};
use crate::model::step_failure::StepResult;
use crate::store::{FinishedStep, StoredSteps};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Step,
    Sleep,
    Event,
    Condition,
    Children,
    Race,
}

impl Kind {
    pub(super) fn of(work: &Work) -> Self {
        match work {
            Work::Step(_) => Self::Step,
            Work::Wait(wait) if wait.is_sleep() => Self::Sleep,
            Work::Wait(_) => Self::Event,
            Work::Condition(_) => Self::Condition,
            Work::Children(_) | Work::ChildrenInParts => Self::Children,
            Work::Race(_) => Self::Race,
        }
    }
}

/// How far a call has got.
pub(super) enum Stage {
    /// Its work waits for its turn.
    Asked(Box<Work>),
    /// The handler does its work.
    Running { has_attempts: bool, transaction: Option<String> },
    /// Its wait is open, or it is a step whose backoff from an earlier run is not over.
    Lasting { until: Instant, review: Review },
    /// It has failed in a race, and has attempts left.
    Retrying { error: String, until: Instant },
    /// Its branches run.
    Racing,
    /// Its result waits for its turn.
    Finished(Rank),
}

/// When the judge looks at an open wait again, while the run goes on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Review {
    Never,
    At(Instant),
    /// Before a race is decided.
    Now,
}

impl Review {
    const EVERY: Duration = Duration::from_millis(500);

    pub(super) fn next(until: Instant) -> Self {
        Self::At(until.min(Instant::now() + Self::EVERY))
    }
}

/// An open call.
pub(super) struct Call {
    pub(super) name: String,
    pub(super) kind: Kind,
    /// The open step around it.
    pub(super) step: Option<String>,
    pub(super) branch: Option<Branch>,
    pub(super) stage: Stage,
    pub(super) ticket: Option<Ticket>,
    pub(super) is_parked: bool,
    /// Whether a suspension has ended a call inside it, so that its work is not done.
    pub(super) is_cut: bool,
}

impl Call {
    /// Whether it is a running step with attempts of its own.
    pub(super) fn has_attempts(&self) -> bool {
        matches!(self.stage, Stage::Running { has_attempts: true, .. })
    }

    pub(super) fn transaction(&self) -> Option<&str> {
        let Stage::Running { transaction, .. } = &self.stage else { return None };
        transaction.as_deref()
    }

    pub(super) fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::Lasting { .. } | Stage::Retrying { .. })
    }
}

/// The result of a step of any run.
pub(super) struct Stored {
    pub(super) result: StepResult,
    pub(super) rank: Rank,
    pub(super) ended_at: OffsetDateTime,
    /// Whether it or a child of it has failed.
    pub(super) has_failed: bool,
    /// Whether the handler has begun no step after that failure.
    pub(super) is_unhandled: bool,
    pub(super) is_returned: bool,
}

/// A wait that an earlier run has left open.
#[derive(Clone, Copy)]
pub(super) struct Resumed {
    pub(super) is_sleep: bool,
    /// When its condition may have come true, if it is one in a race.
    pub(super) changed_at: Option<OffsetDateTime>,
    is_asked: bool,
}

/// A handler that has ended with open calls.
pub(super) struct Ending {
    pub(super) ticket: Option<Ticket>,
    /// The calls that it has never awaited, or that began after its end.
    pub(super) unawaited: Vec<String>,
    pub(super) has_later_calls: bool,
}

pub(super) struct Calls {
    /// In the order in which they began.
    pub(super) open: Vec<Call>,
    pub(super) results: HashMap<String, Stored>,
    pub(super) resumed: HashMap<String, Resumed>,
    /// When the steps that have failed in an earlier run are due, if they are not yet.
    pub(super) backoffs: HashMap<String, Instant>,
    pub(super) races: HashMap<String, Race>,
    /// The steps that still ran when their race was lost.
    pub(super) losers: Vec<String>,
    /// All calls that have begun in a branch.
    pub(super) in_branches: Vec<(String, Kind, Branch)>,
    /// The names that this run has renamed, and those that it has dropped.
    pub(super) former_names: HashSet<String>,
    pub(super) dropped_names: HashSet<String>,
    pub(super) ending: Option<Ending>,
    pub(super) record: Record,
    /// The orders of the stored results that the handler may ask for next.
    pub(super) expected: BTreeSet<usize>,
    /// The orders of those that may belong to a race which is not decided.
    unasked: BTreeSet<usize>,
    /// The orders of all that it has not asked for, as a branch that lags behind still may.
    never_asked: BTreeSet<usize>,
    /// The time up to which each open wait of a race is known to have lasted.
    pub(super) lasted_until: HashMap<String, OffsetDateTime>,
    pub(super) clock: Clock,
    /// How many results earlier runs have stored, and how many this run has got.
    stored_count: usize,
    new_count: usize,
}

impl Calls {
    pub(super) fn new(record: Record) -> Self {
        Self {
            open: Vec::new(),
            results: HashMap::new(),
            resumed: HashMap::new(),
            backoffs: HashMap::new(),
            races: HashMap::new(),
            losers: Vec::new(),
            in_branches: Vec::new(),
            former_names: HashSet::new(),
            dropped_names: HashSet::new(),
            ending: None,
            record,
            expected: BTreeSet::new(),
            unasked: BTreeSet::new(),
            never_asked: BTreeSet::new(),
            lasted_until: HashMap::new(),
            clock: Clock::at(OffsetDateTime::now_utc()),
            stored_count: 0,
            new_count: 0,
        }
    }

    pub(super) fn load(&mut self, steps: StoredSteps) {
        let finished = steps.finished.iter().map(|step| step.name.clone());
        let names = finished.chain(steps.open.iter().map(|wait| wait.name.clone())).collect();
        self.record.load(steps.record, names);

        // The clock of another server may have been ahead.
        let times = steps.finished.iter().map(|step| step.ended_at).chain(steps.read_at);
        self.clock = Clock::at(times.max().unwrap_or_else(OffsetDateTime::now_utc));

        self.stored_count = steps.finished.len();
        self.expected = (0..steps.finished.len()).collect();
        self.unasked.clone_from(&self.expected);
        self.never_asked.clone_from(&self.expected);

        for (order, step) in steps.finished.into_iter().enumerate() {
            let FinishedStep { name, result, is_unhandled, ended_at } = step;
            let has_failed = is_unhandled || result.is_err();
            let rank = Rank::Stored(order);
            let stored =
                Stored { result, rank, ended_at, has_failed, is_unhandled, is_returned: false };
            self.results.insert(name, stored);
        }
        for wait in steps.open {
            let resumed = Resumed { is_sleep: wait.is_sleep, changed_at: None, is_asked: false };
            self.resumed.insert(wait.name, resumed);
        }

        let now = Instant::now();
        self.backoffs = steps.backoffs.into_iter().map(|(name, left)| (name, now + left)).collect();
    }

    pub(super) fn add(&mut self, call: Call) {
        self.expect_no_more(&call.name);
        self.record.visit(&call.name);

        if let Some(branch) = &call.branch {
            self.note_call_in(branch);
            self.in_branches.push((call.name.clone(), call.kind, branch.clone()));
        }
        self.open.push(call);
    }

    fn expect_no_more(&mut self, name: &str) {
        if let Some(Stored { rank: Rank::Stored(order), .. }) = self.results.get(name) {
            self.expected.remove(order);
            self.unasked.remove(order);
            self.never_asked.remove(order);
        } else if let Some(wait) = self.resumed.get_mut(name) {
            wait.is_asked = true;
        }
    }

    /// Returns the first stage of a call that has all that it needs.
    pub(super) fn stage_of(&self, name: &str, work: Box<Work>) -> Stage {
        match self.results.get(name) {
            Some(stored) => Stage::Finished(stored.rank),
            None => Stage::Asked(work),
        }
    }

    /// Lets the run go on without a step of an earlier run, or one that it has rolled back.
    pub(super) fn drop_step(&mut self, name: &str) {
        if self.get(name).is_none() {
            self.dropped_names.insert(name.to_owned());
            let is_open_wait =
                !self.results.contains_key(name) && self.resumed.remove(name).is_some();
            self.expect_no_more(name);
            self.record.drop_step(name, is_open_wait);
        }
    }

    /// Gives a step of an earlier run its new name, unless this run has asked for it.
    pub(super) fn rename(&mut self, former: &str, name: &str) {
        self.former_names.insert(former.to_owned());

        let is_asked = self.results.get(former).is_some_and(|stored| stored.is_returned);
        if is_asked || self.get(former).or_else(|| self.get(name)).is_some() {
            return;
        } else if self.results.contains_key(name) || self.resumed.contains_key(name) {
            return self.drop_step(former);
        }

        let is_stored = self.results.contains_key(former) || self.resumed.contains_key(former);
        self.record.rename(former, name, is_stored);
        if let Some(mut stored) = self.results.remove(former) {
            if let Err(failure) = &mut stored.result {
                name.clone_into(&mut failure.step);
            }
            self.results.insert(name.to_owned(), stored);
        }
        if let Some(wait) = self.resumed.remove(former) {
            self.resumed.insert(name.to_owned(), wait);
        }
    }

    /// Whether an earlier run has got further than this one, in any branch.
    pub(super) fn is_catching_up(&self) -> bool {
        !self.unasked.is_empty() || self.resumed.values().any(|wait| !wait.is_asked)
    }

    /// Whether the handler may yet ask for a result that was stored before this one.
    pub(super) fn may_ask_for_earlier(&self, order: usize) -> bool {
        self.never_asked.first().is_some_and(|first| *first < order)
    }

    /// Notes that the handler gets a stored result, and so has passed over the earlier ones.
    pub(super) fn pass(&mut self, call: &Call, order: usize) {
        // A race is stored after the steps of its winner, which are asked for next.
        if call.kind != Kind::Race {
            self.expected = self.expected.split_off(&order);
        }
        if !self.is_racing(call) {
            self.unasked = self.unasked.split_off(&order);
        }
    }

    pub(super) fn get(&self, name: &str) -> Option<&Call> {
        self.open.iter().find(|call| call.name == name)
    }

    pub(super) fn get_mut(&mut self, name: &str) -> Option<&mut Call> {
        self.open.iter_mut().find(|call| call.name == name)
    }

    pub(super) fn remove(&mut self, name: &str) -> Option<Call> {
        let index = self.open.iter().position(|call| call.name == name)?;
        Some(self.open.remove(index))
    }

    /// Returns the open steps around a call, from the innermost.
    pub(super) fn steps_around<'a>(&'a self, call: &'a Call) -> impl Iterator<Item = &'a Call> {
        let outer = |call: &Call| self.get(call.step.as_ref()?);

        // The limit is for a step that has begun again inside one that it once enclosed.
        std::iter::successors(outer(call), move |call| outer(call)).take(self.open.len())
    }

    pub(super) fn next_rank(&mut self) -> Rank {
        self.new_count += 1;
        Rank::New(self.new_count)
    }

    /// Whether an earlier run may not have got as far as this result.
    pub(super) fn may_be_new(&self, rank: Rank) -> bool {
        !matches!(rank, Rank::Stored(order) if order + 1 < self.stored_count)
    }

    /// Keeps a result of this run. Without a time of its own, its call has ended now.
    pub(super) fn keep(
        &mut self,
        name: &str,
        result: StepResult,
        has_failed: bool,
        ended_at: Option<OffsetDateTime>,
    ) -> Rank {
        let rank = self.next_rank();
        let ended_at = ended_at.unwrap_or_else(|| self.clock.now());

        let is_unhandled = has_failed;
        let stored =
            Stored { result, rank, ended_at, has_failed, is_unhandled, is_returned: false };
        self.results.insert(name.to_owned(), stored);
        rank
    }
}
