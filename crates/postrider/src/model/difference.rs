//! How a run differs from what the earlier runs of its job have stored.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

/// How many steps a sentence names.
const NAMED_MAX: usize = 3;

/// The way in which a run differs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DifferenceKind {
    /// It goes on without asking for finished steps, or for open waits.
    SkippedSteps,
    /// It asks for other children than those that the step has started.
    OtherChildren,
    /// It goes on after steps whose transaction was not committed.
    UncommittedSteps,
    /// Its code has a lower workflow version than that of an earlier run.
    LowerVersion,
}

/// What has become of a difference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DifferenceState {
    /// The job does not go on until the code changes, or an operator allows it.
    Held,
    /// An operator has let the job go on.
    Allowed,
    /// The job went on, because its worker is not strict, or continues after a rollback.
    Warned,
}

/// A difference between a run and its job's record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Difference {
    /// The way in which the run differs.
    pub kind: DifferenceKind,
    /// What has become of it.
    pub state: DifferenceState,
    /// The steps that are skipped, have other children, or were not committed.
    pub steps: Vec<String>,
    /// The step with which the run goes on, unless it completes the job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instead: Option<String>,
    /// The workflow version of the run's code.
    pub version: i32,
    /// The highest workflow version that has run the job, if the run's is lower.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needed_version: Option<i32>,
    /// When it was first found.
    #[serde(with = "time::serde::rfc3339")]
    pub found_at: OffsetDateTime,
    /// The difference in words.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub sentence: String,
}

impl Difference {
    pub(crate) fn new(kind: DifferenceKind, steps: Vec<String>, version: i32) -> Self {
        Self {
            kind,
            state: DifferenceState::Held,
            steps,
            instead: None,
            version,
            needed_version: None,
            found_at: OffsetDateTime::now_utc(),
            sentence: String::new(),
        }
    }

    pub(crate) fn with_sentence(self) -> Self {
        Self { sentence: self.describe(), ..self }
    }

    /// Says what the code would do, or after a warning what it did.
    pub(crate) fn describe(&self) -> String {
        let version = self.version;
        match self.state {
            DifferenceState::Held => format!("version {version} would {}", self.action(false)),
            DifferenceState::Allowed => format!("version {version} may {}", self.action(false)),
            DifferenceState::Warned => format!("version {version} {}", self.action(true)),
        }
    }

    /// Returns the words that follow "would", or those in the past tense.
    pub(crate) fn action(&self, is_past: bool) -> String {
        let verb = |present, past| if is_past { past } else { present };
        let steps = names(&self.steps);
        let next = match &self.instead {
            Some(step) => format!("{} `{step}`", verb("run", "ran")),
            None => verb("complete", "completed").to_owned(),
        };

        match self.kind {
            DifferenceKind::SkippedSteps => {
                format!("{} {steps} and {next}", verb("skip", "skipped"))
            }
            DifferenceKind::OtherChildren => {
                format!("{} {steps} for other children than it has started", verb("ask", "asked"))
            }
            DifferenceKind::UncommittedSteps => format!("{next} without a commit of {steps}"),
            DifferenceKind::LowerVersion => format!(
                "{} on after version {}",
                verb("go", "went"),
                self.needed_version.unwrap_or_default()
            ),
        }
    }
}

/// Lists some steps in words.
pub(crate) fn names(steps: &[String]) -> String {
    let named = Vec::from_iter(steps.iter().take(NAMED_MAX).map(|name| format!("`{name}`")));
    match steps.len() - named.len() {
        0 => named.join(", "),
        others => format!("{} and {others} more", named.join(", ")),
    }
}

/// The workflow versions of the code that has run a job with steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Versions {
    pub(crate) first: i32,
    pub(crate) highest: i32,
}

/// What the stored steps alone do not tell about the way of a right run.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Outline {
    /// Steps without a result that later steps may depend on: they have failed, were rolled back,
    /// or enclose those.
    pub(crate) repeatable: BTreeSet<String>,
    /// Steps that no run has to ask for, such as those of a race's losers.
    pub(crate) excused: BTreeSet<String>,
    /// The step around each inner step.
    pub(crate) inside: BTreeMap<String, String>,
    /// The longest that a branch may have spent outside steps.
    pub(crate) lag_ms: u64,
}

/// What a run has changed in its job's record, besides the outline.
#[derive(Default)]
pub(crate) struct RecordChanges {
    /// Pairs of a former and a new name, in order.
    pub(crate) renamed: Vec<(String, String)>,
    /// The open waits that the code no longer has.
    pub(crate) dropped: Vec<String>,
    pub(crate) warnings: Vec<Difference>,
}

/// The unfinished jobs with steps, and the workers, of one workflow version of a kind or
/// subscription.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct VersionInUse {
    /// The name of the kind or subscription.
    pub name: String,
    /// The workflow version.
    pub version: i32,
    /// The jobs that this version began.
    pub begun: i64,
    /// The jobs that no lower version may take.
    pub needing: i64,
    /// Those of the begun jobs that are held.
    pub held: i64,
    /// The running processes that have this version.
    pub workers: i64,
}
