//! The outcomes that engines and pull clients report for attempts.

/// How an attempt ended. Settles, traces and counters all derive their names from this type.
///
/// The attempt log has two more outcomes, which only the database assigns: `cancelled` to a job
/// that was asked to stop, and `lost` to a job whose session expired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AttemptOutcome {
    /// The job is done.
    Completed,
    /// The attempt failed and counts towards the job's limit.
    Retry,
    /// The job failed permanently.
    Discarded,
    /// The handler asked to run again later.
    Snoozed,
    /// The destination was unreachable. Logged as a snooze with an error.
    Unreached,
    /// The attempt was interrupted, for example by a shutdown.
    Released,
    /// The job was claimed but never started. Not logged.
    Unstarted,
}

postrider_core::names!(pub(crate) AttemptOutcome {
    Completed = "completed",
    Retry = "retry",
    Discarded = "discarded",
    Snoozed = "snoozed",
    Unreached = "unreached",
    Released = "released",
    Unstarted = "unstarted",
});

impl AttemptOutcome {
    /// Returns the name in traces, which like metrics call an interrupted attempt `stopped`.
    pub(crate) fn trace_name(self) -> &'static str {
        match self {
            Self::Released => "stopped",
            outcome => outcome.as_str(),
        }
    }
}
