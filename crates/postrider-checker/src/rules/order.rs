//! The rule of order: a key's deliveries run one at a time, and none starts after a later one.
//!
//! A kill or an outage excuses nothing here. A frozen process may still run a delivery that others
//! have taken over, and a broker may get a whole batch again, but first arrivals stay in order.
//! Arrivals at a pipelined recipient obey the weaker rule of `pipelining`.

use super::{Judge, Severity};
use crate::evidence::{Kind, Observation};
use crate::id::{Id, id};
use crate::{Action, Micros, Rule};

/// An observation in the sequence of one recipient, replay and key.
pub(super) struct Step<'a> {
    sequence: Id,
    pub(super) position: u64,
    pub(super) seen: &'a Observation,
}

impl Judge<'_> {
    pub(super) fn check_order(&mut self) {
        let evidence = self.evidence;
        let mut steps = Vec::new();
        let mut unplaced = 0;
        for seen in &evidence.observations {
            let is_ordered = evidence.is(seen.recipient, |it| it.ordered || it.pipelined);
            if seen.kind == Kind::Accepted || !is_ordered {
                continue;
            }
            match evidence.item(seen.item).and_then(|item| Some((item.key, item.position?))) {
                Some((key, position)) => {
                    let sequence = id(&(seen.recipient, seen.replay, key, seen.is_arrival()));
                    steps.push(Step { sequence, position, seen });
                }
                None => unplaced += 1,
            }
        }

        self.tally.gap(unplaced, "the order of deliveries whose item has no position");

        steps.sort_unstable_by_key(|step| (step.sequence, step.seen.start, step.seen.number));
        for sequence in steps.chunk_by(|a, b| a.sequence == b.sequence) {
            let first = sequence[0].seen;
            if first.is_arrival() && evidence.is(first.recipient, |it| it.pipelined) {
                self.check_pipelined(sequence);
            } else {
                self.check_sequence(sequence);
            }
        }
    }

    fn check_sequence(&mut self, steps: &[Step<'_>]) {
        let mut furthest = &steps[0];
        for step in &steps[1..] {
            self.case(Rule::Order);
            let before = furthest.seen;
            let seen = step.seen;

            if step.position >= furthest.position {
                self.check_overlap(before, seen);
                furthest = step;
            } else if self.was_rewound_between(before, seen) {
                furthest = step;
            } else {
                self.check_late(step, furthest);
            }
        }
    }

    /// Returns by how much the clocks of two observations may differ.
    pub(super) fn skew_between(&self, before: &Observation, seen: &Observation) -> Micros {
        if before.process == seen.process { 0 } else { self.skew }
    }

    /// Checks that a delivery did not start while its predecessor was running.
    pub(super) fn check_overlap(&mut self, before: &Observation, seen: &Observation) {
        let skew = self.skew_between(before, seen);
        let overlaps = before.kind == Kind::Succeeded && seen.start + skew < before.end;
        if overlaps
            && before.item != seen.item
            && !self.had_fault(Severity::Freeze, before.start, before.end, &[before])
        {
            let summary = "{to} started {0} while {1} of the same key was running";
            self.flag(Rule::Order, &[seen.item, before.item], seen.recipient, summary);
        }
    }

    /// Reports a step that came after one with a higher position, unless something excuses it.
    pub(super) fn check_late(&mut self, step: &Step<'_>, ahead: &Step<'_>) {
        let seen = step.seen;
        let is_certain = seen.start - ahead.seen.start >= self.skew_between(ahead.seen, seen);
        if is_certain && !self.may_be_late(seen) {
            let summary = format!(
                "{{to}} received {{0}} (position {}) after {{1}} (position {})",
                step.position, ahead.position
            );
            self.flag(Rule::Order, &[seen.item, ahead.seen.item], seen.recipient, &summary);
        }
    }

    /// Whether a rewind excuses the order of two observations. It never excuses that of applied
    /// effects, because they are rewound along with the jobs.
    pub(super) fn was_rewound_between(&self, before: &Observation, seen: &Observation) -> bool {
        let produced_at = self.evidence.produced_at(before.item);
        seen.kind != Kind::Applied && self.had_fault(Severity::Rewind, produced_at, seen.start, &[])
    }

    fn may_be_late(&self, seen: &Observation) -> bool {
        let evidence = self.evidence;
        let produced_at = evidence.produced_at(seen.item);
        let is_repeat = evidence.observations_of(seen.item).iter().any(|other| {
            other.delivery() == seen.delivery()
                && (other.start, other.number) < (seen.start, seen.number)
        });
        let was_taken_over = is_repeat || evidence.state(seen.item, seen.recipient).is_some();

        self.had_action(Action::Retry, seen.item, seen.recipient, produced_at, seen.start)
            || match seen.kind {
                Kind::Applied => false,
                Kind::Received => was_taken_over,
                _ => {
                    was_taken_over
                        && self.had_fault(Severity::Freeze, seen.start, seen.start, &[seen])
                }
            }
    }
}
