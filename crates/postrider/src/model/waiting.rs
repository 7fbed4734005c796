//! What a pending job is waiting for, and until when.
//!
//! Several things can delay a job at once. A hold that only an operator can lift is reported first,
//! then the delay that ends last, then what keeps a due job from starting. The sentences quote no
//! errors, keys or payloads, so they need no redaction.

use std::fmt;

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::difference::Difference;
use super::duration::duration;

/// Why a pending job has not started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum WaitReason {
    /// Its subscription was deleted, so the job will be cancelled.
    Deleted,
    /// Its subscription or kind is paused.
    Paused,
    /// Its queue is paused.
    QueuePaused,
    /// Its key is paused, or held by a job that failed permanently.
    HeldKey,
    /// Its endpoint is failing, so deliveries are held until the next probe.
    FailingEndpoint,
    /// Its broker or receiver could not be reached.
    Unreachable,
    /// It failed, and its backoff has not elapsed.
    Backoff,
    /// It is scheduled for later.
    Scheduled,
    /// No running process handles it.
    NoHandler,
    /// An earlier job with the same key must finish first.
    Order,
    /// Its lane is at its rate limit.
    RateLimit,
    /// Its lane is at its concurrency limit.
    LaneLimit,
    /// Its queue is at its concurrency limit.
    QueueLimit,
    /// It is due, and a client has to pull it.
    Pull,
    /// It is due, and the next free worker takes it.
    Worker,
    /// Its subscription is new, and the jobs of past events are still being created.
    Backfill,
    /// One of its steps sleeps.
    Sleep,
    /// One of its steps waits for an event.
    Event,
    /// One of its steps waits until a condition holds.
    Condition,
    /// One of its steps waits for its children.
    Children,
    /// The code differs from what earlier runs have stored, or has a lower workflow version.
    Difference,
    /// Its tenant is moving to another database.
    Move,
}

impl WaitReason {
    /// Returns whether the job is likely to keep waiting until an operator acts.
    #[must_use]
    pub fn needs_operator(self) -> bool {
        matches!(
            self,
            Self::Paused | Self::QueuePaused | Self::HeldKey | Self::NoHandler | Self::Difference
        )
    }
}

/// What a pending job is waiting for. Displays as its sentence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Waiting {
    /// The reason.
    pub reason: WaitReason,
    /// The earliest time at which the wait ends, if that is known. For an event, the timeout.
    #[serde(with = "time::serde::rfc3339::option")]
    pub until: Option<OffsetDateTime>,
    /// The job that this job is waiting behind.
    pub behind_job_id: Option<i64>,
    /// The step in which the job is suspended, even if the reason is another, such as a pause.
    pub step: Option<String>,
    /// The reason and the remaining time in words, such as `next retry in 5 min`.
    pub sentence: String,
}

impl fmt::Display for Waiting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.sentence)
    }
}

impl Waiting {
    fn new(reason: WaitReason, sentence: String) -> Self {
        Self { reason, until: None, behind_job_id: None, step: None, sentence }
    }

    fn behind(self, job: i64) -> Self {
        Self { behind_job_id: Some(job), ..self }
    }
}

/// The most steps that a sentence names beside its own. `job_waiting.sql` reads one more.
const OTHER_STEPS_NAMED: usize = 2;

/// A sleep or wait that is open beside the one that a job is suspended in, as in a race.
#[derive(Debug, Deserialize)]
pub(crate) struct OtherStep {
    name: String,
    kind: Option<String>,
    awaited_type: Option<String>,
}

impl OtherStep {
    fn describe(&self) -> String {
        let name = &self.name;
        let awaited = self.awaited_type.as_ref().map(|types| types.replace(", ", " or "));
        match (self.kind.as_deref(), awaited) {
            (Some("children"), _) => format!("step {name} waits for its children"),
            (Some("condition"), _) => format!("step {name} waits for its condition"),
            (_, Some(awaited)) => format!("step {name} waits for {awaited}"),
            (_, None) => format!("step {name} sleeps"),
        }
    }
}

