//! Helpers for the tests of an application: what it recorded and enqueued, and the passing of time.
//!
//! A test uses a real PostgreSQL, and the crate `postrider-testkit` gives each test a database. No
//! engine runs in the background. The test calls [`crate::EngineBuilder::run_due`] to run the
//! handlers, and [`Testing::advance_time`] instead of sleeping.
//!
//! Write one function that returns the application's builder, here `shop`, and use it both in
//! `main` and in tests. Handlers see only what the test has committed. In a `#[sqlx::test]`, begin
//! with `Testing::with_pool`.
//!
//! ```no_run
//! # async fn example(url: &str, shop: impl Fn(postrider::Database) -> postrider::EngineBuilder)
//! # -> Result<(), Box<dyn std::error::Error>> {
//! use postrider::testing::Testing;
//! use postrider::{Database, Schema};
//! use std::time::Duration;
//!
//! let database = Database::new(url)?;
//! shop(database.clone()).migrate_on_start().declare_only().await?;
//! let testing = Testing::new(&database, &Schema::default());
//!
//! let mut client = database.connect().await?;
//! let mut transaction = client.transaction().await?;
//! // … place an order in the transaction …
//! assert_eq!(testing.recorded(&mut transaction).await?[0].event_type, "order.placed");
//! transaction.commit().await?;
//!
//! assert_eq!(shop(database.clone()).run_due().await?.completed, 1);
//! testing.advance_time(Duration::from_secs(3_600)).await?;
//! assert_eq!(shop(database).run_due().await?.failed, 0);
//! # Ok(())
//! # }
//! ```

use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::sql::calls::{self, Call};
use crate::{Database, Error, ErrorKind, Headers, JobState, Schema, Transaction};

/// An event that the application recorded.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct RecordedEvent {
    /// The id.
    pub id: Uuid,
    /// The type.
    #[serde(rename = "type")]
    pub event_type: String,
    /// What the event is about.
    pub subject: String,
    /// The ordering key.
    pub key: String,
    /// The owning tenant.
    pub tenant: String,
    /// The payload, or null if it is not JSON.
    #[serde(default)]
    pub data: Value,
    /// The headers.
    pub headers: Headers,
}

/// A job that the application enqueued.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct EnqueuedJob {
    /// The id.
    pub id: i64,
    /// The job kind.
    pub kind: String,
    /// The arguments.
    pub arguments: Value,
    /// The owning tenant.
    pub tenant: String,
    /// The key, if any.
    pub key: Option<String>,
    /// The state.
    pub state: JobState,
    /// When it is due, unless it has finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub due_at: Option<OffsetDateTime>,
    /// The output of a completed job, or null.
    pub output: Value,
    /// The headers.
    #[serde(default)]
    pub headers: Headers,
}

/// The helpers for one test database; [the module](self) has an example. They need the privileges
/// of the schema's owner.
///
/// Those that change data work only in a database that has the word `test` in its name, such as
/// `shop_test`, or that `postrider-testkit` has made.
#[derive(Debug, Clone)]
pub struct Testing {
    database: Database,
    schema: Schema,
}

impl Testing {
    /// Creates the helpers. Nothing connects yet.
    #[must_use]
    pub fn new(database: &Database, schema: &Schema) -> Self {
        Self { database: database.clone(), schema: schema.clone() }
    }

    /// Installs Postrider's schema in the database of a pool, such as the one that `#[sqlx::test]`
    /// gives a test, and creates the helpers for it.
    ///
    /// # Errors
    /// Those of [`migrate::apply`](crate::migrate::apply), and if the database cannot be reached.
    #[cfg(feature = "sqlx")]
    pub async fn with_pool(pool: &sqlx::PgPool) -> Result<Self, Error> {
        let testing = Self::new(&Database::try_from(pool)?, &Schema::default());
        crate::migrate::apply(&mut testing.database.connect().await?, &testing.schema).await?;
        Ok(testing)
    }

    /// Returns all events that the transaction sees, its own included, oldest first.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn recorded<T: Transaction>(
        &self,
        transaction: &mut T,
    ) -> Result<Vec<RecordedEvent>, Error> {
        self.list(transaction, calls::Recorded.into()).await
    }

    /// Returns all enqueued jobs that the transaction sees, finished or not, oldest first.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn enqueued<T: Transaction>(
        &self,
        transaction: &mut T,
    ) -> Result<Vec<EnqueuedJob>, Error> {
        self.list(transaction, calls::Enqueued.into()).await
    }

    /// Lets time pass for delays, sleeps, waits, backoffs, rates, unique keys, deadlines and ticks.
    /// Then call [`run_due`](crate::EngineBuilder::run_due) to run what has become due.
    ///
    /// It moves the waiting work back in time, so no clock changes. A backoff varies by a tenth, so
    /// advance a little further than it lasts.
    ///
    /// Call it while no engine runs. With a running engine, use
    /// [`Handle::advance_clock`](crate::Handle::advance_clock).
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for over ten years, or unless the word `test` is in the database's
    /// name or the test kit made it.
    pub async fn advance_time(&self, by: Duration) -> Result<(), Error> {
        let milliseconds = i64::try_from(by.as_millis()).unwrap_or(i64::MAX).to_string();
        self.change(calls::AdvanceTime { milliseconds: Some(&milliseconds) }.into()).await
    }

    /// Deletes all events, jobs, periodic jobs and schedules. Other declarations stay.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] unless it is a test database, as for [`Testing::advance_time`].
    pub async fn clear(&self) -> Result<(), Error> {
        self.change(calls::ClearWork.into()).await
    }

    /// Refuses a database that is not for tests.
    pub(crate) async fn require_test_database(&self) -> Result<(), Error> {
        self.change(calls::RequireTestDatabase.into()).await
    }

    async fn list<T: Transaction, Item: DeserializeOwned>(
        &self,
        transaction: &mut T,
        call: Call<'_>,
    ) -> Result<Vec<Item>, Error> {
        let sql = self.schema.render(call.template());
        let text = transaction.call(&sql, &call.values).await?.unwrap_or_default();
        serde_json::from_str(&text).map_err(|why| Error::new(ErrorKind::Bug, why.to_string()))
    }

    async fn change(&self, call: Call<'_>) -> Result<(), Error> {
        let client = self.database.connect().await?;
        crate::migrate::require_current(&client, &self.schema).await?;

        client.query_typed(&self.schema.render(call.template()), &call.typed()).await?;
        Ok(())
    }
}
