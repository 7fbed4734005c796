//! What most applications need, for `use postrider::prelude::*`.
//!
//! It has no `Error` and no `Result`, which would hide your own.

#[cfg(all(feature = "engine", feature = "sqlx"))]
#[doc(no_inline)]
pub use crate::JobTransaction;
#[doc(no_inline)]
pub use crate::event::EventPayload;
#[doc(no_inline)]
pub use crate::{
    Backoff, EventType, IntoJob, JobArguments, JobError, JobHandle, Kind, LaneBy, Lanes, NewEvent,
    OnFailure, Priority, Rate, Recorder, Subscription, TypedEvent, TypedJob, Unique,
};
#[cfg(feature = "engine")]
#[doc(no_inline)]
pub use crate::{
    Batch, Database, Delivery, Engine, EngineBuilder, Follower, HandlerCall, Job, Periodic,
    StepOptions, Wait, Workflow, stop_signal,
};
