//! The rule of limits, as receivers see it.
//!
//! Only successful runs count towards concurrency: the sender may have stopped waiting for a failed
//! run before its end, and the end of an open run is unknown.

use super::{Judge, Severity};
use crate::evidence::{Kind, NONE, Run};
use crate::id::Id;
use crate::{Limit, Micros, Per, Rule};

/// A rate limits claims. Starts follow them by up to this long, and may therefore bunch up.
const START_DELAY: Micros = 2_000_000;
/// The most items in the timeline of a finding.
const ITEMS_SHOWN: usize = 8;

impl Judge<'_> {
    pub(super) fn check_limits(&mut self) {
        let evidence = self.evidence;
        for limit in &evidence.limits {
            let names: Vec<_> =
                limit.recipients.iter().filter_map(|name| evidence.names.find(name)).collect();
            let lane = |run: &Run| match limit.per {
                Per::All => Some(0),
                Per::Tenant => evidence.item(run.item).map(|item| item.tenant),
                Per::Key => evidence.item(run.item).map(|item| item.key),
            };

            let mut runs: Vec<(Id, &Run)> = evidence
                .runs
                .iter()
                .filter(|run| run.is_arrival() && run.kind != Kind::Received)
                .filter(|run| names.contains(&run.recipient))
                .filter_map(|run| Some((lane(run)?, run)))
                .collect();
            runs.sort_unstable_by_key(|(lane, run)| (*lane, run.start));

            for lane in runs.chunk_by(|a, b| a.0 == b.0) {
                self.check_concurrency(limit, lane);
                self.check_rate(limit, lane);
            }
        }
    }

    fn check_concurrency(&mut self, limit: &Limit, lane: &[(Id, &Run)]) {
        let Some(most) = limit.running_max else { return };
        let mut running: Vec<&Run> = Vec::new();
        for &(_, run) in lane {
            if run.kind != Kind::Succeeded
                || self.had_fault(Severity::Freeze, run.start, run.end, &[run])
            {
                continue;
            }

            self.case(Rule::Limit);
            running.push(run);
            running.retain(|other| other.end - self.skew > run.start);
            if running.len() > most as usize {
                let who = limit.recipients.join(", ");
                let count = running.len();
                let summary =
                    format!("{who} ran {count} deliveries at once, with a limit of {most}");
                let items: Vec<Id> =
                    running.drain(..).rev().take(ITEMS_SHOWN).map(|run| run.item).collect();
                let recipient = if limit.recipients.len() == 1 { run.recipient } else { NONE };
                self.flag(Rule::Limit, &items, recipient, &summary);
            }
        }
    }

    /// Tracks a token bucket by the time at which it is full again.
    fn check_rate(&mut self, limit: &Limit, lane: &[(Id, &Run)]) {
        let Some((burst, per_ms)) = limit.rate else { return };
        let period = i128::from(per_ms) * 1000;
        let mut full_at = 0;

        for (index, &(_, run)) in lane.iter().enumerate() {
            if self.had_fault(Severity::Delay, run.start, run.start, &[run]) {
                continue;
            }

            self.case(Rule::Limit);
            full_at = full_at.max(i128::from(run.start)) + period / i128::from(burst.max(1));
            if full_at > i128::from(run.start + START_DELAY + self.skew) + period {
                let summary = format!("{{to}} exceeded its rate of {burst} per {per_ms} ms");
                let recent = lane[..=index].iter().rev().take(ITEMS_SHOWN);
                let items: Vec<Id> = recent.map(|(_, run)| run.item).collect();
                self.flag(Rule::Limit, &items, run.recipient, &summary);
                full_at = 0;
            }
        }
    }
}
