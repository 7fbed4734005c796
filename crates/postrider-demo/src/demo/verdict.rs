//! The verdict compares the shop's rows with those of Postrider and the subscribers.
//!
//! It comes from a single query and uses no in-memory counters, so it can be recomputed after a run
//! with `--keep`.

use serde::Serialize;
use tokio_postgres::Client;

use super::failure::Failure;
use super::numbers::thousands;

/// The result of the verdict query. The fields are the JSON output.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub(super) struct Verdict {
    /// Events of committed transactions.
    recorded: i64,
    /// Events of transactions that were rolled back.
    rolled_back: i64,
    fanned_out: i64,
    jobs: i64,
    handled: i64,
    kills: i64,
    running_at_kill: i64,
    /// Jobs that were running at a kill and were completed by another process.
    rescued: i64,
    lost: i64,
    duplicate_fanouts: i64,
    phantom: i64,
    ledger_mismatch: i64,
    /// Processes with a missing or repeated step, or whose wait had the wrong result.
    process_mismatch: i64,
    /// Processes that took their last step.
    processes: i64,
    /// Processes whose wait ended with the payment.
    processes_paid: i64,
    /// Webhooks that are missing, went to the wrong partner, or have an invalid signature.
    webhook_mismatch: i64,
    /// Webhooks that partners accepted.
    webhooks: i64,
    /// Webhooks that a partner rejected; each was retried.
    webhooks_refused: i64,
    /// Attempts that failed and were retried.
    retries: i64,
    /// Transactions that stayed open and committed after later ones.
    late_commits: i64,
    /// Distinct events that the `--sink` broker received.
    at_broker: i64,
    /// Duplicate messages that the broker received.
    again_at_broker: i64,
    seconds: f64,
}

impl Verdict {
    /// Runs the verdict query.
    pub(super) async fn take(client: &Client) -> Result<Self, Failure> {
        let row = client.query_one(include_str!("sql/verdict.sql"), &[]).await?;
        let seconds: f64 = row.try_get("seconds")?;
        Ok(Self {
            recorded: row.try_get("recorded")?,
            rolled_back: row.try_get("rolled_back")?,
            fanned_out: row.try_get("fanned_out")?,
            jobs: row.try_get("jobs")?,
            handled: row.try_get("handled")?,
            kills: row.try_get("kills")?,
            running_at_kill: row.try_get("running_at_kill")?,
            rescued: row.try_get("rescued")?,
            lost: row.try_get("lost")?,
            duplicate_fanouts: row.try_get("duplicate_fanouts")?,
            phantom: row.try_get("phantom")?,
            ledger_mismatch: row.try_get("ledger_mismatch")?,
            process_mismatch: row.try_get("process_mismatch")?,
            processes: row.try_get("processes")?,
            processes_paid: row.try_get("processes_paid")?,
            webhook_mismatch: row.try_get("webhook_mismatch")?,
            webhooks: row.try_get("webhooks")?,
            webhooks_refused: row.try_get("webhooks_refused")?,
            retries: row.try_get("retries")?,
            late_commits: row.try_get("late_commits")?,
            at_broker: row.try_get("at_broker")?,
            again_at_broker: row.try_get("again_at_broker")?,
            seconds: (seconds * 100.0).round() / 100.0,
        })
    }

    /// Describes each failed check. The list is empty if the run passed.
    pub(super) fn violations(&self, chaos: bool) -> Vec<String> {
        let mut violations = Vec::new();
        let mut check = |is_bad: bool, text: String| {
            if is_bad {
                violations.push(text);
            }
        };

        check(self.lost != 0, format!("{} committed events did not arrive", self.lost));
        let twice = self.duplicate_fanouts;
        check(twice != 0, format!("{twice} fan-outs happened more than once"));
        check(self.phantom != 0, format!("{} rolled-back events left traces", self.phantom));
        let mismatch = self.ledger_mismatch;
        check(mismatch != 0, format!("the ledger is wrong for {mismatch} orders"));
        let processes = self.process_mismatch;
        check(processes != 0, format!("{processes} processes took the wrong steps"));
        let webhooks = self.webhook_mismatch;
        check(webhooks != 0, format!("{webhooks} webhooks are missing, misrouted or badly signed"));
        let fanned = self.fanned_out;
        let recorded = self.recorded;
        check(fanned != recorded, format!("{fanned} of {recorded} events were fanned out"));

        if chaos {
            check(
                self.running_at_kill == 0,
                "no worker was killed while it had jobs running: use more events".into(),
            );
            check(
                self.running_at_kill > 0 && self.rescued == 0,
                "no job of a killed worker was completed by another".into(),
            );
        }
        violations
    }

    /// Formats the verdict as text.
    pub(super) fn text(&self, chaos: bool) -> String {
        let heading = format!(
            "\nVerdict after {:.1} s, based on table rows, not on Postrider's counters\n\n",
            self.seconds
        );
        format!("{heading}{}\n{}{}", self.facts_text(), self.checks_text(), self.conclusion(chaos))
    }

