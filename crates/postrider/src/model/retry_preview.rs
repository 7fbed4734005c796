//! What a retry would repeat, and the warnings against it.
//!
//! `steps_reset.sql` and `forget_failures` decide what is forgotten; this file must agree.

use serde::Serialize;
use uuid::Uuid;

use super::count::Count;
use super::step::{JobStep, JobSteps, StepKind, StepState};

/// What a retry does with a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StepEffect {
    /// Its stored result or failure stays, and an open wait keeps its deadline.
    Kept,
    /// It completed, and its work is done again.
    Repeated,
    /// It failed, and is tried again.
    Retried,
    /// A sleep or wait begins anew.
    Restarted,
    /// Its failed children are retried, and the others are kept.
    FailedChildrenRetried,
    /// It starts a new job for every child.
    NewChildren,
    /// A wait begins anew, and the job does not get its event again.
    EventPassedOver,
}

impl StepEffect {
    /// Returns the effect in words, to follow the step's name.
    #[must_use]
    pub fn words(self) -> &'static str {
        match self {
            Self::Kept => "is kept",
            Self::Repeated => "runs again, although it completed",
            Self::Retried => "is tried again",
            Self::Restarted => "waits again, with a new deadline",
            Self::FailedChildrenRetried => "retries its failed children, and keeps the others",
            Self::NewChildren => "starts all its children again, and gives up the earlier ones",
            Self::EventPassedOver => "passes over its event, and waits for the next",
        }
    }

    fn of(step: &JobStep, forgets_failures: bool, is_forgotten: bool) -> Self {
        let has_failed = matches!(step.state, StepState::Failed | StepState::Retrying);
        let has_failed_children =
            step.children.as_ref().is_some_and(|children| children.failed.at_least > 0);
        let loses_failures = forgets_failures && !step.is_handled;
        let runs_again = is_forgotten || loses_failures || step.finished_at.is_none();

        match step.kind {
            StepKind::Work if has_failed && runs_again => Self::Retried,
            StepKind::Work if is_forgotten => Self::Repeated,
            StepKind::Children if is_forgotten => Self::NewChildren,
            StepKind::Children if (has_failed || has_failed_children) && loses_failures => {
                Self::FailedChildrenRetried
            }
            _ if is_forgotten => Self::Restarted,
            _ => Self::Kept,
        }
    }
}

/// A step, and what a retry does with it.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RetriedStep {
    /// The step's name.
    pub name: String,
    /// What happens to it, if the handler reaches it again.
    pub effect: StepEffect,
}

/// What the retry of a job would do.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RetryPreview {
    /// The job's steps, in order.
    pub steps: Vec<RetriedStep>,
    /// The id of the event that was recorded when the job was discarded.
    pub discard_event_id: Option<Uuid>,
    /// A warning, if that event, a cancel event or one of a child that would be retried has gone
    /// out, if the job's parent has moved on, or if the retry would break an order or a deadline.
    pub warning: Option<String>,
    /// The id of the event that the chosen step has waited for. It gets that again, unless its
    /// effect is `event_passed_over`.
    pub taken_event_id: Option<Uuid>,
}

impl RetryPreview {
    /// Works out a plain retry, or one `from` a step that may keep its completed children.
    pub(crate) fn new(
        job: &JobSteps,
        has_job_ended: bool,
        from: Option<&JobStep>,
        keeps_children: bool,
    ) -> Self {
        let forgets_failures = has_job_ended && from.is_none();
        // Unfinished steps sort last.
        let order = |step: &JobStep| (step.finished_at.is_none(), step.finished_at);
        let effect = |step: &JobStep| match from {
            Some(from) if keeps_children && from.name == step.name => {
                StepEffect::FailedChildrenRetried
            }
            _ => StepEffect::of(
                step,
                forgets_failures,
                from.is_some_and(|from| order(step) >= order(from)),
            ),
        };

        let retried =
            |step: &JobStep| RetriedStep { name: step.name.clone(), effect: effect(step) };
        let discarded = job.discard_event_id.map(|_| warning_about("this job"));
        Self {
            steps: job.steps.iter().map(retried).collect(),
            discard_event_id: job.discard_event_id,
            taken_event_id: None,
            warning: discarded.or(job.cancel_event_id.map(|_| warning_about_cancelled("this job"))),
        }
    }

    pub(crate) fn pass_over_event(&mut self, wait: &str) {
        for step in self.steps.iter_mut().filter(|step| step.name == wait) {
            step.effect = StepEffect::EventPassedOver;
        }
    }

    /// Returns the event that the chosen step would get again.
    #[must_use]
    pub fn repeated_event_id(&self) -> Option<Uuid> {
        let passes_over = self.steps.iter().any(|step| step.effect == StepEffect::EventPassedOver);
        self.taken_event_id.filter(|_| !passes_over)
    }

