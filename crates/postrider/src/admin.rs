//! Administration: the queries and actions behind the command line, the API and the panel.
//!
//! Begin with [`Admin`], whose page lists its methods by task. [`examine`] runs the checks of
//! `postrider doctor`, and [`database_role`] sets up a role's privileges.
//!
//! An [`Error`] names the missing or conflicting object. Conditional writes report their outcome as
//! an enum, never as an error or a row count.
//!
//! ```no_run
//! # async fn example() -> Result<(), postrider::Error> {
//! use postrider::admin::{Admin, EventFilter, EventState};
//! use postrider::{Database, Schema};
//!
//! let database = Database::new("postgres://app@localhost/shop")?;
//! let admin = Admin::connect(&database, &Schema::default()).await?;
//! let poisoned = EventFilter { state: Some(EventState::Poisoned), ..EventFilter::default() };
//! for event in admin.events(&poisoned).await?.items {
//!     println!("{} {}: {}", event.seq, event.event_type, event.last_error.unwrap_or_default());
//! }
//! # Ok(())
//! # }
//! ```

mod access;
mod adoptions;
mod alerts;
mod applied;
pub(crate) mod attention;
mod audit;
mod backpressure;
mod bulk;
#[cfg(feature = "webhook")]
mod catalogue;
mod citus;
#[cfg(feature = "webhook")]
mod deliveries;
mod doctor;
#[cfg(feature = "webhook")]
mod endpoint_health;
#[cfg(feature = "webhook")]
mod endpoints;
mod erasure;
mod events;
mod fleet;
mod groups;
mod held_keys;
#[cfg(feature = "webhook")]
mod incoming;
mod jobs;
mod kinds;
mod overview;
pub(crate) mod periodic;
mod portal;
mod queues;
mod rates;
mod recording;
#[cfg(feature = "webhook")]
mod recovery;
mod replays;
mod requests;
pub(crate) mod reserved;
mod retention;
mod retries;
mod roles;
mod schedules;
mod search;
#[cfg(feature = "webhook")]
mod sources;
mod subject_timeline;
pub(crate) mod subscriptions;
#[cfg(feature = "webhook")]
mod tenant_move;
mod timers;
mod trail;
mod types;
mod versions;
mod waiting;
pub(crate) mod waiting_pulls;
mod watches;
mod workers;

use std::fmt;
use std::sync::{Arc, OnceLock};

use postrider_core::SinkType;
use time::OffsetDateTime;

pub use access::TOKEN_LOCAL;
pub use bulk::{BulkDone, BulkProgress};
pub use citus::install_on_citus;
pub use doctor::{Examination, Finding, Level, Limits, Report, examine, examine_with_keys};
#[cfg(feature = "webhook")]
pub use endpoints::{EndpointCreated, EndpointMade, Endpoints, TestSent};
#[cfg(feature = "webhook")]
#[doc(hidden)]
pub use endpoints::{EndpointImport, ImportOutcome};
pub use held_keys::{Held, HeldKey, KeyRef, KeyReleased, Release};
#[cfg(feature = "webhook")]
#[doc(hidden)]
pub use incoming::{Incoming, Unread};
pub use kinds::KindDeclared;
pub use overview::{Overview, Process, ProcessState, VacuumHolder};
pub use queues::{Left, QueueInfo, QueueStatus};
pub use rates::{Rate, SubscriptionRate, Throughput};
#[cfg(feature = "webhook")]
pub use recovery::{Recovered, Recovering, Recovery, Resent};
#[doc(hidden)]
pub use reserved::reject as reject_reserved;
pub use roles::{DatabaseRole, database_role};
#[cfg(feature = "webhook")]
pub use sources::Sources;
#[cfg(feature = "webhook")]
#[doc(hidden)]
pub use tenant_move::{MoveRequest, MoveStage, TenantMove};
#[cfg(feature = "webhook")]
pub use trail::endpoint::EndpointTrail;
pub use types::{Declaration, DeclaredType, TypeInfo};
pub use workers::{WorkerInfo, WorkerTransport};

