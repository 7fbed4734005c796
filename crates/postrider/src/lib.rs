//! <!-- The crate documentation is the README; its examples need `engine` and `sqlx`. -->
//! <!-- Its links lead to source files. These definitions come first, and so replace them. -->
//!
//! [`Error`]: crate::Error
//! [`Inbox`]: crate::inbox::Inbox
//! [`Kind`]: crate::Kind
//! [`NewSchedule`]: crate::schedule::NewSchedule
//! [`Subscription`]: crate::Subscription
//! [`TypedEvent`]: trait@crate::TypedEvent
//! [`TypedJob`]: trait@crate::TypedJob
//! [`Unique`]: crate::Unique
//! [`prelude`]: crate::prelude
//!
#![cfg_attr(
    feature = "engine",
    doc = "[`Admin`]: crate::admin::Admin",
    doc = "[`Delivery`]: crate::Delivery",
    doc = "[`Engine`]: crate::Engine",
    doc = "[`EngineBuilder`]: crate::EngineBuilder",
    doc = "[`Follower`]: crate::Follower",
    doc = "[`Handle`]: crate::Handle",
    doc = "[`Job`]: crate::Job",
    doc = "[`Periodic`]: crate::Periodic",
    doc = "[`Workflow`]: crate::Workflow",
    doc = "[`testing`]: crate::testing",
    doc = ""
)]
#![cfg_attr(
    any(all(feature = "engine", feature = "sqlx"), not(doctest)),
    doc = include_str!("../README.md")
)]

mod catch_up;
pub mod error;
pub mod inbox;
pub mod prelude;
mod record;
mod schema;
mod sql;
mod strict;
mod topics;

#[cfg(feature = "engine")]
pub mod admin;
#[cfg(feature = "engine")]
mod connect;
#[cfg(feature = "engine")]
mod engine;
// Shared with the command line, the API and the panel; not a stable interface.
#[cfg(feature = "engine")]
#[doc(hidden)]
pub mod fields;
#[cfg(feature = "engine")]
mod follower;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub mod for_tests;
#[cfg(feature = "engine")]
mod jitter;
#[cfg(feature = "engine")]
mod master_keys;
#[cfg(feature = "engine")]
pub mod migrate;
#[cfg(feature = "engine")]
mod model;
#[cfg(feature = "engine")]
mod periodic;
#[cfg(feature = "engine")]
mod repeats;
#[cfg(feature = "engine")]
mod store;
#[cfg(feature = "engine")]
pub mod testing;
#[cfg(feature = "webhook")]
pub mod webhook;

// What an application names.
#[doc(inline)]
pub use error::{Error, ErrorKind};
pub use postrider_core::{
    Backoff, Event, EventType, JobError, Kind, LaneBy, Lanes, NewEvent, OnFailure, Priority, Rate,
    Subscription, Unique, Uuid, input, text,
};
pub use postrider_derive::{TypedEvent, TypedJob};
pub use record::{IntoJob, JobArguments, JobHandle, Recorder, Transaction, TypedEvent, TypedJob};
pub use schema::Schema;
pub use topics::{database, event, handler, job, schedule, sink, workflow};

#[cfg(feature = "engine")]
pub use connect::Database;
#[cfg(all(feature = "engine", feature = "sqlx"))]
pub use engine::JobTransaction;
#[cfg(feature = "engine")]
pub use engine::{
    Batch, Delivery, Engine, EngineBuilder, Handle, HandlerCall, Job, Workflow, stop_signal,
};
#[cfg(feature = "engine")]
pub use follower::Follower;
#[cfg(feature = "engine")]
pub use model::{step_failure::StepOptions, wait::Wait};
#[cfg(feature = "engine")]
pub use periodic::Periodic;
#[cfg(feature = "engine")]
pub use topics::{pipe, report};

// Released programs find these items here. The documentation shows them only in their modules.
#[doc(hidden)]
pub use catch_up::CatchUp;
#[doc(hidden)]
pub use error::Blame;
#[doc(hidden)]
pub use inbox::{Connection, Consumed, Inbox, Received};
#[doc(hidden)]
pub use postrider_core::{
    BATCH_MAX, Check, EndReason, Exposure, Glob, Globs, HandlerError, Headers, IntoOutcome,
    Invalid, JobState, LANE_RUNNING_MAX, NewJob, Origin, Outcome, Payload, Policy,
    REPLAY_ID_HEADER, Setting, SettingKind, Settings, Settled, SinkKind, SinkName, SinkType,
    Source, Suspended, TOMBSTONE_HEADER, TraceContext, TypeName, TypeSchema,
};
#[doc(hidden)]
pub use record::{
    Cancellation, Enqueued, GroupState, GroupStatus, JobLease, JobRef, JobRequest, JobStatus,
    NewSchedule, ScheduleInfo, ScheduleSet, TransactionError,
};
#[doc(hidden)]
pub use schema::DEFAULT_SCHEMA;

#[cfg(feature = "engine")]
#[doc(hidden)]
pub use connect::{DatabaseLogin, Fleet, FleetDatabase, FleetList, PasswordSource};
#[cfg(feature = "engine")]
#[doc(hidden)]
pub use engine::{
    ATTEMPT_BUCKETS_MS, Children, Counts, FailedAttempt, FollowerPipe, Health, JobLogWriter,
    Observer, Part, Pipe, Race, RunReport, Steps, Trouble, Winner,
};
#[cfg(feature = "engine")]
#[doc(hidden)]
pub use master_keys::MasterKeys;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub use model::{
    awaited::{Awaited, JobEnd},
    job_log::{LogEntry, LogLevel, LogPage},
    rehearsal::{Forecast, Rehearsal, RehearsalFinding},
    step_failure::StepFailed,
};

// Shared with the other crates of Postrider; not a stable interface.
#[doc(hidden)]
pub use record::ImportedEvent;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub use repeats::Repeats;