/// The state of a pending job, its subscription, its queue and its lane.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingJob<'a> {
    pub(crate) now: OffsetDateTime,
    pub(crate) due_at: OffsetDateTime,
    pub(crate) was_tried: bool,
    pub(crate) is_unreached: bool,
    pub(crate) subscription: &'a str,
    pub(crate) sink: &'a str,
    pub(crate) queue: &'a str,
    pub(crate) lane_by: Option<&'a str>,
    pub(crate) is_deleted: bool,
    pub(crate) is_paused: bool,
    /// The replay that must end before the subscription delivers.
    pub(crate) backfill: Option<i64>,
    /// The database to which the job's tenant is moving.
    pub(crate) moves_to: Option<&'a str>,
    pub(crate) is_queue_paused: bool,
    pub(crate) is_handled: bool,
    /// The queue's limit, if it is reached.
    pub(crate) full_queue: Option<i32>,
    /// The lane's limit, if it is reached.
    pub(crate) full_lane: Option<i32>,
    pub(crate) held: Option<&'a str>,
    pub(crate) held_until: Option<OffsetDateTime>,
    /// The other job whose failure holds the lane.
    pub(crate) held_by: Option<i64>,
    /// When the lane's rate next allows a job.
    pub(crate) token_at: Option<OffsetDateTime>,
    /// Whether the filter has failed on its event, so that only an operator can let it run.
    pub(crate) is_unjudged: bool,
    /// Whether the job is in the lane that the keys of a batched subscription share.
    pub(crate) is_in_shared_lane: bool,
    /// The first job of its key's ordered lane, unless it is this job.
    pub(crate) head: Option<i64>,
    /// The earlier job for which a debounced one was put off.
    pub(crate) predecessor: Option<i64>,
    /// The unfinished sleep or wait whose deadline is no later than the job's due time.
    pub(crate) step: Option<&'a str>,
    pub(crate) step_kind: Option<&'a str>,
    pub(crate) awaited_type: Option<&'a str>,
    pub(crate) deadline: Option<OffsetDateTime>,
    pub(crate) other_steps: &'a [OtherStep],
    /// What holds the job.
    pub(crate) difference: Option<&'a Difference>,
}

