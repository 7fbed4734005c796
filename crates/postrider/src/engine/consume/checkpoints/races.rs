//! Decides races.
//!
//! The branch wins whose last call ended first. A wait ends with its event or its deadline, and not
//! when an engine notices, so the decision first looks at the waits of the other branches. Code
//! between calls counts as taking no time, so it also waits for a branch that is in such code and
//! may be ahead.
//!
//! A branch that fails wins too,
//! but that is stored only if its last call has failed for good: any other error may not recur.

use std::time::Instant;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::Branch;
use super::calls::{Call, Calls, Kind, Review, Stage};
use super::rank::End;
use super::runners::{Arrival, LastCall, Race, Runner};

/// The stored result of a race.
#[derive(Serialize, Deserialize)]
pub(in super::super) struct RaceResult {
    pub(in super::super) winner: String,
}

impl RaceResult {
    pub(in super::super) fn read(json: &RawValue) -> Option<Self> {
        serde_json::from_str(json.get()).ok()
    }

    pub(super) fn write(winner: &str) -> Box<RawValue> {
        serde_json::value::to_raw_value(&Self { winner: winner.to_owned() }).unwrap_or_default()
    }
}

pub(super) struct Decision {
    pub(super) winner: Branch,
    pub(super) end: End,
    pub(super) is_final: bool,
    pub(super) has_failed: bool,
}

impl Calls {
    pub(super) fn begin_race(&mut self, race: &str, branches: Vec<String>) {
        let outer = self.get(race).and_then(|call| call.branch.clone());
        let reached = outer.as_ref().and_then(|outer| self.runner(outer)?.reached);
        let runner = |name| {
            let branch = Branch { race: race.to_owned(), name };
            Runner { branch, last: None, reached, has_called: false, arrival: None }
        };

        let runners = branches.into_iter().map(runner).collect();
        self.races.insert(race.to_owned(), Race { outer, runners, is_over: false, winner: None });
    }

    /// Ends a race, unless it is over. Without a winner, all its branches have lost.
    pub(super) fn end_race(&mut self, name: &str, winner: Option<String>) {
        if let Some(race) = self.races.get_mut(name).filter(|race| !race.is_over) {
            race.is_over = true;
            race.winner = winner;
        }
    }

    pub(super) fn note_call_in(&mut self, branch: &Branch) {
        if let Some(runner) = self.runner(branch) {
            runner.last = None;
            runner.has_called = true;
        }
    }

    /// A call that ended before an earlier one of its branch has kept that branch no longer.
    pub(super) fn note_return_in(&mut self, branch: &Branch, last: LastCall, end: Option<End>) {
        if let Some(runner) = self.runner(branch) {
            runner.last = Some(last);
            runner.reached = runner.reached.into_iter().chain(end).max_by_key(|end| end.at);
        }
    }

    pub(super) fn note_arrival(&mut self, branch: &Branch, has_failed: bool) {
        let now = End { at: self.clock.now(), is_of_wait: false };
        let Some(runner) = self.runner(branch) else { return };

        let last = runner.last.as_ref();
        let is_final = !has_failed || last.is_some_and(|last| last.has_failed);
        let end = last.and(runner.reached).unwrap_or(now);
        runner.arrival = Some(Arrival { end, has_failed, is_final });
    }

    pub(super) fn is_lost(&self, branch: Option<&Branch>) -> bool {
        let has_lost = |(branch, race): (&Branch, &Race)| {
            race.is_over && race.winner.as_ref() != Some(&branch.name)
        };
        self.branches_around(branch).any(has_lost)
    }

    /// Whether a race that is not over encloses a call.
    pub(super) fn is_racing(&self, call: &Call) -> bool {
        self.branches_around(call.branch.as_ref()).any(|(_, race)| !race.is_over)
    }

    /// Whether a race around a call only waits for its decision.
    pub(super) fn is_about_to_end(&self, call: &Call) -> bool {
        self.branches_around(call.branch.as_ref())
            .any(|(_, race)| !race.is_over && race.first().is_some())
    }

