//! Checks the invariants of the tables. They hold in every snapshot, so the system may be busy.

use std::time::Duration;

use crate::database::{number, text};
use crate::history::micros;
use crate::layout::Layout;
use crate::report::FINDINGS_MAX;
use crate::{Database, Error, Finding, Moment, Report, Rule, Source};

const BOUNDS: &str = include_str!("../sql/bounds.sql");
const SUMMARY: &str = include_str!("../sql/summary.sql");
const TIMELINE: &str = include_str!("../sql/timeline.sql");
const TIMERS: &str = include_str!("../sql/timers.sql");

/// The settings under which a timer turns a primary key into text.
const KEY_FORMATS: &str = include_str!("../sql/key_formats.sql");

macro_rules! checks {
    ($($rule:ident $file:literal $subject:literal,)*) => {
        [$((Rule::$rule, $subject, include_str!(concat!("../sql/tables/", $file, ".sql")))),*]
    };
}

/// Each query returns one row per case: an event, a job, and the problem or null.
const CHECKS: [(Rule, &str, &str); 13] = checks![
    Lost "event_is_tracked" "that each event is owed or fanned out",
    Lost "fanout_is_complete" "that each fan-out reached all subscriptions",
    Lost "job_exists" "that the jobs of each fan-out exist",
    Lost "event_is_kept" "that unfinished work still has its event",
    Duplicate "fanout_is_single" "that no event is still owed after its fan-out",
    Duplicate "job_is_single" "that no job exists twice",
    Order "head_runs_first" "the order of running jobs",
    Stale "result_is_current" "the results of rescued jobs",
    Limit "lane_is_within_limit" "the limits of lanes",
    Stuck "event_moves" "the age of owed events",
    Stuck "job_is_held" "the leases of running jobs",
    Stuck "lane_has_turn" "that each lane with jobs will be served",
    Stuck "subscription_moves" "that due jobs are being run",
];

/// The further checks of a schema with batches.
const BATCH_CHECKS: [(Rule, &str, &str); 2] = checks![
    Lost "batch_is_well_formed" "that each batch is well-formed",
    Order "batch_keeps_order" "the order of keys in batched subscriptions",
];

/// The further checks of a schema with pipelining.
const PIPELINING_CHECKS: [(Rule, &str, &str); 2] = checks![
    Order "batch_has_its_keys" "the keys of ordered batches",
    Stuck "floor_hides_no_job" "that claims see each job of a shared lane",
];

/// The further checks of a schema with streams.
const STREAM_CHECKS: [(Rule, &str, &str); 1] = checks![
    Order "stream_has_one_owner" "that only its owner runs the jobs of a stream",
];

/// The further checks of a schema with steps and groups.
const STEP_CHECKS: [(Rule, &str, &str); 8] = checks![
    Lost "wait_is_woken" "that no wake-up was lost",
    Lost "parent_is_woken" "that parents go on after their children",
    Lost "group_has_event" "the events and counts of finished groups",
    Phantom "wait_has_its_event" "the events that ended waits",
    Duplicate "wait_event_is_single" "that an event counts once for each waiting job",
    Duplicate "group_event_is_single" "that no group has two events",
    Stuck "wake_up_moves" "the age of pending wake-ups",
    Stuck "group_finishes" "that closed groups finish",
];

/// The further checks of a schema with schedules, deadlines and logs.
const SCHEDULE_CHECKS: [(Rule, &str, &str); 3] = checks![
    Duplicate "tick_is_single" "that no tick of a schedule has two jobs",
    Lost "log_is_whole" "that no log lacks an entry",
    Stuck "clock_is_followed" "that schedules tick and jobs expire",
];

/// The further checks of a schema with timers, besides those of each timer's table.
const TIMER_CHECKS: [(Rule, &str, &str); 1] = checks![
    Duplicate "timer_job_is_single" "that no row has two jobs of its timer",
];

/// The further checks of a schema with moves of tenants.
const MOVE_CHECKS: [(Rule, &str, &str); 2] = checks![
    Order "move_keeps_event_order" "the order of events at the end of a tenant's move",
    Order "move_keeps_job_order" "the order of waiting jobs after a tenant's move",
];

/// How much [`Database::inspect`] reads, and how long work may wait.
#[derive(Clone, Debug)]
pub struct Scope {
    /// The number of latest events and finished jobs to check. Defaults to 100,000. Unfinished work
    /// is always checked in full.
    pub latest: u64,
    /// How long due work may see no progress. Defaults to five minutes.
    pub stuck_after: Duration,
}

impl Default for Scope {
    fn default() -> Self {
        Self { latest: 100_000, stuck_after: Duration::from_secs(300) }
    }
}

impl Scope {
    /// Returns the scope for the end of a test: all rows, and no longer than a rescue takes.
    pub fn at_rest() -> Self {
        Self { latest: u64::MAX, stuck_after: Duration::from_secs(30) }
    }
}

