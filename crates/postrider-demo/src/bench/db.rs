//! The benchmark database. Only the schemas `ceiling` (the hand-written baseline) and
//! `postrider_bench` are touched, and only if they carry the marker comment. One benchmark runs per
//! database at a time.

use std::time::Duration;

use postrider::{Database, Engine, EngineBuilder, EventType, Schema, migrate};
use postrider_embedded::{PrivateServer, ServerOptions};
use tokio_postgres::Client;

use super::BenchError;
use super::load::Script;

const SCHEMA: &str = "postrider_bench";
/// The comment that identifies the benchmark's schemas. Set by `create.sql`.
const MARK: &str = "Created by `postrider bench`; dropped when it ends.";
const DROP_DAYS: &str = include_str!("../../bench/drop_days.sql");
const DROP: &str = include_str!("../../bench/drop.sql");

/// A database prepared for benchmarks. Owns the private server, if there is one.
pub(crate) struct BenchDb {
    pub(crate) database: Database,
    pub(crate) client: Client,
    pub(crate) schema: Schema,
    /// Holds the lock against other benchmarks, and stays idle so that it can always clean up.
    control: Client,
    /// The `application_name` prefix of this run's connections.
    run: String,
    server: Option<PrivateServer>,
}

impl BenchDb {
    /// Uses the given database or starts a private server, and creates the empty schemas.
    pub(crate) async fn open(url: Option<&str>) -> Result<Self, BenchError> {
        let (server, database) = match url {
            Some(url) => (None, Database::new(url)?),
            None => {
                let options = ServerOptions::new()
                    .setting("shared_buffers", "512MB")
                    .setting("max_wal_size", "4GB")
                    .setting("checkpoint_timeout", "15min");
                let server =
                    PrivateServer::start(options).await.map_err(BenchError::from_display)?;
                let database = Database::without_environment(&server.url())?;
                (Some(server), database)
            }
        };

        let run = format!("postrider-bench-{}", &uuid::Uuid::new_v4().simple().to_string()[..8]);
        let database = database.pool_size(16).with_application_name(&run);
        let control = database.connect().await?;
        let client = database.connect().await?;

        check_ownership(&control).await?;
        control.batch_execute(DROP_DAYS).await?;
        control.batch_execute(DROP).await?;
        control.batch_execute(include_str!("../../bench/create.sql")).await?;
        Ok(Self { database, client, schema: Schema::new(SCHEMA)?, control, run, server })
    }

    /// Creates the baseline's tables and Postrider's.
    pub(crate) async fn create_tables(&mut self) -> Result<(), BenchError> {
        self.client.batch_execute("set client_min_messages = error").await?;
        let ceiling = include_str!("../../bench/ceiling/schema.sql");
        Script::new(ceiling, "", &[]).run_once(&self.client).await?;
        self.client.batch_execute("reset search_path").await?;
        migrate::apply(&mut self.client, &self.schema).await?;
        Ok(())
    }

    /// Replaces the baseline's tables with a second installation, and returns its schema.
    pub(crate) async fn install_as_baseline(&mut self) -> Result<Schema, BenchError> {
        let empty = "drop schema ceiling cascade; create schema ceiling";
        self.client
            .batch_execute(&format!("{empty}; comment on schema ceiling is '{MARK}'"))
            .await?;
        let schema = Schema::new("ceiling")?;
        migrate::apply(&mut self.client, &schema).await?;
        Ok(schema)
    }

    /// Updates the planner statistics of Postrider's tables.
    pub(crate) async fn analyze(&self) -> Result<(), BenchError> {
        Ok(self.client.batch_execute(include_str!("../../bench/analyze.sql")).await?)
    }

    /// Returns an engine builder for the benchmark schema, with the event types declared.
    pub(crate) fn engine(&self) -> Result<EngineBuilder, BenchError> {
        Ok(Engine::builder(self.database.clone())
            .schema(self.schema.clone())
            .declare(EventType::new("order.placed")?)
            .declare(EventType::new("corpus.note.changed")?))
    }

    /// Parses a script for the benchmark schema.
    pub(crate) fn script(&self, text: &str, values: &[(&str, i64)]) -> Script {
        Script::new(text, &self.schema.quoted(), values)
    }

    /// Runs a query that returns one number.
    pub(crate) async fn number(&self, text: &str) -> Result<f64, BenchError> {
        let text = text.replace("{schema}", &self.schema.quoted());
        Ok(self.client.query_one(&text, &[]).await?.try_get(0)?)
    }

    /// Polls a query until it returns false.
    pub(crate) async fn until_false(&self, text: &str, limit: Duration) -> Result<(), BenchError> {
        let text = text.replace("{schema}", &self.schema.quoted());
        let deadline = std::time::Instant::now() + limit;
        loop {
            let left: bool = self.client.query_one(&text, &[]).await?.try_get(0)?;
            if !left {
                return Ok(());
            }
            if std::time::Instant::now() > deadline {
                return Err(BenchError::new("timed out waiting for the work to finish"));
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Ends this run's connections, drops the schemas and stops any private server.
    pub(crate) async fn close(self) -> Result<(), BenchError> {
        let connections = format!("{}%", self.run);
        self.control.execute(include_str!("../sql/backends_end.sql"), &[&connections]).await?;
        self.control.batch_execute(DROP_DAYS).await?;
        self.control.batch_execute(DROP).await?;
        if let Some(server) = self.server {
            server.stop().await.map_err(BenchError::from_display)?;
        }
        Ok(())
    }
}

/// Checks that no other benchmark is running and that a benchmark created any existing schemas.
async fn check_ownership(control: &Client) -> Result<(), BenchError> {
    let lock = control.query_one(include_str!("../../bench/lock.sql"), &[]).await?;
    if !lock.try_get::<_, bool>(0)? {
        return Err(BenchError::new(
            "another `postrider bench` is running in this database\n\
             hint: wait for it to finish, or use another database",
        ));
    }

    let names: &[&str] = &[SCHEMA, "ceiling"];
    for row in control.query(include_str!("../sql/schemas.sql"), &[&names, &MARK]).await? {
        let name: &str = row.try_get("name")?;
        let is_ours: bool = row.try_get("ours")?;
        if !is_ours {
            return Err(BenchError::new(format!(
                "the schema `{name}` exists in this database and is not marked as a benchmark's; \
                 nothing was changed\n\
                 hint: choose another database with --database-url, or drop that schema if an \
                 earlier benchmark left it"
            )));
        }
    }
    Ok(())
}