    /// Returns the steps that are not simply kept.
    pub fn changed_steps(&self) -> impl Iterator<Item = &RetriedStep> {
        self.steps.iter().filter(|step| step.effect != StepEffect::Kept)
    }
}

/// Warns that the discard event of `jobs` has been recorded.
pub(crate) fn warning_about(jobs: &str) -> String {
    format!(
        "a discard event has gone out for {jobs}, so its subscribers may have compensated for the \
         failure; a retry does not undo that"
    )
}

/// Warns that the cancel event of `jobs` has been recorded.
pub(crate) fn warning_about_cancelled(jobs: &str) -> String {
    format!(
        "a cancel event has gone out for {jobs}, so its subscribers may have undone the finished \
         steps; a retry does not run those again"
    )
}

/// Warns that `parents` of failed jobs have moved on.
pub(crate) fn warning_about_parents(parents: &str) -> String {
    format!(
        "{parents} has moved on, and may have compensated for the failure; a retry does not undo \
         that, and the parent does not get its result"
    )
}

/// Joins warnings into one.
pub(crate) fn joined(warnings: impl IntoIterator<Item = Option<String>>) -> Option<String> {
    warnings.into_iter().flatten().reduce(|one, other| one + ". Also, " + &other)
}

/// The reasons against retrying some jobs.
pub(crate) struct RetryRisks {
    /// The jobs whose discard event has been recorded.
    pub(crate) discard_events: Count,
    pub(crate) cancel_events: Count,
    /// The children whose parent has moved on.
    pub(crate) left_children: Count,
    /// The jobs whose key has gone on without them.
    pub(crate) out_of_order: Count,
    pub(crate) expired: Count,
    /// The jobs that are replaced or obsolete.
    pub(crate) superseded: Count,
    /// The failed children of the jobs that would run out of order, or are meant not to run.
    pub(crate) risky_children: Count,
    /// The selected jobs that a bulk retry does not take.
    pub(crate) left_out: Count,
    /// The jobs that have not failed, and that a bulk retry takes because it names no state.
    pub(crate) cancelled: Count,
    pub(crate) scheduled: Count,
}

impl RetryRisks {
    pub(crate) fn warning(&self) -> Option<String> {
        let counted = |count: Count| {
            let noun = if count == Count::of(1) { "job" } else { "jobs" };
            format!("{count} {noun}")
        };
        let jobs = |count: Count| (count.at_least > 0).then(|| counted(count));

        let of_parents = |jobs| warning_about_parents(&format!("the parent of {jobs}"));
        let risks = joined([
            jobs(self.discard_events).map(|jobs| warning_about(&jobs)),
            jobs(self.cancel_events).map(|jobs| warning_about_cancelled(&jobs)),
            jobs(self.left_children).map(of_parents),
            self.warning_about_ends(counted),
            jobs(self.risky_children).map(|jobs| {
                format!(
                    "a retry of the parents also runs {jobs} among their children that expired, \
                     were skipped or would be out of order"
                )
            }),
        ]);

        let unchecked = "discard events may have gone out, and parents or keys may have moved on; \
                         there are too many jobs to check";
        let risks = risks.or_else(|| (!self.discard_events.exact).then(|| unchecked.to_owned()));
        let left_out = jobs(self.left_out).map(|jobs| {
            format!(
                "the retry leaves out {jobs} with the reason expired, skipped, replaced or \
                 obsolete; to run one anyway, retry it by its id"
            )
        });

        let revived =
            jobs(self.cancelled).map(|jobs| format!("revives {jobs} that somebody cancelled"));
        let early = jobs(self.scheduled).map(|jobs| format!("runs {jobs} ahead of schedule"));
        let unfailed = revived.into_iter().chain(early).reduce(|one, other| one + " and " + &other);
        let unfailed = unfailed.map(|does| {
            format!(
                "the retry {does}; to take only failed jobs, select the \
                 states discarded and retryable"
            )
        });
        joined([risks, unfailed, left_out])
    }

    /// Warns of a retry that breaks an order or a deadline, or does outdated work. `name` says how
    /// to call a number of jobs.
    pub(crate) fn warning_about_ends(&self, name: impl Fn(Count) -> String) -> Option<String> {
        let jobs = |count: Count| (count.at_least > 0).then(|| name(count));
        joined([
            jobs(self.out_of_order).map(|jobs| {
                format!("a retry may run {jobs} out of order, because later jobs have not waited")
            }),
            jobs(self.expired)
                .map(|jobs| format!("the deadline of {jobs} has passed, and a retry ignores that")),
            jobs(self.superseded).map(|jobs| {
                format!("the work of {jobs} is replaced or obsolete, and a retry does it anyway")
            }),
        ])
    }
}
