//! The rules about what did not arrive: lost and stuck items.

use std::collections::HashMap;

use super::{Judge, Severity};
use crate::evidence::{Fate, Kind, NONE, Name, Produced};
use crate::history::TIME_MAX;
use crate::id::Id;
use crate::{Action, Micros, Rule};

/// For each coalescing recipient and key: the greatest position and the latest time delivered.
type Latest = HashMap<(Name, Id), (Option<u64>, Micros)>;

impl Judge<'_> {
    pub(super) fn check_completion(&mut self) {
        let evidence = self.evidence;
        let latest = self.latest_coalesced();
        let mut ambiguous = 0;
        let mut undone = 0;
        let mut unaddressed = 0;
        let mut under_way = 0;

        for item in &evidence.produced {
            match item.fate {
                Fate::Committed if self.check_stored(item) => {
                    let audience = &evidence.audiences[&item.audience];
                    unaddressed +=
                        u64::from(audience.to.is_empty() && audience.maybe_to.is_empty());
                    for &recipient in &audience.to {
                        under_way +=
                            u64::from(!self.check_delivered(item, recipient, NONE, &latest));
                    }
                }
                Fate::Unknown => ambiguous += 1,
                Fate::MaybeUndone => undone += 1,
                Fate::Undone if !self.had_fault(Severity::Rewind, item.at, TIME_MAX, &[]) => {
                    let summary = "the commit of {0} was undone without a failover or restore";
                    self.flag(Rule::Lost, &[item.item], NONE, summary);
                }
                _ => {}
            }
        }

        for &(item, recipient, replay) in &evidence.replayed {
            if let Some(item) = evidence.item(item).filter(|item| item.fate == Fate::Committed) {
                under_way += u64::from(!self.check_delivered(item, recipient, replay, &latest));
            }
        }

        self.check_stuck();
        self.tally.gap(ambiguous, "items whose commit is still ambiguous");
        self.tally.gap(undone, "items that a failover or restore may have undone");
        self.tally.gap(unaddressed, "the delivery of items that name no recipient");
        self.tally.gap(under_way, "deliveries that may still come, as the system was not at rest");
    }

    fn latest_coalesced(&self) -> Latest {
        let evidence = self.evidence;
        let observations =
            evidence.observations.iter().filter(|seen| seen.is_success() && seen.replay == NONE);
        let delivered = observations.map(|seen| (seen.item, seen.recipient, seen.start));
        // An incomplete job stands for the items that it replaced, and is judged by itself.
        let incomplete = evidence.incomplete.keys().map(|&(item, to)| (item, to, TIME_MAX));

        let mut latest = Latest::new();
        for (item, recipient, at) in delivered.chain(incomplete) {
            if evidence.is(recipient, |it| it.coalesces)
                && let Some(item) = evidence.item(item)
            {
                let known = latest.entry((recipient, item.key)).or_default();
                *known = (known.0.max(item.position), known.1.max(at));
            }
        }
        latest
    }

    /// Checks that a committed item left some trace. Returns false if it was reported as lost.
    fn check_stored(&mut self, item: &Produced) -> bool {
        let evidence = self.evidence;
        let audience = &evidence.audiences[&item.audience];
        // A unique job that was merged into another has no row, and no recipient that must get it.
        let is_optional = audience.to.is_empty() && !audience.maybe_to.is_empty();
        let covers = |(since, until)| since <= item.at && item.ended + self.skew <= until;
        if is_optional || !evidence.stored_period.is_some_and(covers) {
            return true;
        }

        self.case(Rule::Lost);
        let is_known = evidence.is_stored(item.item)
            || !evidence.observations_of(item.item).is_empty()
            || self.had_action(Action::Remove, item.item, NONE, item.at, TIME_MAX);
        if !is_known {
            let summary = "{0} was committed, but the database has no event or job of that name";
            self.flag(Rule::Lost, &[item.item], NONE, summary);
        }
        is_known
    }

    /// Checks one expected delivery. Returns false if it is too early to tell.
    fn check_delivered(
        &mut self,
        item: &Produced,
        to: Name,
        replay: Name,
        latest: &Latest,
    ) -> bool {
        let evidence = self.evidence;
        let all = evidence.observations_of(item.item);
        let observations =
            || all.iter().filter(|seen| (seen.recipient, seen.replay) == (to, replay));
        let needs_effect = replay == NONE && evidence.is(to, |it| it.exactly_once);
        let is_replaced = replay == NONE
            && evidence.state(item.item, to).is_none()
            && latest.get(&(to, item.key)).is_some_and(|&(position, at)| {
                position >= item.position && at + self.skew >= item.at
            });
        let is_done = is_replaced
            || observations()
                .any(|seen| seen.kind == Kind::Applied || (seen.is_success() && !needs_effect));

        if !is_done && !self.came_to_rest(item) {
            return false;
        }

        self.case(Rule::Lost);
        if is_done || self.had_action(Action::Remove, item.item, to, item.at, TIME_MAX) {
            return true;
        }

        let has_failed = observations().any(|seen| seen.kind == Kind::Failed);
        let summary = match evidence.state(item.item, to) {
            Some("cancelled" | "skipped")
                if !self.had_action(Action::Cancel, item.item, to, item.at, TIME_MAX) =>
            {
                "{0} was cancelled for {to}, although no operator asked for that"
            }
            Some("discarded" | "poisoned")
                if !has_failed && !self.had_fault(Severity::Interrupt, item.at, TIME_MAX, &[]) =>
            {
                "{0} was given up for {to}, with no failure or fault to cause it"
            }
            Some(_) => return true,
            None if has_failed && evidence.stored_period.is_none() => {
                "{to} failed to handle {0}, and nothing shows that it was retried or discarded"
            }
            None if replay != NONE => "a replay to {to} left out {0}",
            None if needs_effect => "{0} was committed, but {to} never applied it",
            None if observations().next().is_some() => {
                "{0} was committed, but {to} never finished it"
            }
            None => "{0} was committed, but never reached {to}",
        };
        self.flag(Rule::Lost, &[item.item], to, summary);
        true
    }

    fn came_to_rest(&self, item: &Produced) -> bool {
        self.evidence.at_rest.is_some_and(|at| item.at <= at)
    }

    fn check_stuck(&mut self) {
        let evidence = self.evidence;
        for item in &evidence.produced {
            if !self.came_to_rest(item) {
                continue;
            }
            if evidence.stored_period.is_some() {
                self.case(Rule::Stuck);
            }
            let states = evidence.incomplete.range((item.item, NONE)..=(item.item, Name::MAX));
            for (&(_, recipient), &state) in states {
                if let state @ ("owed" | "pending" | "running") = evidence.names.text(state) {
                    let whose = if recipient == NONE { "" } else { " for {to}" };
                    let summary = format!("{{0}} is still {state}{whose} at the end");
                    self.flag(Rule::Stuck, &[item.item], recipient, &summary);
                }
            }
        }
    }
}
