//! Postrider's core types, and the logic that needs no database.
//!
//! This crate defines events and their types, globs, subscriptions and their policies, job states
//! and handler outcomes. It uses no I/O, SQL or async runtime, so third-party sinks and test tools
//! can depend on it alone.
//!
//! Constructors reject bad input with [`Invalid`], which names the field, the problem and the
//! expected value.
//!
//! Invariants: a parsed value is valid; a retry delay is positive and exceeds its cap only by
//! jitter; a job changes state only as [`JobState::may_become`] allows.

mod answers;
mod backoff;
pub mod cloudevents;
mod course;
mod declared_name;
mod end_reason;
mod event;
mod event_type;
#[cfg(test)]
mod fuzz;
mod glob;
pub mod input;
mod invalid;
mod job;
mod job_error;
mod json;
mod kind;
mod lanes;
mod names;
mod new_job;
mod options;
mod outcome;
mod policy;
mod policy_setters;
mod round_trip;
pub mod settings;
mod sink;
mod sink_kind;
mod sink_setting;
mod subscription;
mod template;
pub mod text;
mod trace;
mod type_schema;
mod value;

pub use answers::{Answer, Answers};
pub use backoff::Backoff;
pub use declared_name::{NAME_BYTES_MAX, check_name};
pub use end_reason::EndReason;
#[doc(hidden)]
pub use event::check_header;
pub use event::{
    DATA_BYTES_MAX, DATABASE_HEADER, Event, HEADERS_BYTES_MAX, Headers, KEY_BYTES_MAX, NewEvent,
    Payload, REPLAY_ID_HEADER, RESERVED_HEADER_PREFIX, SUBJECT_BYTES_MAX, TENANT_BYTES_MAX,
};
pub use event_type::{EventType, Exposure, RESERVED_TYPE_PREFIX, TYPE_BYTES_MAX, TypeName};
pub use glob::{Glob, Globs};
pub use invalid::Invalid;
pub use job::{JobState, Origin, Settled};
pub use job_error::JobError;
#[doc(hidden)]
pub use job_error::permanent_mark;
pub use json::{has_large_exponents, is_storable_json, storable_json};
pub use kind::Kind;
pub use lanes::{LANE_RUNNING_MAX, LaneBy, Lanes, OnFailure, Rate};
#[doc(hidden)]
pub use names::unknown_name;
pub use new_job::{ARGUMENTS_BYTES_MAX, NewJob, Unique};
pub use outcome::{HandlerError, IntoOutcome, Outcome, Suspended};
pub use policy::{Policy, Priority};
#[doc(hidden)]
pub use round_trip::check_round_trip;
pub use settings::Settings;
pub use sink::{BoxFuture, Feed, Outgoing, Sink, SinkType, SqlFunction, TOMBSTONE_HEADER};
pub use sink_kind::{SinkKind, SinkName};
pub use sink_setting::{Setting, SettingKind};
pub use subscription::{BATCH_MAX, GLOBS_MAX, Source, Subscription};
pub use template::{Escape, Template};
pub use trace::TraceContext;
pub use type_schema::{Check, TypeSchema};
/// The type of event ids, re-exported so that callers need no matching `uuid` dependency.
pub use uuid::Uuid;
#[doc(hidden)]
pub use value::exact_json;
