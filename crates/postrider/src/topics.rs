//! The public modules that have what the crate's root leaves out, by topic.

/// The parts of an event and of its type.
pub mod event {
    pub use postrider_core::{
        Check, Exposure, Glob, Globs, Headers, Payload, REPLAY_ID_HEADER, TOMBSTONE_HEADER,
        TraceContext, TypeName, TypeSchema,
    };

    // At the root, a glob import would put its methods beside those of a released program's traits.
    pub use crate::record::EventPayload;
}

/// Jobs whose kind is known only at run time, and the status, output and log of any job.
pub mod job {
    pub use postrider_core::{EndReason, JobState, NewJob, Origin, Settled};

    #[cfg(feature = "engine")]
    pub use crate::engine::JobLogWriter;
    #[cfg(feature = "engine")]
    pub use crate::model::awaited::{Awaited, JobEnd, OutputError};
    #[cfg(feature = "engine")]
    pub use crate::model::job_log::{LogEntry, LogLevel, LogPage};
    pub use crate::record::{
        Cancellation, Enqueued, GroupState, GroupStatus, JobLease, JobRef, JobRequest, JobStatus,
        TypedRequest,
    };
}

/// What a handler can take and return, its policy, and what the hooks around it get.
pub mod handler {
    pub use postrider_core::{
        BATCH_MAX, HandlerError, IntoOutcome, LANE_RUNNING_MAX, Outcome, Policy, Source,
    };

    #[cfg(feature = "engine")]
    pub use crate::engine::{
        AnyEvents, FailedAttempt, HandlerEnd, HandlerFn, HandlerResult, Parameters,
    };
}

/// What the calls of a workflow take and return.
pub mod workflow {
    pub use postrider_core::Suspended;

    #[cfg(feature = "engine")]
    pub use crate::engine::{
        AwaitedEvent, Branches, ChildResults, Children, IntoWait, Race, SendWork, Steps, TypedWait,
        Winner,
    };
    #[cfg(feature = "engine")]
    pub use crate::model::step_failure::StepFailed;
}

/// Cron schedules that your application sets for its users.
pub mod schedule {
    pub use crate::catch_up::CatchUp;
    pub use crate::record::{NewSchedule, ScheduleInfo, ScheduleSet};
}

/// Logins, fleets of databases, the keys of stored secrets, and further drivers.
pub mod database {
    #[cfg(feature = "engine")]
    pub use crate::connect::{DatabaseLogin, Fleet, FleetDatabase, FleetList, PasswordSource};
    #[cfg(feature = "engine")]
    pub use crate::master_keys::MasterKeys;
    pub use crate::record::TransactionError;
    pub use crate::schema::DEFAULT_SCHEMA;
}

/// What an engine reports: its health and counts, and the results of a single run or a rehearsal.
#[cfg(feature = "engine")]
pub mod report {
    pub use crate::engine::{
        ATTEMPT_BUCKETS_MS, Counts, Health, Observer, Part, RunReport, Trouble,
    };
    pub use crate::model::rehearsal::{Forecast, Rehearsal, RehearsalFinding};
}

/// The kinds of sinks and their settings. The sinks themselves are in `postrider-sinks`.
pub mod sink {
    pub use postrider_core::{Setting, SettingKind, Settings, SinkKind, SinkName, SinkType};
}

/// The engine's end of the pipes to workers in other languages.
#[cfg(feature = "engine")]
pub mod pipe {
    pub use crate::engine::{FollowerPipe, Pipe};
}
