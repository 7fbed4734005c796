//! The engine: relay, worker and maintenance loops that run in the user's process.
//!
//! [`relay`] turns owed events into jobs, [`worker`] runs the jobs, and [`settle`] writes their
//! outcomes. [`heartbeat`] renews the session, [`maintenance`] rescues jobs and applies retention,
//! and [`listener`] and [`wake_lock`] let idle loops sleep. While the database is down, every loop
//! waits and retries; a loop exits only at shutdown.
//!
//! No connection is held while user code runs, except by a handler that works in an engine
//! transaction. The engine refuses to start unless the pool can serve all holders at once.

mod alerts;
mod attempt;
mod await_handled;
mod backpressure;
mod builder;
mod capacity;
mod connectivity;
mod counts;
mod dispatcher;
mod dispatchers;
mod functions;
mod handler;
mod handover;
mod health;
mod heartbeat;
mod job;
mod lifecycle;
mod listener;
mod maintenance;
mod neighbours;
mod periodic;
mod prefetch;
mod relay;
mod replay;
mod session;
mod settle;
mod trace;
mod unreached;
mod wake;
mod wake_lock;
#[cfg(feature = "webhook")]
mod webhooks;
mod worker;

pub use builder::EngineBuilder;
pub use counts::{ATTEMPT_BUCKETS_MS, Counts};
pub use handler::Delivery;
#[cfg(feature = "webhook")]
pub(crate) use handler::Handler;
pub use health::{Health, Part, Trouble};
pub use job::Job;
pub use lifecycle::{Handle, Observer};

/// The default number of jobs that a process runs concurrently per queue.
pub(crate) const QUEUE_LIMIT_DEFAULT: usize = 50;

/// The engine of Postrider: build it, start it, run it until shutdown.
///
/// ```no_run
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// use postrider::{Database, Delivery, Engine, EventType, HandlerError, Subscription};
///
/// async fn index(delivery: Delivery) -> Result<(), HandlerError> {
///     println!("{} changed", delivery.event.subject);
///     Ok(())
/// }
///
/// let database = Database::new("postgres://app@localhost/shop")?;
/// let engine = Engine::builder(database)
///     .declare(EventType::new("order.placed")?.description("An order was placed."))
///     .subscribe(Subscription::new("search.index", ["order.**"])?.coalesce(), index)
///     .migrate_on_start()
///     .start()
///     .await?;
/// engine.run_until(async { let _ = tokio::time::sleep(std::time::Duration::from_secs(60)).await;
/// }).await?;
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
}

/// Formats an error and its causes, joined by colons. The causes of a server error are omitted,
/// because the driver only repeats the server's message.
pub(crate) fn chain(error: &crate::Error) -> String {
    let mut text = error.to_string();
    let mut source = std::error::Error::source(error);
    while let Some(cause) = source.filter(|_| error.sqlstate().is_none()) {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}
