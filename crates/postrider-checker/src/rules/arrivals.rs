//! The rules about what arrived: phantoms, duplicates, repeats and stale results.

use super::{Judge, Severity};
use crate::evidence::{Fate, Kind, NONE, Run};
use crate::{Action, Rule};

impl Judge<'_> {
    pub(super) fn check_arrivals(&mut self) {
        let evidence = self.evidence;
        let mut deliveries = 0;
        for runs in evidence.runs.chunk_by(|a, b| a.delivery() == b.delivery()) {
            deliveries += 1;
            if !evidence.produced.is_empty() {
                self.check_origin(&runs[0]);
            }
            self.check_duplicates(runs);
            self.check_repeats(runs);
            self.check_results(runs);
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

    fn check_origin(&mut self, run: &Run) {
        self.case(Rule::Phantom);
        let summary = match self.evidence.item(run.item) {
            None if self.evidence.is(run.recipient, |it| it.other_producers) => return,
            None => "{to} received {0}, which no producer reported",
            Some(item) if item.fate == Fate::RolledBack => {
                "{to} received {0}, which was rolled back"
            }
            Some(item) => {
                let audience = &self.evidence.audiences[&item.audience];
                let mut all = audience.to.iter().chain(&audience.maybe_to).peekable();
                if run.replay != NONE || all.peek().is_none() || all.any(|&to| to == run.recipient)
                {
                    return;
                }
                "{to} received {0}, which was meant for other recipients"
            }
        };
        self.flag(Rule::Phantom, &[run.item], run.recipient, summary);
    }

    fn check_duplicates(&mut self, runs: &[Run]) {
        let (item, recipient, _) = runs[0].delivery();
        let applied = runs.iter().filter(|run| run.kind == Kind::Applied).count();
        let with_job = || runs.iter().filter(|run| run.job != 0);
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

    /// Whether the database may have forgotten what happened to an item before this run.
    fn was_rewound(&self, run: &Run) -> bool {
        self.had_fault(Severity::Rewind, self.evidence.produced_at(run.item), run.start, &[])
    }

    fn check_repeats(&mut self, runs: &[Run]) {
        let (item, recipient, replay) = runs[0].delivery();
        if replay != NONE {
            self.case(Rule::Repeat);
            if self.evidence.replayed.binary_search(&runs[0].delivery()).is_err()
                && !self.had_action(Action::Replay, item, recipient, 0, runs[0].start)
            {
                let summary = "{to} received {0} in a replay that nobody asked for";
                self.flag(Rule::Repeat, &[item], recipient, summary);
            }
        }

        let arrivals = || runs.iter().filter(|run| run.is_arrival());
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
    fn check_results(&mut self, runs: &[Run]) {
        for accepted in runs.iter().filter(|run| run.kind == Kind::Accepted && run.attempt > 0) {
            self.case(Rule::Stale);
            let later = runs.iter().find(|run| {
                run.job == accepted.job && run.attempt > accepted.attempt && !self.was_rewound(run)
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
