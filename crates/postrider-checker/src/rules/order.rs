//! The rule of order: a key's deliveries run one at a time, and none starts after a later one.
//!
//! A kill or an outage excuses nothing here. A frozen process may still run a delivery that others
//! have taken over, and a broker may get a whole batch again, but first arrivals stay in order.

use super::{Judge, Severity};
use crate::evidence::{Id, Kind, Run, id};
use crate::{Action, Rule};

/// A run in the sequence of one recipient, replay and key.
struct Step<'a> {
    sequence: Id,
    position: u64,
    run: &'a Run,
}

impl Judge<'_> {
    pub(super) fn check_order(&mut self) {
        let evidence = self.evidence;
        let mut steps = Vec::new();
        let mut unplaced = 0;
        for run in &evidence.runs {
            if run.kind == Kind::Accepted || !evidence.is(run.recipient, |it| it.ordered) {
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
            self.check_sequence(sequence);
        }
    }

    fn check_sequence(&mut self, steps: &[Step<'_>]) {
        let mut furthest = &steps[0];
        for step in &steps[1..] {
            self.case(Rule::Order);
            let before = furthest.run;
            let run = step.run;
            let skew = if before.process == run.process { 0 } else { self.skew };
            let items = [run.item, before.item];

            if step.position >= furthest.position {
                let overlaps = before.kind == Kind::Succeeded && run.start + skew < before.end;
                if overlaps
                    && before.item != run.item
                    && !self.had_fault(Severity::Freeze, before.start, before.end, &[before])
                {
                    let summary = "{to} started {0} while {1} of the same key was running";
                    self.flag(Rule::Order, &items, run.recipient, summary);
                }
                furthest = step;
            } else if self.was_rewound_between(before, run) {
                furthest = step;
            } else if run.start - before.start >= skew && !self.may_be_late(run) {
                let summary = format!(
                    "{{to}} received {{0}} (position {}) after {{1}} (position {})",
                    step.position, furthest.position
                );
                self.flag(Rule::Order, &items, run.recipient, &summary);
            }
        }
    }

    /// Whether a rewind excuses the order of two runs. It never excuses that of applied effects,
    /// because they are rewound along with the jobs.
    fn was_rewound_between(&self, before: &Run, run: &Run) -> bool {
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