#[doc(hidden)]
pub use crate::engine::ReceiptStatus as Told;
pub use crate::engine::{
    NewPullWorker, PULL_MAX, PullRequest, PullWorker, Pulled, PulledDelivery, PulledJob, Receipt,
    ReceiptStatus, Refusal, WORKER_JOBS_MAX,
};
pub use crate::model::access::{Holder, ListedToken, NewToken, Role, TokenInfo};
pub use crate::model::adoption::{
    Adoption, AdoptionOutcome, AdoptionPlan, AdoptionState, AdoptionStep, Outbox, SetAsideRow,
    TablePart,
};
pub use crate::model::alert::{Alert, AlertCause, AlertLimits};
pub use crate::model::applied::Applied;
pub use crate::model::attention::{Attention, Concern, ConcernKind};
pub use crate::model::audit::{AuditEntry, AuditFilter, Via};
pub use crate::model::backpressure::{BacklogLimit, BacklogScope, BacklogState};
pub use crate::model::bulk::{BulkAction, JobSelection};
pub use crate::model::count::{COUNT_MAX, Count};
pub use crate::model::declarations::{DeclarationName, DeclarationSort, Declarations, Differences};
#[cfg(feature = "webhook")]
pub use crate::model::delivery::{
    Delivered, DeliveryFilter, DeliverySearch, EventReceiver, Recalled, WhyNot,
};
pub use crate::model::difference::{Difference, DifferenceKind, DifferenceState, VersionInUse};
pub use crate::model::erasure::{Erased, Erasure, ErasureCounts};
pub use crate::model::event::{
    EventDetail, EventFilter, EventJob, EventPage, EventRef, EventSearch, EventState, EventSummary,
    FanoutFailure, Requeued, Skipped,
};
pub use crate::model::fleet::{DatabaseState, DatabaseStatus, FleetOverview, FleetProcess};
pub use crate::model::group::{GroupCancelled, GroupFilter, GroupName, JobParent};
pub use crate::model::job::{
    Cancelled, JobAttempt, JobDetail, JobFilter, JobSummary, JobView, Retried,
};
pub use crate::model::job_context::JobContext;
#[doc(hidden)]
pub use crate::model::job_documents::JobDocuments;
#[doc(hidden)]
pub use crate::model::job_reasons::{JobJson, WithReason};
pub use crate::model::job_search::{
    DueJobs, ErrorGroup, ErrorGroups, JobSearch, JobTotals, ListedState, StateCount,
};
pub use crate::model::names::{Names, TypeSummary};
pub use crate::model::near_miss::{MissReason, NearMiss};
pub use crate::model::page::{PAGE_MAX, Page, PageAfter};
pub use crate::model::periodic::{PeriodicDeclared, PeriodicInfo, PeriodicRun};
pub use crate::model::rename::FormerNames;
pub use crate::model::replay::{
    NewReplay, Replay, ReplayAction, ReplayChanged, ReplayFilter, ReplayPreview, ReplayState, Since,
};
pub use crate::model::request_key::RequestKey;
#[doc(hidden)]
pub use crate::model::retention::format_bytes;
pub use crate::model::retention::{Retention, RetentionRule, RetentionSet};
pub use crate::model::retry_preview::{RetriedStep, RetryPreview, StepEffect};
pub use crate::model::schedule::ScheduleFilter;
pub use crate::model::session::{RunningJob, Workload};
#[doc(hidden)]
pub use crate::model::source::SourceUpdate;
pub use crate::model::source::{SourceOutcome, WebhookSource};
pub use crate::model::step::{JobStep, JobSteps, StepAttempt, StepChildren, StepKind, StepState};
pub use crate::model::subject_timeline::{Timeline, TimelineEntry, TimelineFilter, TimelineKind};
pub use crate::model::subscription::{Lag, StreamOwner, SubscriptionInfo};
pub use crate::model::timer::{Timer, TimerReport};
pub use crate::model::trail::{
    EndedWait, EventOutcome, EventTrail, Explanation, NoJobReason, Recipient, TrailJob,
};
pub use crate::model::waiting::{WaitReason, Waiting};
pub use crate::model::watch::{
    Include, SnapshotWait, Watch, WatchDeclaration, WatchInfo, WatchReport, WatchSnapshot,
    WatchState,
};
use crate::store::Store;
pub use crate::store::job_group::rows::{GroupDetail, GroupSummary};
use crate::{Database, Error, MasterKeys, Schema, migrate};

