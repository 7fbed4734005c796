//! The engine: the loops that run in the user's process.
//!
//! [`relay`] turns owed events into jobs, [`claim`] takes the due ones, [`consume`] runs them, and
//! [`settle`] writes their outcomes. [`lease`] keeps the session alive and rescues the jobs of dead
//! ones, and [`upkeep`] does the periodic work. An idle loop sleeps until one of the [`signals`] or
//! the [`poll`] wakes it. While the database is down, every loop waits and retries; a loop exits
//! only at shutdown.
//! [`fleet`] starts and stops such engines for many databases. [`worker`] lists the steps of a
//! job from its claim to its settle.
//!
//! No connection is held while user code runs, except by a handler that works in an engine
//! transaction. The engine refuses to start unless the pool can serve all who need a connection at
//! once.

mod builder;
mod claim;
mod consume;
mod fleet;
mod lease;
mod lifecycle;
pub(crate) mod loops;
mod observer;
mod pipe;
mod poll;
mod relay;
mod session;
mod settle;
mod signals;
mod upkeep;
mod worker;

pub use builder::EngineBuilder;
#[cfg(feature = "sqlx")]
pub use consume::JobTransaction;
pub use consume::pull::{
    NewPullWorker, PULL_MAX, PullRequest, PullWorker, Pulled, PulledDelivery, PulledJob, Receipt,
    ReceiptStatus, Refusal, WORKER_JOBS_MAX,
};
pub use consume::{
    AnyEvents, AwaitedEvent, Batch, Branches, ChildResults, Children, Delivery, FailedAttempt,
    HandlerCall, HandlerEnd, HandlerFn, HandlerResult, IntoWait, Job, JobLogWriter, Parameters,
    Race, SendWork, Steps, TypedWait, Winner, Workflow,
};
pub use lifecycle::{Handle, stop_signal};
pub use observer::Observer;
pub use pipe::{FollowerPipe, Pipe};
pub use signals::{ATTEMPT_BUCKETS_MS, Counts, Health, Part, RunReport, Trouble};

/// Runs your handlers, and the relay that turns events into their jobs, as Tokio tasks in your
/// process.
///
/// Describe it with an [`EngineBuilder`], start it, and keep its [`Handle`] until shutdown. Any
/// number of engines can share a database. Each takes only the jobs that it has a handler for.
///
/// ```no_run
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// use postrider::prelude::*;
///
/// #[derive(serde::Serialize, serde::Deserialize, TypedEvent)]
/// #[event(type = "order.placed")]
/// struct OrderPlaced {
///     amount: i64,
/// }
///
/// async fn count(placed: Delivery<OrderPlaced>) {
///     println!("{} for {} EUR", placed.event.subject, placed.data.amount);
/// }
///
/// let database = Database::new("postgres://app@localhost/shop")?;
/// let engine = Engine::builder(database)
///     .strict(true)
///     .event::<OrderPlaced>()
///     .subscription("sales", count)
///     .migrate_on_start()
///     .start()
///     .await?;
/// engine.run_until(stop_signal()).await?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Engine;

impl Engine {
    /// Returns a builder for an engine that uses `database`.
    #[must_use]
    pub fn builder(database: crate::Database) -> EngineBuilder {
        EngineBuilder::new(database)
    }

    /// Returns a builder for an engine on the database of your sqlx pool. The pool also becomes
    /// [state](EngineBuilder::state), so handlers can take a `PgPool` or a [`JobTransaction`].
    ///
    /// The engine opens connections of its own, with the pool's options, so that its work never
    /// waits behind yours. To change their number, pass a [`Database`](crate::Database) from
    /// `Database::try_from(&pool)` to [`Engine::builder`], and the pool to `state`.
    #[cfg(feature = "sqlx")]
    #[must_use]
    pub fn with_pool(pool: &sqlx::PgPool) -> EngineBuilder {
        let builder = match crate::Database::try_from(pool) {
            Ok(database) => Self::builder(database),
            Err(error) => Self::builder(crate::Database::placeholder()).refuse(error),
        };
        builder.state(pool.clone())
    }
}
