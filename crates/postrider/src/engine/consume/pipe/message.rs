//! The lines that follow a worker's first; `docs/reference/worker-protocol.md` describes them.

use postrider_core::{Event, Headers};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use time::OffsetDateTime;
use uuid::Uuid;

use super::origin::{Origin, PipeJobId};
use crate::engine::consume::call::StopReason;
use crate::engine::consume::checkpoints::Checkpoints;
use crate::engine::consume::consumer::JobInput;
use crate::engine::signals::RunReport;
use crate::model::job_log::LogLevel;
use crate::model::rehearsal::Rehearsal;
use crate::store::JobPayload;

/// A line from the engine. `type` and `id` come first, so that a worker whose parser rejects a
/// payload can still fail its job.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(crate) enum ToWorker<'a> {
    Ready {
        version: &'static str,
    },
    Job {
        id: PipeJobId,
        #[serde(flatten)]
        fleet: Option<InFleet<'a>>,
        /// As text, because not every parser keeps 64 bits.
        token: String,
        attempt: i32,
        is_last_attempt: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        can_renew: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        read_only: bool,
        #[serde(flatten)]
        steps: Option<StepFields>,
        idempotency_key: Uuid,
        kind: &'a str,
        tenant: &'a str,
        key: Option<&'a str>,
        #[serde(with = "time::serde::rfc3339::option")]
        tick_at: Option<OffsetDateTime>,
        #[serde(with = "time::serde::rfc3339")]
        enqueued_at: OffsetDateTime,
        headers: &'a Headers,
        arguments: &'a RawValue,
    },
    Delivery {
        id: PipeJobId,
        #[serde(flatten)]
        fleet: Option<InFleet<'a>>,
        token: String,
        attempt: i32,
        is_last_attempt: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        can_renew: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        read_only: bool,
        #[serde(flatten)]
        steps: Option<StepFields>,
        idempotency_key: Uuid,
        subscription: &'a str,
        is_replay: bool,
        replay_id: Option<i64>,
        event: &'a Event,
    },
    Batch {
        /// The id of the first delivery.
        id: PipeJobId,
        #[serde(flatten)]
        fleet: Option<InFleet<'a>>,
        token: String,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        read_only: bool,
        subscription: &'a str,
        deliveries: Vec<Self>,
    },
    Interrupt {
        id: PipeJobId,
        reason: StopReason,
    },
    Reply {
        id: PipeJobId,
        call: u64,
        #[serde(flatten)]
        reply: StepReply,
    },
    Probe {
        id: PipeJobId,
        linger: bool,
    },
    Warning {
        message: &'a str,
    },
    Password {
        call: u64,
        host: &'a str,
        port: u16,
        user: &'a str,
    },
    Backlog {
        owed: i64,
        owed_age_ms: i64,
        failing: i64,
        poisoned: i64,
        subscriptions: Vec<WaitingJobs<'a>>,
        types_without_subscription: Vec<&'a str>,
    },
    Health {
        troubles: Vec<&'static str>,
    },
    Report(RunReport),
    Rehearsal {
        #[serde(flatten)]
        report: &'a Rehearsal,
        /// The report for people.
        text: String,
    },
}

/// The backlog of a subscription or job kind.
#[derive(Serialize)]
pub(crate) struct WaitingJobs<'a> {
    pub(crate) name: &'a str,
    pub(crate) waiting: i64,
    pub(crate) is_capped: bool,
    pub(crate) oldest_age_ms: i64,
}

/// The fields that a job has only in a fleet.
#[derive(Serialize)]
pub(crate) struct InFleet<'a> {
    job_id: i64,
    database: &'a Origin,
}

/// The fields that a job has only after a run with steps, or in a later workflow version than the
/// first.
#[derive(Serialize)]
pub(crate) struct StepFields {
    first_version: i32,
    has_steps: bool,
}

impl StepFields {
    pub(super) fn of(steps: &Checkpoints) -> Option<Self> {
        let fields = Self { first_version: steps.first_version(), has_steps: steps.has_record() };
        (fields.first_version > 1 || fields.has_steps).then_some(fields)
    }
}

/// The reply to a request for a step.
#[derive(Serialize)]
#[serde(tag = "result", rename_all = "snake_case")]
pub(crate) enum StepReply {
    Run,
    Finished {
        output: Box<RawValue>,
        /// For a step that an earlier run finished: how many finished before it.
        #[serde(skip_serializing_if = "Option::is_none")]
        order: Option<usize>,
    },
    StepFailed {
        error: String,
        attempts: i32,
        #[serde(skip_serializing_if = "Option::is_none")]
        order: Option<usize>,
    },
    Suspended,
    Lost {
        error: &'static str,
    },
    Closed {
        error: &'static str,
    },
    Failed {
        error: String,
        permanent: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        fails_attempt: bool,
    },
}

impl<'a> ToWorker<'a> {
    pub(super) fn batch(
        first: &'a JobInput,
        all: &'a [JobInput],
        origin: Option<&'a Origin>,
    ) -> Self {
        let id = PipeJobId::of(first, origin);
        let token = first.lease.token.to_string();
        let fleet = origin.map(|database| InFleet { job_id: id.number, database });
        let deliveries = all.iter().map(|job| Self::single(job, origin, None)).collect();
        let read_only = first.is_read_only();
        Self::Batch { id, fleet, token, read_only, subscription: &first.subscription, deliveries }
    }

