//! Decides which of a handler's open calls goes on next.
//!
//! 1. Results return one by one, in the order in which they were stored. A handler that races bare
//!    steps by the means of its language therefore sees the same winner on every run.
//! 2. Races are decided, and new work begins, only after that. So no loser starts again.
//! 3. A wait outside a race begins once no step runs, and the job is suspended once all its waits
//!    are open. A suspension therefore cuts no step, and any of the waits can end it.
//! 4. In a strict run, all that waits until the handler has caught up with its
//!    [record](super::record).
//!
//! In between, the handler must have had the chance to act on what it got. To learn that, the judge
//! sends it a *probe*, which it answers when it has nothing left to do.

use std::collections::HashSet;
use std::time::Instant;

use super::calls::{Call, Calls, Kind, Review, Stage};
use super::races::Decision;
use super::rank::{End, Rank};
use super::{Host, Work};

/// What the judge does next.
pub(super) enum Turn {
    Return(String),
    Begin(String),
    /// Looks at an open wait again, perhaps because a rival has this end.
    Review(String, Option<End>),
    Decide(Decision),
    Suspend,
    /// The handler has had its time to ask for the stored steps.
    Differ,
    /// Tells a handler that has ended that none of its calls is open.
    End,
    /// With `lingers`, a wait would follow, so threads get a moment to make their calls.
    Probe {
        lingers: bool,
    },
}

/// How sure the judge is that the handler has nothing left to do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Calm {
    Unknown,
    /// It has acted on all results.
    AfterResults,
    /// It has acted on all replies.
    AfterAll,
}

pub(super) struct Turns {
    host: Host,
    calm: Calm,
    /// What the answer to the open probe will show.
    probe: Option<Calm>,
    /// Whether the handler may still be acting on a result.
    has_returned: bool,
}

impl Turns {
    pub(super) fn new(host: Host) -> Self {
        Self { host, calm: Calm::Unknown, probe: None, has_returned: false }
    }

    /// Whether the handler orders its own calls.
    pub(super) fn needs_no_probes(&self) -> bool {
        self.host == Host::WorkerWithoutProbes
    }

    pub(super) fn next(&self, calls: &Calls) -> Option<Turn> {
        if let Some((call, rank)) = calls.first_finished() {
            let is_early = match rank {
                Rank::Stored(order) => calls.may_ask_for_earlier(order),
                _ => false,
            };
            let turn = Turn::Return(call.name.clone());

            // A worker lets its handler act on one reply before the next, which spares a probe.
            let is_paced = self.host == Host::Worker && !is_early;
            return if is_paced { Some(turn) } else { self.after_results(is_early, turn) };
        }

        if let Some(turn) = calls.urgent_wait() {
            return Some(turn);
        } else if let Some(decision) = calls.decision() {
            return self.towards(decision, calls);
        }

        let is_unsettled = calls.has_replaying_branch();
        let may_begin =
            |call: &&Call| !calls.is_blocked(call) && calls.may_begin_at_once(call, is_unsettled);
        if let Some(call) = calls.open.iter().find(may_begin) {
            let is_early = !calls.expected.is_empty();
            return self.after_results(is_early, Turn::Begin(call.name.clone()));
        }

        if self.needs_no_probes() || !calls.is_busy() {
            let is_ready =
                |call: &&Call| matches!(call.stage, Stage::Asked(_)) && !calls.is_blocked(call);
            if let Some(call) = calls.open.iter().find(is_ready) {
                return self.after(Calm::AfterAll, Turn::Begin(call.name.clone()));
            }

            if let Some(deadline) = self.catching_up_until(calls) {
                if deadline <= Instant::now() {
                    return self.after(Calm::AfterAll, Turn::Differ);
                }
            } else if calls.open.iter().any(Call::is_waiting) {
                return self.after(Calm::AfterAll, Turn::Suspend);
            } else if calls.ending.as_ref().is_some_and(|ending| ending.ticket.is_some()) {
                return self.after_results(false, Turn::End);
            }
        }

        let (call, at) = calls.next_review()?;
        (at <= Instant::now()).then(|| Turn::Review(call.name.clone(), None))
    }

    /// Returns the turn of a decision, or of what may yet overturn it.
    fn towards(&self, decision: Decision, calls: &Calls) -> Option<Turn> {
        if let Some(call) = calls.rival_to_begin(&decision) {
            Some(Turn::Begin(call.name.clone()))
        } else if let Some(call) = calls.rival_to_review(&decision) {
            Some(Turn::Review(call.name.clone(), Some(decision.end)))
        } else if calls.has_silent_rival(&decision) {
            self.after(Calm::AfterAll, Turn::Decide(decision))
        } else {
            Some(Turn::Decide(decision))
        }
    }

    /// Returns when the next turn comes without a request, unless a probe must be answered first.
    pub(super) fn next_at(&self, calls: &Calls) -> Option<Instant> {
        let review = calls.next_review().map(|(_, at)| at);
        review
            .into_iter()
            .chain(self.catching_up_until(calls))
            .min()
            .filter(|_| self.probe.is_none())
    }

