//! The rule of order for a pipelined recipient, which may get a stretch of a key's items again.
//!
//! First arrivals are in order, and no item succeeds while an earlier one is refused. A repeat goes
//! on in order through all that had arrived, so that a receiver which keeps only the last item of a
//! key ends with the right one. A kill or an outage excuses none of this.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};

use super::order::Step;
use super::{Judge, Severity};
use crate::evidence::{Kind, Observation};
use crate::history::TIME_MAX;
use crate::{Action, Micros, Rule};

/// What a recipient has seen of an item so far.
struct Arrived<'a> {
    last: &'a Observation,
    was_always_refused: bool,
}

impl Judge<'_> {
    /// Checks the arrivals of one key, given in the order of their starts.
    pub(super) fn check_pipelined(&mut self, steps: &[Step<'_>]) {
        let mut arrived: BTreeMap<u64, Arrived<'_>> = BTreeMap::new();
        let mut furthest: Option<&Step<'_>> = None;
        let mut furthest_success: Option<&Step<'_>> = None;
        let mut previous: Option<&Step<'_>> = None;

        for step in steps {
            let seen = step.seen;
            let is_ahead = |other: &&Step<'_>| other.position > step.position;
            if furthest.filter(is_ahead).is_some_and(|it| self.was_rewound_between(it.seen, seen)) {
                arrived.clear();
                furthest = None;
                furthest_success = None;
            }

            let known = arrived.get(&step.position);
            let must_not_come_after = match known {
                None => furthest,
                Some(known) if known.was_always_refused => furthest_success,
                Some(_) => None,
            };
            let was_always_refused =
                seen.kind == Kind::Failed && known.is_none_or(|known| known.was_always_refused);

            if let Some(previous) = previous {
                self.check_next(previous, step, &arrived);
            }

            // A late item is judged by itself, and begins no repeat.
            match must_not_come_after.filter(is_ahead) {
                Some(ahead) => self.check_late(step, ahead),
                None => previous = Some(step),
            }

            arrived.insert(step.position, Arrived { last: seen, was_always_refused });
            furthest = furthest.filter(is_ahead).or(Some(step));
            if seen.is_success() {
                furthest_success = furthest_success.filter(is_ahead).or(Some(step));
            }
        }

        if let Some(last) = previous {
            self.check_end(last, &arrived);
        }
    }

    /// Checks that a step forwards leaves out nothing that had arrived.
    fn check_next(
        &mut self,
        previous: &Step<'_>,
        step: &Step<'_>,
        arrived: &BTreeMap<u64, Arrived<'_>>,
    ) {
        self.case(Rule::Order);
        let seen = step.seen;
        if step.position <= previous.position {
            return;
        }

        // The items of one call run together, but only in one process.
        if previous.seen.process != seen.process {
            self.check_overlap(previous.seen, seen);
        }

        let between = arrived.range((Excluded(previous.position), Excluded(step.position)));
        if seen.start - previous.seen.start >= self.skew_between(previous.seen, seen)
            && let Some(left_out) = self.left_out(previous.seen, between, seen.start)
        {
            let summary = "{to} received {1} again and then went past {0}, which had followed it";
            let items = [left_out.item, previous.seen.item, seen.item];
            self.flag(Rule::Order, &items, seen.recipient, summary);
        }
    }

    /// Checks that a key which has come to rest did not stop in the middle of a repeat.
    fn check_end(&mut self, last: &Step<'_>, arrived: &BTreeMap<u64, Arrived<'_>>) {
        let is_at_rest = self.evidence.at_rest.is_some_and(|at| last.seen.start <= at);
        let is_certain = |(_, later): &(&u64, &Arrived<'_>)| {
            last.seen.start - later.last.start >= self.skew_between(later.last, last.seen)
        };

        let after = arrived.range((Excluded(last.position), Unbounded)).filter(is_certain);
        if is_at_rest && let Some(left_out) = self.left_out(last.seen, after, TIME_MAX) {
            let summary = "{to} received {1} again and then never {0}, which had followed it";
            self.flag(Rule::Order, &[left_out.item, last.seen.item], last.seen.recipient, summary);
        }
    }

    /// Returns the first of the `later` items that had to come again after `repeat`.
    fn left_out<'a, 'evidence: 'a>(
        &self,
        repeat: &Observation,
        later: impl Iterator<Item = (&'a u64, &'a Arrived<'evidence>)>,
        until: Micros,
    ) -> Option<&'evidence Observation> {
        let evidence = self.evidence;
        let to = repeat.recipient;

        // A refused item may have been discarded, and the rule `lost` judges that.
        let left_out = later.map(|(_, arrived)| arrived.last).find(|seen| {
            seen.kind != Kind::Failed
                && evidence.state(seen.item, to).is_none()
                && !self.had_action(Action::Remove, seen.item, to, seen.start, until)
        })?;

        // A frozen sender mixes its old stretch into that of its successor.
        let since = evidence.produced_at(repeat.item);
        let is_excused = self.had_fault(Severity::Freeze, since, until, &[])
            || self.had_action(Action::Retry, repeat.item, to, since, until);
        (!is_excused).then_some(left_out)
    }
}
