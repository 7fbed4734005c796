//! The rules about what arrived: phantoms, duplicates, repeats and stale results.

use super::{Judge, Severity};
use crate::evidence::{Fate, Kind, NONE, Observation};
use crate::{Action, Rule};

impl Judge<'_> {
    pub(super) fn check_arrivals(&mut self) {
        let evidence = self.evidence;
        let mut deliveries = 0;
        for observations in evidence.observations.chunk_by(|a, b| a.delivery() == b.delivery()) {
            deliveries += 1;
            if !evidence.produced.is_empty() {
                self.check_origin(&observations[0]);
            }
            self.check_duplicates(observations);
            self.check_repeats(observations);
            self.check_results(observations);
        }

        if evidence.produced.is_empty() {
            self.tally.gap(deliveries, "the origin of deliveries, as no producer wrote a history");
        }

        for item in evidence.produced.iter().filter(|item| item.fate >= Fate::Undone) {
            self.case(Rule::Phantom);
            if evidence.is_stored(item.item) {
                let summary = "{0} is in the database without the rest of its transaction";
                self.flag(Rule::Phantom, &[item.item], NONE, summary);
            } else if item.fate == Fate::RolledBack && evidence.is_logged(item.item) {
                let summary = "{0} was rolled back, but the WAL shows it as committed";
                self.flag(Rule::Phantom, &[item.item], NONE, summary);
            }
        }
    }

    fn check_origin(&mut self, seen: &Observation) {
        self.case(Rule::Phantom);
        let summary = match self.evidence.item(seen.item) {
            None if self.evidence.is(seen.recipient, |it| it.other_producers) => return,
            None => "{to} received {0}, which no producer reported",
            Some(item) if item.fate == Fate::RolledBack => {
                "{to} received {0}, which was rolled back"
            }
            Some(item) => {
                let audience = &self.evidence.audiences[&item.audience];
                let mut all = audience.to.iter().chain(&audience.maybe_to).peekable();
                if seen.replay != NONE
                    || all.peek().is_none()
                    || all.any(|&to| to == seen.recipient)
                {
                    return;
                }
                "{to} received {0}, which was meant for other recipients"
            }
        };
        self.flag(Rule::Phantom, &[seen.item], seen.recipient, summary);
    }

    fn check_duplicates(&mut self, observations: &[Observation]) {
        let (item, recipient, _) = observations[0].delivery();
        let applied = observations.iter().filter(|seen| seen.kind == Kind::Applied).count();
        let with_job = || observations.iter().filter(|seen| seen.job != 0);
        if applied > 0 || with_job().next().is_some() {
            self.case(Rule::Duplicate);
        }

        if applied > 1 {
            let summary = format!("{{to}} applied {{0}} {applied} times");
            self.flag(Rule::Duplicate, &[item], recipient, &summary);
        }

        let pair = with_job()
            .zip(with_job().skip(1))
            .find(|(a, b)| a.job != b.job && !self.was_rewound(b));
        if let Some((a, b)) = pair {
            let summary = format!("{{to}} received {{0}} as two jobs, {} and {}", a.job, b.job);
            self.flag(Rule::Duplicate, &[item], recipient, &summary);
        }
    }

    /// Whether the database may have forgotten what happened to an item before this observation.
    fn was_rewound(&self, seen: &Observation) -> bool {
        self.had_fault(Severity::Rewind, self.evidence.produced_at(seen.item), seen.start, &[])
    }

    fn check_repeats(&mut self, observations: &[Observation]) {
        let (item, recipient, replay) = observations[0].delivery();
        if replay != NONE {
            self.case(Rule::Repeat);
            if self.evidence.replayed.binary_search(&observations[0].delivery()).is_err()
                && !self.had_action(Action::Replay, item, recipient, 0, observations[0].start)
            {
                let summary = "{to} received {0} in a replay that nobody asked for";
                self.flag(Rule::Repeat, &[item], recipient, summary);
            }
        }

        let arrivals = || observations.iter().filter(|seen| seen.is_arrival());
        for (first, next) in arrivals().zip(arrivals().skip(1)) {
            self.case(Rule::Repeat);
            // A broker may have got the message at any time before it was read.
            let since = match first.kind {
                Kind::Received => self.evidence.produced_at(item),
                _ => first.start,
            };

            let may_be_swapped = next.start - first.start < self.skew;
            let is_explained = first.kind == Kind::Failed
                || (next.kind == Kind::Failed && may_be_swapped)
                || self.had_fault(Severity::Interrupt, since, next.start, &[first, next])
                || self.had_action(Action::Retry, item, recipient, since, next.start);

            if !is_explained {
                let summary =
                    "{to} received {0} again, with no failure, fault or retry to cause it";
                return self.flag(Rule::Repeat, &[item], recipient, summary);
            }
        }
    }

    /// Checks that the attempt which completed a job is its last, because a completed job never
    /// runs again.
    fn check_results(&mut self, observations: &[Observation]) {
        for accepted in
            observations.iter().filter(|seen| seen.kind == Kind::Accepted && seen.attempt > 0)
        {
            self.case(Rule::Stale);
            let later = observations.iter().find(|seen| {
                seen.job == accepted.job
                    && seen.attempt > accepted.attempt
                    && !self.was_rewound(seen)
            });
            if let Some(later) = later.filter(|_| !self.was_rewound(accepted)) {
                let summary = format!(
                    "attempt {} completed {{0}} for {{to}}, although attempt {} took the job over",
                    accepted.attempt, later.attempt
                );
                self.flag(Rule::Stale, &[accepted.item], accepted.recipient, &summary);
            }
        }
    }
}
