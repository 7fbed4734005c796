//! The rule of limits, as receivers see it.
//!
//! Only successful attempts count towards concurrency: the sender may have stopped waiting for a
//! failed attempt before its end, and the end of an open attempt is unknown.

use super::{Judge, Severity};
use crate::evidence::{Kind, NONE, Observation};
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
            let lane = |seen: &Observation| match limit.per {
                Per::All => Some(0),
                Per::Tenant => evidence.item(seen.item).map(|item| item.tenant),
                Per::Key => evidence.item(seen.item).map(|item| item.key),
            };

            let mut observations: Vec<(Id, &Observation)> = evidence
                .observations
                .iter()
                .filter(|seen| seen.is_arrival() && seen.kind != Kind::Received)
                .filter(|seen| names.contains(&seen.recipient))
                .filter_map(|seen| Some((lane(seen)?, seen)))
                .collect();
            observations.sort_unstable_by_key(|(lane, seen)| (*lane, seen.start));

            for lane in observations.chunk_by(|a, b| a.0 == b.0) {
                self.check_concurrency(limit, lane);
                self.check_rate(limit, lane);
            }
        }
    }

    fn check_concurrency(&mut self, limit: &Limit, lane: &[(Id, &Observation)]) {
        let Some(most) = limit.running_max else { return };
        let mut running: Vec<&Observation> = Vec::new();
        for &(_, seen) in lane {
            if seen.kind != Kind::Succeeded
                || self.had_fault(Severity::Freeze, seen.start, seen.end, &[seen])
            {
                continue;
            }

            self.case(Rule::Limit);
            running.push(seen);
            running.retain(|other| other.end - self.skew > seen.start);
            if running.len() > most as usize {
                let who = limit.recipients.join(", ");
                let count = running.len();
                let summary =
                    format!("{who} ran {count} deliveries at once, with a limit of {most}");
                let items: Vec<Id> =
                    running.drain(..).rev().take(ITEMS_SHOWN).map(|seen| seen.item).collect();
                let recipient = if limit.recipients.len() == 1 { seen.recipient } else { NONE };
                self.flag(Rule::Limit, &items, recipient, &summary);
            }
        }
    }

    /// Tracks a token bucket by the time at which it is full again.
    fn check_rate(&mut self, limit: &Limit, lane: &[(Id, &Observation)]) {
        let Some((burst, per_ms)) = limit.rate else { return };
        let period = i128::from(per_ms) * 1000;
        let mut full_at = 0;

        for (index, &(_, seen)) in lane.iter().enumerate() {
            if self.had_fault(Severity::Delay, seen.start, seen.start, &[seen]) {
                continue;
            }

            self.case(Rule::Limit);
            full_at = full_at.max(i128::from(seen.start)) + period / i128::from(burst.max(1));
            if full_at > i128::from(seen.start + START_DELAY + self.skew) + period {
                let summary = format!("{{to}} exceeded its rate of {burst} per {per_ms} ms");
                let recent = lane[..=index].iter().rev().take(ITEMS_SHOWN);
                let items: Vec<Id> = recent.map(|(_, seen)| seen.item).collect();
                self.flag(Rule::Limit, &items, seen.recipient, &summary);
                full_at = 0;
            }
        }
    }
}