    /// Whether a branch of any race is between two calls.
    pub(super) fn has_busy_branch(&self) -> bool {
        self.busy_runners().next().is_some()
    }

    /// Whether a branch between two calls is still repeating what an earlier run did, and so may be
    /// about to end its race.
    pub(super) fn has_replaying_branch(&self) -> bool {
        self.busy_runners().any(|runner| self.is_ahead(runner, self.clock.began_at))
            || self.open.iter().any(|call| self.is_replaying_parts(call) && self.is_racing(call))
    }

    /// Whether the handler is still sending the children of a step that has its result.
    fn is_replaying_parts(&self, call: &Call) -> bool {
        call.kind == Kind::Children
            && self.is_working(call)
            && self.results.contains_key(&call.name)
    }

    /// Returns the decision of the innermost race that can have one.
    pub(super) fn decision(&self) -> Option<Decision> {
        let awaited = |call: &&Call| matches!(call.stage, Stage::Racing) && call.ticket.is_some();

        self.open.iter().rev().filter(awaited).find_map(|call| {
            let (winner, arrival) = self.races.get(&call.name)?.first()?;
            let Arrival { end, has_failed, is_final } = arrival;
            let is_certain = !self.may_be_ahead(winner, end);
            is_certain.then(|| Decision { winner: winner.clone(), end, is_final, has_failed })
        })
    }

    /// Returns an open wait of another branch that may have ended before the winner did.
    pub(super) fn rival_to_review(&self, Decision { winner, end, .. }: &Decision) -> Option<&Call> {
        self.open.iter().filter(|call| self.is_rival(call.branch.as_ref(), winner)).find(|call| {
            let Stage::Lasting { until, review: Review::At(_) } = call.stage else { return false };
            let may_have_ended = call.kind != Kind::Sleep || until <= Instant::now();
            may_have_ended && self.lasted_until.get(&call.name).is_none_or(|until| *until < end.at)
        })
    }

    /// Returns a wait that another branch has not begun, and whose event may be older than the end
    /// of the winner's wait.
    pub(super) fn rival_to_begin(&self, Decision { winner, end, .. }: &Decision) -> Option<&Call> {
        let is_behind = |call: &&Call| {
            let runners = self.races.values().flat_map(|race| &race.runners);
            let mut own = runners.filter(|runner| Some(&runner.branch) == call.branch.as_ref());
            own.all(|runner| runner.reached.is_none_or(|reached| reached.at < end.at))
        };
        let is_asked = |call: &&Call| {
            call.kind == Kind::Event
                && matches!(call.stage, Stage::Asked(_))
                && !self.is_blocked(call)
        };

        let rivals = self.open.iter().filter(|call| self.is_rival(call.branch.as_ref(), winner));
        rivals.filter(is_asked).find(is_behind).filter(|_| end.is_of_wait)
    }

    /// Whether another branch has yet to make its first call, which may be such a wait.
    pub(super) fn has_silent_rival(&self, Decision { winner, end, .. }: &Decision) -> bool {
        let mut runners = self.races.values().flat_map(|race| &race.runners);
        end.is_of_wait
            && runners.any(|runner| {
                !runner.has_called
                    && runner.arrival.is_none()
                    && self.is_rival(Some(&runner.branch), winner)
            })
    }

    /// Names the calls at which the other branches of a race stand.
    pub(super) fn calls_of_rivals(&self, winner: &Branch) -> Vec<String> {
        let open = self.open.iter().filter(|call| self.is_rival(call.branch.as_ref(), winner));
        let last = self
            .races
            .values()
            .filter(|race| !race.is_over)
            .flat_map(|race| &race.runners)
            .filter(|runner| self.is_rival(Some(&runner.branch), winner))
            .filter_map(|runner| runner.last.as_ref());

        open.map(|call| call.name.clone()).chain(last.map(|call| call.name.clone())).collect()
    }