    /// Formats what happened in the run, one count on each line.
    fn facts_text(&self) -> String {
        let n = thousands;
        let facts = [
            (n(self.recorded), "events committed by the shop"),
            (n(self.rolled_back), "events rolled back by the shop"),
            (n(self.late_commits), "transactions committed late, after newer ones"),
            (n(self.fanned_out), "events fanned out"),
            (n(self.handled), "jobs handled"),
            (n(self.retries), "failed attempts, all retried"),
            (n(self.processes), "processes with steps finished"),
            (
                n(self.processes_paid),
                "of these got the payment they waited for; the rest timed out",
            ),
            (n(self.webhooks), "signed webhooks accepted by the three partners"),
            (n(self.webhooks_refused), "webhooks rejected at first, then retried"),
            (n(self.kills), "worker processes killed"),
            (n(self.running_at_kill), "jobs interrupted by those kills"),
            (n(self.rescued), "of these were completed by another process"),
        ];
        let at_broker = [
            (n(self.at_broker), "events received by the broker"),
            (n(self.again_at_broker), "duplicates received by the broker, with the same id"),
        ];
        let at_broker = at_broker.into_iter().filter(|_| self.at_broker > 0);

        let mut text = String::new();
        for (number, what) in facts.into_iter().chain(at_broker) {
            text.push_str(&format!("  {number:>9}  {what}\n"));
        }
        text
    }

    /// Formats the counts that must be zero, one on each line.
    fn checks_text(&self) -> String {
        let checks = [
            (self.lost, "lost: committed, but a subscriber never handled it"),
            (self.phantom, "phantom: rolled back, but found anyway"),
            (self.duplicate_fanouts, "fanned out twice"),
            (self.ledger_mismatch, "ledger entries missing, duplicated or with the wrong amount"),
            (
                self.process_mismatch,
                "processes that skipped or repeated a step, or missed a payment",
            ),
            (self.webhook_mismatch, "webhooks missing, sent to the wrong partner or badly signed"),
        ];

        let mut text = String::new();
        for (number, what) in checks {
            let mark = if number == 0 { "ok " } else { "BAD" };
            text.push_str(&format!("  {mark} {:>5}  {what}\n", thousands(number)));
        }
        text
    }

    fn conclusion(&self, chaos: bool) -> String {
        match &self.violations(chaos)[..] {
            [] if self.again_at_broker > 0 => String::from(
                "\nNothing was lost and nothing was invented. The broker received duplicates, \
                 which at-least-once\ndelivery allows: consumers recognize them by the event id.\n",
            ),
            [] => String::from("\nNothing was lost, nothing was invented, nothing came twice.\n"),
            some => format!("\nChecks failed: {}.\n", some.join("; ")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn good() -> Verdict {
        Verdict {
            recorded: 10,
            rolled_back: 2,
            fanned_out: 10,
            jobs: 25,
            handled: 25,
            kills: 1,
            running_at_kill: 3,
            rescued: 3,
            lost: 0,
            duplicate_fanouts: 0,
            phantom: 0,
            ledger_mismatch: 0,
            process_mismatch: 0,
            processes: 2,
            processes_paid: 1,
            webhook_mismatch: 0,
            webhooks: 6,
            webhooks_refused: 1,
            retries: 1,
            late_commits: 1,
            at_broker: 0,
            again_at_broker: 0,
            seconds: 1.5,
        }
    }

    #[test]
    fn each_violated_guarantee_is_reported() {
        assert_eq!(good().violations(true), Vec::<String>::new());
        for bad in [
            Verdict { lost: 1, ..good() },
            Verdict { duplicate_fanouts: 1, ..good() },
            Verdict { phantom: 1, ..good() },
            Verdict { ledger_mismatch: 1, ..good() },
            Verdict { process_mismatch: 1, ..good() },
            Verdict { webhook_mismatch: 1, ..good() },
            Verdict { fanned_out: 9, ..good() },
        ] {
            assert_eq!(bad.violations(false).len(), 1, "{bad:?}");
            assert!(bad.text(false).contains("Checks failed"));
        }
    }

    #[test]
    fn duplicates_at_the_broker_pass_but_are_not_denied() {
        assert!(Verdict { at_broker: 10, ..good() }.text(false).contains("nothing came twice"));
        let text = Verdict { at_broker: 10, again_at_broker: 2, ..good() }.text(false);
        assert!(text.contains("The broker received duplicates"), "{text}");
        assert!(!text.contains("nothing came twice") && !text.contains("Checks failed"), "{text}");
    }

    #[test]
    fn chaos_requires_an_interrupted_and_rescued_job() {
        for bad in [
            Verdict { kills: 0, running_at_kill: 0, rescued: 0, ..good() },
            Verdict { rescued: 0, ..good() },
        ] {
            assert_eq!(bad.violations(true).len(), 1);
            assert_eq!(bad.violations(false), Vec::<String>::new());
        }
    }
}
