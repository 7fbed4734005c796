//! PostgreSQL test helpers, for Postrider and for applications that use it. Add the crate to your
//! `[dev-dependencies]`, and begin each test with [`TestDatabase::create`].
//!
//! - [`TestDatabase`]: a fresh database for one test, so that all tests can run at the same time.
//! - [`TestServer`]: the server that tests use. That is the one in `POSTRIDER_TEST_DATABASE_URL`,
//!   or else a private one that starts automatically.
//! - [`wait_until`]: polls for a condition, and reports the last state when progress stops.
//! - [`Pooler`]: a PgBouncer in transaction mode between a program and the database.
//! - [`Proxy`]: injects network faults between a program and the database.
//!
//! To run handlers, list events and jobs, and let time pass, use the module `postrider::testing`.
//!
//! ```no_run
//! use postrider_testkit::{TestDatabase, wait_until};
//! use std::time::Duration;
//!
//! # async fn a_worker_drains_the_queue() {
//! let database = TestDatabase::create().await;
//! let client = database.client().await;
//! client.batch_execute("create table queue (id bigint)").await.unwrap();
//! // … start the worker on `database.url()` …
//! wait_until("the queue is empty", Duration::from_secs(10), async || {
//!     let row = client.query_one("select count(*) from queue", &[]).await.unwrap();
//!     match row.get::<_, i64>(0) {
//!         0 => Ok(()),
//!         left => Err(format!("{left} are left")),
//!     }
//! })
//! .await;
//! database.drop().await;
//! # }
//! ```
//!
//! # Panics
//!
//! The helpers panic on failure, with a message that says what failed and how to fix it. If
//! PostgreSQL is missing, the message says what to install.

mod connection;
mod database;
mod pooler;
mod port;
mod proxy;
mod savings;
mod server;
mod sweeper;
mod template;
mod tier;
mod url;
mod wait;

pub use database::TestDatabase;
pub use pooler::Pooler;
#[doc(hidden)]
pub use port::free_port;
pub use proxy::Proxy;
#[doc(hidden)]
pub use savings::{key_of_this_build, set_quick_password};
pub use server::TestServer;
#[doc(hidden)]
pub use tier::{by_tier, seeds_by_tier};
pub use wait::wait_until;
