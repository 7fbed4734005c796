//! Administration: what the command line, the API and the panel ask and do.
//!
//! How it fails: with an [`Error`] that names what is missing or in the way; what a conditional
//! write found is a word, never an error and never a count. Invariant: this is the only door;
//! nobody else speaks to the tables.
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
mod alerts;
mod applied;
mod audit;
mod bulk;
#[cfg(feature = "webhook")]
mod deliveries;
mod doctor;
#[cfg(feature = "webhook")]
mod endpoints;
mod events;
mod jobs;
mod keys;
mod kinds;
mod overview;
pub(crate) mod own;
pub(crate) mod periodic;
mod pull;
mod queues;
mod rates;
mod recording;
#[cfg(feature = "webhook")]
mod recovery;
mod requests;
mod roles;
mod subscriptions;
mod types;
mod watches;

use std::fmt;
use std::sync::Arc;

use postrider_core::SinkType;
use time::OffsetDateTime;

pub use access::TOKEN_LOCAL;
pub use bulk::{BulkDone, BulkProgress};
pub use doctor::{Finding, Level, Limits, Report, examine};
#[cfg(feature = "webhook")]
pub use endpoints::{EndpointCreated, EndpointMade, Endpoints, TestSent};
pub use keys::{Held, HeldKey, KeyRef, KeyReleased, Release};
pub use kinds::KindDeclared;
pub use overview::{Overview, Process, ProcessState, VacuumHolder};
pub use pull::{PULL_MAX, PullRequest, Pulled, Receipt, Refusal, Told};
pub use queues::{Left, QueueInfo};
pub use rates::Rate;
#[cfg(feature = "webhook")]
pub use recovery::{Recovered, Recovering, Recovery};
pub use roles::{DatabaseRole, database_role};
pub use types::{Declaration, DeclaredType, TypeInfo};

pub use crate::model::access::{Holder, NewToken, Role, TokenInfo};
pub use crate::model::alert::{Alert, AlertCause, AlertLimits};
pub use crate::model::applied::Applied;
pub use crate::model::audit::{AuditEntry, AuditFilter, Via};
pub use crate::model::bulk::{BulkAction, JobSelection};
pub use crate::model::count::{COUNT_MAX, Count};
#[cfg(feature = "webhook")]
pub use crate::model::delivery::{Delivered, DeliveryFilter, EventReceiver, Recalled, WhyNot};
pub use crate::model::event::{
    EventDetail, EventFilter, EventJob, EventRef, EventState, EventSummary, FanoutFailure,
    Requeued, Skipped,
};
pub use crate::model::job::{
    Cancelled, JobAttempt, JobDetail, JobFilter, JobSummary, JobView, Retried,
};
pub use crate::model::page::{PAGE_MAX, Page, PageAfter};
pub use crate::model::periodic::{PeriodicDeclared, PeriodicInfo, PeriodicRun};
pub use crate::model::request_key::RequestKey;
pub use crate::model::subscription::{Lag, SubscriptionInfo};
pub use crate::model::watch::{Include, Watch, WatchInfo, WatchState};
use crate::store::Store;
use crate::{Database, Error, MasterKeys, Schema, migrate};

/// A handle for administration. Cheap to clone; it shares one small pool of connections.
#[derive(Clone)]
pub struct Admin {
    store: Store,
    sinks: Arc<[SinkType]>,
}

impl Admin {
    /// Connects and checks that the schema is the one of this program.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Unreachable`] when the database does not answer,
    /// [`crate::ErrorKind::Configuration`] when it refuses the user or there is no such database,
    /// [`crate::ErrorKind::Schema`] when the schema is missing, older or newer.
    pub async fn connect(database: &Database, schema: &Schema) -> Result<Self, Error> {
        let client = database.connect_when_free().await?;
        migrate::require_current(&client, schema).await?;
        let store = Store::new(database, schema)?.unnamed_statements().patient();
        Ok(Self { store, sinks: Arc::default() })
    }

    /// Knows these kinds of sinks: subscriptions to others than handlers can only be created when
    /// their settings can be checked.
    #[must_use]
    pub fn with_sinks(mut self, sinks: impl IntoIterator<Item = SinkType>) -> Self {
        self.sinks = sinks.into_iter().collect();
        self
    }

    /// Seals secrets in the settings of sinks under the first of these keys, and opens them under
    /// any. Without keys such settings are refused.
    #[must_use]
    pub fn with_master_keys(mut self, keys: Option<MasterKeys>) -> Self {
        self.store = self.store.with_keys(keys);
        self
    }

    /// The kinds of sinks that are known here, with their settings.
    #[must_use]
    pub fn sinks(&self) -> &[SinkType] {
        &self.sinks
    }
}

impl Admin {
    /// The database's time, which also tells that it answers.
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