    pub(super) fn single(
        job: &'a JobInput,
        origin: Option<&'a Origin>,
        steps: Option<StepFields>,
    ) -> Self {
        let id = PipeJobId::of(job, origin);
        let token = job.lease.token.to_string();
        let attempt = job.attempt;
        let can_renew = job.is_last_attempt && job.step > 1;
        let fleet = origin.map(|database| InFleet { job_id: id.number, database });

        match &job.payload {
            JobPayload::Enqueued(enqueued) => Self::Job {
                id,
                fleet,
                token,
                attempt,
                is_last_attempt: job.is_last_attempt,
                can_renew,
                read_only: job.is_read_only(),
                steps,
                idempotency_key: job.idempotency_key(),
                kind: &job.subscription,
                tenant: &enqueued.tenant,
                key: enqueued.key.as_deref(),
                tick_at: enqueued.tick_at,
                enqueued_at: enqueued.enqueued_at,
                headers: &enqueued.headers,
                arguments: &enqueued.arguments,
            },
            JobPayload::Event(event) => Self::Delivery {
                id,
                fleet,
                token,
                attempt,
                is_last_attempt: job.is_last_attempt,
                can_renew,
                read_only: job.is_read_only(),
                steps,
                idempotency_key: job.idempotency_key(),
                subscription: &job.subscription,
                is_replay: job.is_replay,
                replay_id: job.replay_id,
                event,
            },
        }
    }
}

/// A line from the worker: the answer to a call, a request for a step, or a wish to stop. It is
/// flat, because a tagged enum cannot contain raw JSON.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[allow(clippy::struct_excessive_bools, reason = "each belongs to another type of line")]
pub(crate) struct FromWorker {
    pub(super) r#type: MessageType,
    pub(super) id: Option<PipeJobId>,
    pub(super) output: Option<Box<RawValue>>,
    /// That of a logger's line.
    pub(super) level: Option<LogLevel>,
    #[serde(default)]
    pub(super) error: String,
    pub(super) delay_ms: Option<u64>,
    #[serde(default)]
    pub(super) permanent: bool,
    /// Whether the handler completed the job in its own transaction.
    #[serde(default)]
    pub(super) in_transaction: bool,
    /// Whether a new step may give the job further attempts after its last.
    #[serde(default)]
    pub(super) renew: bool,
    /// The deliveries of a batch that ended otherwise.
    #[serde(default)]
    pub(super) except: Vec<Self>,
    /// The number of a request. This field and those below belong only to requests.
    pub(super) call: Option<u64>,
    #[serde(default)]
    pub(super) name: String,
    #[serde(default)]
    pub(super) event_type: String,
    #[serde(default)]
    pub(super) subject: String,
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub(super) since: Option<OffsetDateTime>,
    pub(super) event_types: Option<Vec<String>>,
    pub(super) filter: Option<String>,
    #[serde(default)]
    pub(super) without_tenant: bool,
    pub(super) max_attempts: Option<i32>,
    pub(super) timeout_ms: Option<u64>,
    #[serde(default)]
    pub(super) jobs: Vec<Box<RawValue>>,
    /// The index of the first of `jobs`, or of the first result to send.
    #[serde(default)]
    pub(super) from: usize,
    /// Whether further `jobs` follow.
    #[serde(default)]
    pub(super) more: bool,
    #[serde(default)]
    pub(super) detached: bool,
    /// The step around a call.
    pub(super) inside: Option<String>,
    /// With `branch`, the race around a call.
    pub(super) race: Option<String>,
    #[serde(default)]
    pub(super) branch: String,
    /// Whether no other call is open.
    #[serde(default)]
    pub(super) alone: bool,
    #[serde(default)]
    pub(super) branches: Vec<String>,
    #[serde(default)]
    pub(super) transaction: String,
    #[serde(default)]
    pub(super) failed: bool,
    #[serde(default)]
    pub(super) unawaited: Vec<String>,
    #[serde(default)]
    pub(super) followers: bool,
    #[serde(default)]
    pub(super) former: String,
}

/// The `type` of a line from the worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum MessageType {
    Done,
    Failed,
    Snoozed,
    /// Asks for a graceful stop, and concerns no job.
    Stop,
    /// Asks for no further jobs, and concerns no job.
    Quiet,
    /// Answers a request for a password, with `output` or `error`.
    Password,
    /// Appends `output` to the log of a job.
    Log,
    Step,
    Save,
    Saved,
    Fail,
    Sleep,
    Wait,
    Until,
    NotYet,
    Children,
    Results,
    Progress,
    Write,
    Leave,
    Race,
    Winner,
    Arrive,
    Idle,
    End,
    Unawaited,
    Rename,
    Drop,
    Complete,
}

impl MessageType {
    /// Whether it ends a job's call.
    pub(super) fn is_answer(self) -> bool {
        matches!(self, Self::Done | Self::Failed | Self::Snoozed)
    }

    /// Whether it is a request that may go without a number, and then gets no reply.
    pub(super) fn may_be_notice(self) -> bool {
        matches!(
            self,
            Self::Write
                | Self::Saved
                | Self::Leave
                | Self::Arrive
                | Self::Idle
                | Self::End
                | Self::Rename
                | Self::Drop
        )
    }
}

/// The `output` of a line, which `FromWorker` cannot tell from an absent one if it is null.
#[derive(Deserialize)]
pub(super) struct GivenOutput {
    #[serde(default, deserialize_with = "present")]
    pub(super) output: bool,
}

fn present<'de, D: serde::Deserializer<'de>>(value: D) -> Result<bool, D::Error> {
    serde::de::IgnoredAny::deserialize(value).map(|_| true)
}
