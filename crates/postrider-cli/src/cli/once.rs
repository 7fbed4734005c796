//! The options and the report of a single run, for `serve` and `pipe`.

use std::time::Duration;

use postrider::RunReport;
use postrider::fields::parse_duration;
use time::OffsetDateTime;

use super::output::{self, counted};

/// Options of the commands that can run what is due, and then exit.
#[derive(Debug, clap::Args)]
pub(super) struct OnceArgs {
    /// Run what is due, say when the next work is due, and exit. Opens no port. Maintenance needs
    /// a run at least once a day.
    #[arg(long)]
    once: bool,
    /// With --once, start no job after this time. Running jobs then end as in a graceful stop.
    #[arg(long, requires = "once", value_name = "SPAN")]
    #[arg(default_value = "5m", value_parser = parse_duration)]
    deadline: Duration,
}

impl OnceArgs {
    /// Returns the deadline, if this is a single run.
    pub(super) fn deadline(&self) -> Option<Duration> {
        self.once.then_some(self.deadline)
    }
}

/// Describes what a single run has done, and what is left.
pub(super) fn describe(report: &RunReport) -> String {
    let end = if report.is_finished { "finished" } else { "stopped early" };
    let events = counted(report.fanned_out, "event");
    let jobs = counted(report.completed, "job");
    let failures = counted(report.failed, "attempt");
    let done = format!("{end}: {events} fanned out, {jobs} completed, {failures} failed");

    let untaken = "work is due that this run cannot take; the warning names it";
    let untaken = report.has_untaken_work.then(|| untaken.to_owned());
    let next = match report.next_due_at {
        None if report.has_untaken_work => None,
        None => Some("no work is scheduled".to_owned()),
        Some(at) if at <= OffsetDateTime::now_utc() => Some("more work is due now".to_owned()),
        Some(at) => Some(format!("the next work is due at {}", output::time(at))),
    };
    Vec::from_iter([Some(done), untaken, next].into_iter().flatten()).join("\n")
}