impl PendingJob<'_> {
    /// Picks the reason that matters most.
    pub(crate) fn waiting(&self) -> Waiting {
        let suspension = self.suspension().filter(|_| self.difference.is_none());
        let step = suspension.as_ref().and(self.step).map(str::to_owned);
        let suspension = suspension.map(|waiting| self.with_other_steps(waiting));

        let found = self.hold().or(suspension).or_else(|| self.delay());
        Waiting { step, ..found.unwrap_or_else(|| self.when_due()) }
    }

    /// Adds the other steps that can end the suspension to its sentence.
    fn with_other_steps(&self, mut waiting: Waiting) -> Waiting {
        for step in self.other_steps.iter().take(OTHER_STEPS_NAMED) {
            waiting.sentence.push_str(&format!("; {}", step.describe()));
        }
        if self.other_steps.len() > OTHER_STEPS_NAMED {
            waiting.sentence.push_str("; other steps wait too");
        }
        waiting
    }

    fn is_webhook(&self) -> bool {
        self.sink == "webhook" || self.subscription == "webhook.delivery"
    }

    /// Names what the jobs of the lane have in common.
    fn lane(&self) -> &str {
        match self.lane_by {
            _ if self.is_webhook() => "the endpoint",
            Some("key") => "its key",
            Some("tenant") => "its tenant",
            _ => self.subscription,
        }
    }

    fn until(&self, reason: WaitReason, text: &str, at: OffsetDateTime) -> Waiting {
        let left = duration((at - self.now).whole_seconds().max(1).saturating_mul(1_000));
        Waiting { until: Some(at), ..Waiting::new(reason, format!("{text} in {left}")) }
    }

    /// Finds a hold that has no end time.
    fn hold(&self) -> Option<Waiting> {
        let name = self.subscription;
        let queue = self.queue;
        let (reason, sentence) = if self.is_deleted {
            (WaitReason::Deleted, format!("{name} was deleted, so the job will be cancelled"))
        } else if let Some(target) = self.moves_to {
            (WaitReason::Move, format!("held until its tenant has moved to {target}"))
        } else if let Some(id) = self.backfill {
            (WaitReason::Backfill, format!("held until replay {id} has added the past events"))
        } else if self.is_paused {
            (WaitReason::Paused, format!("paused until {name} is resumed"))
        } else if self.is_queue_paused {
            (WaitReason::QueuePaused, format!("paused until the queue {queue} is resumed"))
        } else if self.held == Some("paused") {
            (WaitReason::HeldKey, format!("paused until {} is released", self.lane()))
        } else if self.is_unjudged {
            (WaitReason::HeldKey, "its filter failed; held until it is retried or skipped".into())
        } else if let Some(difference) = self.difference {
            (WaitReason::Difference, format!("held, because {}", difference.describe()))
        } else {
            let job = self.held_by?;
            let sentence = match self.held? {
                "blocked" => format!("held until the failing job {job} succeeds or is skipped"),
                _ => format!("held until the discarded job {job} is retried or skipped"),
            };
            return Some(Waiting::new(WaitReason::HeldKey, sentence).behind(job));
        };
        Some(Waiting::new(reason, sentence))
    }

    /// Finds the sleep or wait in which the job is suspended.
    fn suspension(&self) -> Option<Waiting> {
        let (step, deadline) = self.step.zip(self.deadline).filter(|_| self.due_at > self.now)?;
        let is_before_deadline = deadline > self.now;

        match self.awaited_type.map(|types| types.replace(", ", " or ")) {
            None if is_before_deadline => {
                let text = format!("step {step} sleeps, and ends");
                Some(self.until(WaitReason::Sleep, &text, self.due_at))
            }
            Some(_) if self.step_kind == Some("children") => {
                let sentence = format!("step {step} waits for its children");
                Some(Waiting::new(WaitReason::Children, sentence))
            }
            Some(awaited) if is_before_deadline && self.step_kind == Some("condition") => {
                let text =
                    format!("step {step} checks its condition after each {awaited}, and times out");
                Some(self.until(WaitReason::Condition, &text, self.due_at))
            }
            Some(awaited) if is_before_deadline => {
                let text = format!("step {step} waits for {awaited}, and times out");
                Some(self.until(WaitReason::Event, &text, self.due_at))
            }
            Some(_) if !self.was_tried => {
                let sentence = format!("step {step} times out once all earlier events are checked");
                Some(Waiting::new(WaitReason::Event, sentence))
            }
            _ => None,
        }
    }

    /// Finds the delay that ends last.
    fn delay(&self) -> Option<Waiting> {
        if let Some(probe) = self.held_until.filter(|at| *at > self.now.max(self.due_at)) {
            let text = "the endpoint is failing; one delivery will be tried";
            return Some(self.until(WaitReason::FailingEndpoint, text, probe));
        }

        if let Some(job) = self.predecessor.filter(|_| self.due_at > self.now) {
            let sentence = format!("waiting for job {job}, which has its earlier arguments");
            return Some(Waiting::new(WaitReason::Order, sentence).behind(job));
        }

        let (reason, text) = if self.is_unreached && self.is_webhook() {
            (WaitReason::Unreachable, "the receiver was unavailable; next retry")
        } else if self.is_unreached {
            (WaitReason::Unreachable, "the sink did not take it; next retry")
        } else if self.was_tried {
            (WaitReason::Backoff, "next retry")
        } else {
            (WaitReason::Scheduled, "scheduled to run")
        };
        (self.due_at > self.now).then(|| self.until(reason, text, self.due_at))
    }

    /// Finds what keeps a due job from starting.
    fn when_due(&self) -> Waiting {
        let lane = self.lane();
        let queue = self.queue;
        let is_pulled = self.sink == "pull";
        if !self.is_handled && !is_pulled {
            let what = if self.is_webhook() { "webhooks" } else { self.subscription };
            let sentence = format!("no running process handles {what}");
            return Waiting::new(WaitReason::NoHandler, sentence);
        }

        if let Some(job) = self.head {
            let sentence = format!("waiting for job {job}, which is first in line for its key");
            return Waiting::new(WaitReason::Order, sentence).behind(job);
        }

        if let Some(at) = self.token_at.filter(|at| *at > self.now) {
            let job = if self.is_webhook() { "delivery" } else { "job" };
            let text = format!("{lane} is at its rate limit; the next {job} may start");
            return self.until(WaitReason::RateLimit, &text, at);
        }

        // Only a claim finds out whether a job of a shared lane is the first of its key.
        let or_order = if self.is_in_shared_lane { ", or for earlier jobs of its key" } else { "" };
        let (reason, sentence) = match (self.full_lane, self.full_queue) {
            (Some(max), _) => {
                (WaitReason::LaneLimit, format!("{lane} is at its limit of {max} at a time"))
            }
            (None, Some(max)) => (
                WaitReason::QueueLimit,
                format!("the queue {queue} is at its limit of {max} at a time"),
            ),
            _ if is_pulled => {
                (WaitReason::Pull, format!("waiting for a client to pull it{or_order}"))
            }
            _ => (WaitReason::Worker, format!("waiting for a free worker{or_order}")),
        };
        Waiting::new(reason, sentence)
    }
}
