//! The rule of order: a key's deliveries run one at a time, and none starts after a later one.
//!
//! A kill or an outage excuses nothing here. A frozen process may still run a delivery that others
//! have taken over, and a broker may get a whole batch again, but first arrivals stay in order.
//! Arrivals at a pipelined recipient obey the weaker rule of `pipelining`.

use super::{Judge, Severity};
use crate::evidence::{Kind, Run};
use crate::id::{Id, id};
use crate::{Action, Micros, Rule};

/// A run in the sequence of one recipient, replay and key.
pub(super) struct Step<'a> {
    sequence: Id,
    pub(super) position: u64,
    pub(super) run: &'a Run,
}

impl Judge<'_> {
    pub(super) fn check_order(&mut self) {
        let evidence = self.evidence;
        let mut steps = Vec::new();
        let mut unplaced = 0;
        for run in &evidence.runs {
            let is_ordered = evidence.is(run.recipient, |it| it.ordered || it.pipelined);
            if run.kind == Kind::Accepted || !is_ordered {
                continue;
            }
            match evidence.item(run.item).and_then(|item| Some((item.key, item.position?))) {
                Some((key, position)) => {
                    let sequence = id(&(run.recipient, run.replay, key, run.is_arrival()));
                    steps.push(Step { sequence, position, run });
                }
                None => unplaced += 1,
            }
        }

        self.tally.gap(unplaced, "the order of deliveries whose item has no position");

        steps.sort_unstable_by_key(|step| (step.sequence, step.run.start, step.run.number));
        for sequence in steps.chunk_by(|a, b| a.sequence == b.sequence) {
            let first = sequence[0].run;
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
            let before = furthest.run;
            let run = step.run;

            if step.position >= furthest.position {
                self.check_overlap(before, run);
                furthest = step;
            } else if self.was_rewound_between(before, run) {
                furthest = step;
            } else {
                self.check_late(step, furthest);
            }
        }
    }

    /// Returns by how much the clocks of two runs may differ.
    pub(super) fn skew_between(&self, before: &Run, run: &Run) -> Micros {
        if before.process == run.process { 0 } else { self.skew }
    }

    /// Checks that a run did not start while its predecessor was running.
    pub(super) fn check_overlap(&mut self, before: &Run, run: &Run) {
        let skew = self.skew_between(before, run);
        let overlaps = before.kind == Kind::Succeeded && run.start + skew < before.end;
        if overlaps
            && before.item != run.item
            && !self.had_fault(Severity::Freeze, before.start, before.end, &[before])
        {
            let summary = "{to} started {0} while {1} of the same key was running";
            self.flag(Rule::Order, &[run.item, before.item], run.recipient, summary);
        }
    }

    /// Reports a step that came after one with a higher position, unless something excuses it.
    pub(super) fn check_late(&mut self, step: &Step<'_>, ahead: &Step<'_>) {
        let run = step.run;
        let is_certain = run.start - ahead.run.start >= self.skew_between(ahead.run, run);
        if is_certain && !self.may_be_late(run) {
            let summary = format!(
                "{{to}} received {{0}} (position {}) after {{1}} (position {})",
                step.position, ahead.position
            );
            self.flag(Rule::Order, &[run.item, ahead.run.item], run.recipient, &summary);
        }
    }

    /// Whether a rewind excuses the order of two runs. It never excuses that of applied effects,
    /// because they are rewound along with the jobs.
    pub(super) fn was_rewound_between(&self, before: &Run, run: &Run) -> bool {
        let produced_at = self.evidence.produced_at(before.item);
        run.kind != Kind::Applied && self.had_fault(Severity::Rewind, produced_at, run.start, &[])
    }

    fn may_be_late(&self, run: &Run) -> bool {
        let evidence = self.evidence;
        let produced_at = evidence.produced_at(run.item);
        let is_repeat = evidence.runs_of(run.item).iter().any(|other| {
            other.delivery() == run.delivery()
                && (other.start, other.number) < (run.start, run.number)
        });
        let was_taken_over = is_repeat || evidence.state(run.item, run.recipient).is_some();

        self.had_action(Action::Retry, run.item, run.recipient, produced_at, run.start)
            || match run.kind {
                Kind::Applied => false,
                Kind::Received => was_taken_over,
                _ => {
                    was_taken_over && self.had_fault(Severity::Freeze, run.start, run.start, &[run])
                }
            }
    }
}