    /// Notes that no later run has to ask for the calls of a race, except those of a stored winner.
    pub(super) fn excuse_race(&mut self, race: &str, winner: Option<&str>) {
        let is_left = |(branch, _): (&Branch, &Race)| {
            branch.race == race && Some(branch.name.as_str()) != winner
        };
        // The decision deletes the open waits of the losers.
        let leaves_row = |name: &String, kind: Kind| {
            winner.is_none()
                || self.results.contains_key(name)
                || matches!(kind, Kind::Step | Kind::Children)
        };

        let left = self.in_branches.iter().filter(|(name, kind, branch)| {
            leaves_row(name, *kind) && self.branches_around(Some(branch)).any(is_left)
        });
        for name in Vec::from_iter(left.map(|(name, ..)| name.clone())) {
            self.record.excuse(&name);
        }
    }

    /// Whether a branch may still turn out to have ended before `winner`, which has this `end`.
    fn may_be_ahead(&self, winner: &Branch, end: End) -> bool {
        let has_busy_rival = self.busy_runners().any(|runner| {
            self.is_rival(Some(&runner.branch), winner) && self.is_ahead(runner, end.at)
        });

        let may_have_ended = |call: &Call| match call.kind {
            Kind::Condition => {
                let changed_at = self.resumed.get(&call.name).and_then(|wait| wait.changed_at);
                self.is_working(call) && end.is_of_wait && changed_at.is_some_and(|at| at < end.at)
            }
            Kind::Children => self.is_replaying_parts(call),
            Kind::Race => matches!(call.stage, Stage::Asked(_)) && self.is_catching_up(),
            _ => false,
        };
        let is_rival = |call: &&Call| self.is_rival(call.branch.as_ref(), winner);

        has_busy_rival || self.open.iter().filter(is_rival).any(may_have_ended)
    }

    fn is_ahead(&self, runner: &Runner, time: OffsetDateTime) -> bool {
        match runner.last {
            Some(_) => runner.reached.is_none_or(|reached| reached.at < time),
            None => self.is_catching_up(),
        }
    }

    fn busy_runners(&self) -> impl Iterator<Item = &Runner> {
        let is_in_call = |runner: &Runner| {
            self.open.iter().any(|call| call.branch.as_ref() == Some(&runner.branch))
        };
        self.open
            .iter()
            .filter(|call| matches!(call.stage, Stage::Racing) && !call.is_parked)
            .filter_map(|call| self.races.get(&call.name))
            .flat_map(|race| &race.runners)
            .filter(move |runner| runner.arrival.is_none() && !is_in_call(runner))
    }

    /// Whether two calls are in different branches of one race.
    pub(super) fn are_rivals(&self, one: &Call, other: &Call) -> bool {
        self.branches_around(one.branch.as_ref())
            .any(|(branch, _)| self.is_rival(other.branch.as_ref(), branch))
    }

    /// Whether `branch` is, or is inside, another branch of the race of `winner`.
    fn is_rival(&self, branch: Option<&Branch>, winner: &Branch) -> bool {
        self.branches_around(branch).any(|(it, _)| it.race == winner.race && it.name != winner.name)
    }

    /// Returns a branch and those around it, each with its race.
    fn branches_around<'a>(
        &'a self,
        branch: Option<&'a Branch>,
    ) -> impl Iterator<Item = (&'a Branch, &'a Race)> {
        let with_race =
            |branch: Option<&'a Branch>| Some((branch?, self.races.get(&branch?.race)?));

        // The limit is for a race that has begun again inside one that it once enclosed.
        std::iter::successors(with_race(branch), move |(_, race)| with_race(race.outer.as_ref()))
            .take(self.races.len())
    }

    fn runner(&mut self, branch: &Branch) -> Option<&mut Runner> {
        let runners = &mut self.races.get_mut(&branch.race)?.runners;
        runners.iter_mut().find(|runner| runner.branch == *branch)
    }
}