/// Inspects and changes what Postrider stores, as the command line and the panel do. It needs no
/// running engine. Cheap to clone; clones share one small pool of connections.
///
/// Each call uses that pool and commits by itself. To record or enqueue in a transaction of yours,
/// use a [`Recorder`](crate::Recorder). The database role needs the privileges of an
/// [operator](DatabaseRole::Operator). Changes reach the audit log only through a handle from
/// [`Admin::on_behalf_of`].
///
/// | Subject | Begin with |
/// |---|---|
/// | Health | [`overview`](Self::overview), [`attention`](Self::attention) |
/// | Events | [`events`](Self::events), [`event_trail`](Self::event_trail) |
/// | Jobs | [`jobs`](Self::jobs), [`job`](Self::job), [`job_steps`](Self::job_steps) |
/// | Acting on one job | [`retry_job`](Self::retry_job), [`cancel_job`](Self::cancel_job) |
/// | Acting on many jobs | [`change_jobs`](Self::change_jobs) |
/// | Declarations | [`declare_types`](Self::declare_types), [`declare_kind`](Self::declare_kind) |
/// | Subscriptions | [`create_subscription`](Self::create_subscription) |
/// | Pausing | [`Admin::pause_subscription`], [`Admin::pause_queue`] |
/// | Limits | [`limit_queue`](Self::limit_queue), [`limit_key`](Self::limit_key) |
/// | Ordered keys | [`held_keys`](Self::held_keys), [`release_key`](Self::release_key) |
/// | Past events | [`start_replay`](Self::start_replay) |
/// | Pulling | [`pull_deliveries`](Self::pull_deliveries), [`pull_jobs`](Self::pull_jobs) |
/// | Deleting data | [`set_retention`](Self::set_retention), [`erase`](Self::erase) |
/// | Webhooks, with the feature `webhook` | `endpoints`, `sources` |
///
/// Long lists come in pages of 1 to [`PAGE_MAX`] items. To get the next page, pass [`Page::next`]
/// as `before`, or [`PageAfter::next`] as `after`.
///
/// # Errors
/// Besides the errors that it lists, every call that uses the database can fail with
/// [`Unreachable`](crate::ErrorKind::Unreachable) or [`Database`](crate::ErrorKind::Database), and
/// with [`Configuration`](crate::ErrorKind::Configuration) if the role lacks a privilege.
#[derive(Clone)]
pub struct Admin {
    pub(crate) store: Store,
    pub(crate) pulls: Arc<waiting_pulls::WaitingPulls>,
    sinks: Arc<[SinkType]>,
    /// Starts with the first wait for a job.
    follower: Arc<OnceLock<crate::Follower>>,
}

impl Admin {
    /// Returns the admin with which an engine checks and stores its declarations.
    pub(crate) fn of_engine(store: Store) -> Self {
        Self { store, pulls: Arc::default(), sinks: Arc::default(), follower: Arc::default() }
    }

    /// Connects and checks that the schema version matches this program.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Unreachable`] when the database does not respond,
    /// [`crate::ErrorKind::Configuration`] when it rejects the user or does not exist,
    /// [`crate::ErrorKind::Schema`] when the schema is missing, older or newer.
    pub async fn connect(database: &Database, schema: &Schema) -> Result<Self, Error> {
        let client = database.connect_when_free().await?;
        migrate::require_current(&client, schema).await?;
        let store = Store::new(database, schema).unnamed_statements().patient();
        Ok(Self::of_engine(store))
    }

    /// Connects to the database of an sqlx pool, with connections of its own.
    ///
    /// # Errors
    /// See [`Admin::connect`].
    #[cfg(feature = "sqlx")]
    pub async fn with_pool(pool: &sqlx::PgPool) -> Result<Self, Error> {
        Self::connect(&Database::try_from(pool)?, &Schema::default()).await
    }

    /// Registers sink types. A subscription with a sink can only be created if the sink type is
    /// registered, because its settings must be validated.
    #[must_use]
    pub fn with_sinks(mut self, sinks: impl IntoIterator<Item = SinkType>) -> Self {
        self.sinks = sinks.into_iter().collect();
        self
    }

    /// Sets the master keys for secrets in sink settings. The first key encrypts, and any of them
    /// decrypts. Without keys, settings that contain secrets are rejected.
    #[must_use]
    pub fn with_master_keys(mut self, keys: Option<MasterKeys>) -> Self {
        self.store = self.store.with_keys(keys);
        self
    }

    /// Returns the registered sink types and the settings they accept.
    #[must_use]
    pub fn sinks(&self) -> &[SinkType] {
        &self.sinks
    }
}

impl Admin {
    /// Returns the database's current time. Also useful as a connectivity check.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn now(&self) -> Result<OffsetDateTime, Error> {
        self.store.now().await
    }
}

impl fmt::Debug for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Admin").field("schema", &self.store.schema).finish_non_exhaustive()
    }
}