impl Database<'_> {
    /// Checks the tables. A check that the server refuses or that takes over a minute is listed in
    /// [`Report::not_checked`].
    pub async fn inspect(&self, scope: &Scope) -> Result<Report, Error> {
        let mut report = Report::default();
        let rows = self.read(BOUNDS, &[("latest", &scope.latest.to_string())]).await?;
        let bounds = rows.first().ok_or_else(|| Error::Answer("no row".to_owned()))?;

        if text(bounds, 2) == "t" {
            let gap = format!("events and finished jobs before the latest {}", scope.latest);
            report.not_checked.push(gap);
        }

        let deadline =
            format!("(now() - interval '{} seconds')", micros(scope.stuck_after) as f64 / 1e6);
        let values = [
            ("after_event", text(bounds, 0)),
            ("after_job", text(bounds, 1)),
            ("deadline", &deadline),
            ("shown", &FINDINGS_MAX.to_string()),
        ];

        let layout = Layout::of(self).await?;
        let further = BATCH_CHECKS.into_iter().filter(|_| layout.has_batches);
        let further =
            further.chain(PIPELINING_CHECKS.into_iter().filter(|_| layout.has_pipelining));
        let further = further.chain(STREAM_CHECKS.into_iter().filter(|_| layout.has_streams));
        let further = further.chain(STEP_CHECKS.into_iter().filter(|_| layout.has_steps));
        let further = further.chain(SCHEDULE_CHECKS.into_iter().filter(|_| layout.has_schedules));
        let further = further.chain(MOVE_CHECKS.into_iter().filter(|_| layout.has_moves));
        let further = further.chain(TIMER_CHECKS.into_iter().filter(|_| layout.has_timers));

        for (rule, subject, cases) in CHECKS.into_iter().chain(further) {
            let query = SUMMARY.replace("{cases}", &layout.fill(cases));
            let outcome = self.check_table(layout, rule, &query, &values, &mut report).await;
            note_refusal(outcome, subject, &mut report)?;
        }

        if layout.has_timers {
            let outcome = self.check_timers(layout, &mut report).await;
            note_refusal(outcome, "the rows of timers", &mut report)?;
        }
        Ok(report)
    }

    /// Checks that the time of each row has had a job. The tables are the application's, so one
    /// that cannot be read is listed, but does not fail the check.
    async fn check_timers(&self, layout: Layout, report: &mut Report) -> Result<(), Error> {
        let query = [KEY_FORMATS, SUMMARY].concat();
        let shown = FINDINGS_MAX.to_string();

        for timer in self.read(&[KEY_FORMATS, TIMERS].concat(), &[]).await? {
            let values = [("cases", text(&timer, 2)), ("shown", &shown)];
            let obstacle = match text(&timer, 1) {
                "" => match self.check_table(layout, Rule::Lost, &query, &values, report).await {
                    Ok(()) => continue,
                    Err(error) if is_refusal(&error) => error.to_string(),
                    Err(error) => return Err(error),
                },
                obstacle => obstacle.to_owned(),
            };

            let kind = text(&timer, 0);
            report.not_checked.push(format!("the rows of the timer of {kind}: {obstacle}"));
        }
        Ok(())
    }

    async fn check_table(
        &self,
        layout: Layout,
        rule: Rule,
        query: &str,
        values: &[(&str, &str)],
        report: &mut Report,
    ) -> Result<(), Error> {
        let rows = self.read(query, values).await?;
        if let Some(row) = rows.first() {
            let total = report.total(rule, Source::Tables);
            total.cases += number(row, 0)?.unsigned_abs();
            total.violations += number(row, 1)?.unsigned_abs();
        }

        for row in rows.iter().filter(|row| !text(row, 4).is_empty()) {
            // The finding stands even if its timeline cannot be read.
            let timeline =
                self.timeline(layout, text(row, 2), text(row, 3)).await.unwrap_or_default();
            report.findings.push(Finding { rule, summary: text(row, 4).to_owned(), timeline });
        }
        Ok(())
    }

    async fn timeline(&self, layout: Layout, event: &str, job: &str) -> Result<Vec<Moment>, Error> {
        let rows = self.read(&layout.fill(TIMELINE), &[("event", event), ("job", job)]).await?;

        let moment = |row| {
            Ok(Moment {
                at: number(row, 0)?,
                by: text(row, 1).to_owned(),
                text: text(row, 2).to_owned(),
            })
        };
        rows.iter().map(moment).collect()
    }
}

/// Returns whether the server has refused or ended a query, and is still there for the next.
fn is_refusal(error: &Error) -> bool {
    matches!(error, Error::Database(error) if error.as_db_error().is_some())
}

/// Counts a check that the server has refused as failed, and passes on any other error.
fn note_refusal(
    outcome: Result<(), Error>,
    subject: &str,
    report: &mut Report,
) -> Result<(), Error> {
    match outcome {
        Err(error) if is_refusal(&error) => {
            report.not_checked.push(format!("{subject}: {error}"));
            report.failed_checks += 1;
            Ok(())
        }
        other => other,
    }
}