    /// Returns how long an idle handler may take to ask for the stored steps, if the run waits for
    /// that.
    fn catching_up_until(&self, calls: &Calls) -> Option<Instant> {
        let is_blocked = |call: &Call| {
            calls.is_blocked(call) || call.is_waiting() && calls.record.delays_suspension()
        };
        let is_idle = || self.needs_no_probes() || !calls.is_busy();
        (calls.open.iter().any(is_blocked) && is_idle()).then(|| calls.record.deadline())
    }

    /// `is_early` says that the handler may be about to ask for something that comes first.
    fn after_results(&self, is_early: bool, turn: Turn) -> Option<Turn> {
        if is_early || self.has_returned {
            self.after(Calm::AfterResults, turn)
        } else {
            Some(turn)
        }
    }

    fn after(&self, needed: Calm, turn: Turn) -> Option<Turn> {
        if self.needs_no_probes() || self.calm >= needed {
            return Some(turn);
        }
        self.probe.is_none().then_some(Turn::Probe { lingers: needed == Calm::AfterAll })
    }

    pub(super) fn note_probe(&mut self, lingers: bool) {
        self.probe = Some(if lingers { Calm::AfterAll } else { Calm::AfterResults });
    }

    pub(super) fn note_idle(&mut self) {
        self.calm = self.probe.take().unwrap_or(self.calm);
        self.has_returned &= self.calm == Calm::Unknown;
    }

    /// Notes a new call. Others may follow it at once, but not after the answer to a probe.
    pub(super) fn note_call(&mut self, is_alone: bool) {
        self.calm = Calm::Unknown;
        self.has_returned &= !is_alone;
    }

    /// Notes any other request or reply, after which the handler may go on.
    pub(super) fn note_activity(&mut self) {
        self.limit(Calm::AfterResults);
    }

    pub(super) fn note_result(&mut self) {
        self.limit(Calm::Unknown);
        self.has_returned = true;
    }

    fn limit(&mut self, most: Calm) {
        self.calm = self.calm.min(most);
        self.probe = self.probe.map(|shown| shown.min(most));
    }
}

impl Calls {
    pub(super) fn is_working(&self, call: &Call) -> bool {
        matches!(call.stage, Stage::Running { .. }) && !call.is_parked
    }

    /// Whether a call must not begin before the run has caught up with its record. A race has no
    /// effect, and must look at its waits to know which branch goes on.
    pub(super) fn is_blocked(&self, call: &Call) -> bool {
        let Stage::Asked(work) = &call.stage else { return false };
        let is_free = || {
            matches!(**work, Work::Race(_) | Work::ChildrenInParts)
                || self.record.is_repeatable(&call.name)
                || self.resumed.contains_key(&call.name) && self.is_racing(call)
        };
        self.record.blocks && !self.record.has_caught_up() && !is_free()
    }

    /// Returns the wait that is reviewed next, and when.
    fn next_review(&self) -> Option<(&Call, Instant)> {
        let reviews = self.open.iter().filter_map(|call| match call.stage {
            Stage::Lasting { review: Review::At(at), .. } => Some((call, at)),
            _ => None,
        });
        reviews.min_by_key(|(_, at)| *at)
    }

    fn first_finished(&self) -> Option<(&Call, Rank)> {
        let finished = self.open.iter().filter_map(|call| match call.stage {
            Stage::Finished(rank) => Some((call, rank)),
            _ => None,
        });
        finished.min_by_key(|(_, rank)| *rank)
    }

    /// Returns the turn of a wait in a race that may have ended already.
    fn urgent_wait(&self) -> Option<Turn> {
        self.open.iter().find_map(|call| match &call.stage {
            Stage::Lasting { review: Review::Now, .. } => {
                Some(Turn::Review(call.name.clone(), None))
            }
            Stage::Asked(_) if self.resumed.contains_key(&call.name) && self.is_racing(call) => {
                Some(Turn::Begin(call.name.clone()))
            }
            _ => None,
        })
    }

    /// Whether a call can begin beside running steps.
    fn may_begin_at_once(&self, call: &Call, are_races_unsettled: bool) -> bool {
        let Stage::Asked(work) = &call.stage else { return false };
        let is_wait = !matches!(**work, Work::Step(_) | Work::Race(_) | Work::ChildrenInParts);

        if !self.is_racing(call) {
            return !is_wait;
        }

        // The branches of an inner race may have something to replay too.
        call.step.is_some()
            || call.kind == Kind::Race
            || !self.is_about_to_end(call) && !are_races_unsettled
    }

    /// Whether the handler works on more than waits. A step around a wait stands still.
    fn is_busy(&self) -> bool {
        let is_held = |call: &&Call| {
            call.is_waiting()
                || self.is_blocked(call)
                || call.kind != Kind::Step && matches!(call.stage, Stage::Asked(_))
        };
        let is_starting = |call: &Call| {
            matches!(call.stage, Stage::Racing) && call.ticket.is_none() && !call.is_parked
        };
        let around = self.open.iter().filter(is_held).flat_map(|call| self.steps_around(call));
        let still: HashSet<&str> = around.map(|step| step.name.as_str()).collect();

        self.open.iter().any(|call| self.is_working(call) && !still.contains(call.name.as_str()))
            || self.has_busy_branch()
            || self.open.iter().any(is_starting)
    }
}
