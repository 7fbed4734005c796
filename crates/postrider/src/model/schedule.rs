//! Which of the applications' schedules an operator lists.

/// Selects schedules, newest first.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ScheduleFilter {
    /// Only those of this tenant.
    pub tenant: Option<String>,
    /// Only those of this job kind.
    pub kind: Option<String>,
    /// Only those of this key.
    pub key: Option<String>,
    /// Only those whose ticks get no job.
    pub only_problems: bool,
    /// The `next` of the previous page.
    pub before: Option<i64>,
    /// The most schedules on a page.
    pub limit: i64,
}

impl Default for ScheduleFilter {
    fn default() -> Self {
        Self { tenant: None, kind: None, key: None, only_problems: false, before: None, limit: 50 }
    }
}
