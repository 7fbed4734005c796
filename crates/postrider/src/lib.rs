//! <!-- The crate documentation is the README; its examples are tested with feature `engine`. -->
//! <!-- Its links lead to source files. These definitions come first, and so replace them. -->
//!
//! [`Error`]: crate::Error
//! [`EventType`]: crate::EventType
//! [`Inbox`]: crate::Inbox
//! [`Kind`]: crate::Kind
//! [`Lanes`]: crate::Lanes
//! [`NewEvent`]: crate::NewEvent
//! [`NewJob`]: crate::NewJob
//! [`NewSchedule`]: crate::NewSchedule
//! [`Policy`]: crate::Policy
//! [`Recorder`]: crate::Recorder
//! [`Subscription`]: crate::Subscription
//! [`Unique`]: crate::Unique
//!
#![cfg_attr(
    feature = "engine",
    doc = "[`Admin`]: crate::admin::Admin",
    doc = "[`Database`]: crate::Database",
    doc = "[`Delivery`]: crate::Delivery",
    doc = "[`Engine`]: crate::Engine",
    doc = "[`EngineBuilder`]: crate::EngineBuilder",
    doc = "[`Follower`]: crate::Follower",
    doc = "[`Handle`]: crate::Handle",
    doc = "[`Job`]: crate::Job",
    doc = "[`Periodic`]: crate::Periodic",
    doc = "[`Steps`]: crate::Steps",
    doc = "[`testing`]: crate::testing",
    doc = ""
)]
#![cfg_attr(any(feature = "engine", not(doctest)), doc = include_str!("../README.md"))]

mod catch_up;
mod error;
mod inbox;
mod record;
mod schema;
mod sql;
mod strict;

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

pub use catch_up::CatchUp;
pub use error::{Blame, Error, ErrorKind};
pub use inbox::{Connection, Consumed, Inbox, Received};
pub use postrider_core::{
    BATCH_MAX, Backoff, Check, EndReason, Event, EventType, Exposure, Glob, Globs, HandlerError,
    Headers, IntoOutcome, Invalid, JobState, Kind, LANE_RUNNING_MAX, LaneBy, Lanes, NewEvent,
    NewJob, OnFailure, Origin, Outcome, Payload, Policy, Priority, REPLAY_ID_HEADER, Rate, Setting,
    SettingKind, Settings, Settled, SinkKind, SinkName, SinkType, Source, Subscription, Suspended,
    TOMBSTONE_HEADER, TraceContext, TypeName, TypeSchema, Unique, Uuid, input, text,
};
#[doc(hidden)]
pub use record::ImportedEvent;
pub use record::{
    Cancellation, Enqueued, GroupState, GroupStatus, JobArguments, JobLease, JobRef, JobRequest,
    JobStatus, NewSchedule, Recorder, ScheduleInfo, ScheduleSet, Transaction, TransactionError,
    TypedEvent,
};
pub use schema::{DEFAULT_SCHEMA, Schema};

#[cfg(feature = "engine")]
pub use connect::{Database, DatabaseLogin, Fleet, FleetDatabase, FleetList, PasswordSource};
#[cfg(feature = "engine")]
pub use engine::{ATTEMPT_BUCKETS_MS, Children, Counts, FailedAttempt, Job, Observer, Pipe, Steps};
#[cfg(feature = "engine")]
pub use engine::{
    Batch, Delivery, Engine, EngineBuilder, Handle, Health, Part, Race, RunReport, Trouble, Winner,
};
#[cfg(feature = "engine")]
pub use engine::{FollowerPipe, JobLogWriter};
#[cfg(feature = "engine")]
pub use follower::Follower;
#[cfg(feature = "engine")]
pub use master_keys::MasterKeys;
#[cfg(feature = "engine")]
pub use model::awaited::{Awaited, JobEnd};
#[cfg(feature = "engine")]
pub use model::job_log::{LogEntry, LogLevel, LogPage};
#[cfg(feature = "engine")]
pub use model::rehearsal::{Forecast, Rehearsal, RehearsalFinding};
#[cfg(feature = "engine")]
pub use model::step_failure::{StepFailed, StepOptions};
#[cfg(feature = "engine")]
pub use model::wait::Wait;
#[cfg(feature = "engine")]
pub use periodic::Periodic;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub use repeats::Repeats;
