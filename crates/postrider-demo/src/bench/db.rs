//! The benchmark database. Only the schemas `ceiling` (the hand-written baseline) and
//! `postrider_bench` are touched.

use std::time::Duration;

use postrider::{Database, Engine, EngineBuilder, EventType, Schema, migrate};
use postrider_embedded::{PrivateServer, ServerOptions};
use tokio_postgres::Client;

use super::BenchError;
use super::load::Script;

const SCHEMA: &str = "postrider_bench";

/// A database prepared for benchmarks. Owns the private server, if there is one.
pub(crate) struct BenchDb {
    pub(crate) database: Database,
    pub(crate) client: Client,
    pub(crate) schema: Schema,
    server: Option<PrivateServer>,
}

impl BenchDb {
    /// Uses the given database or starts a private server, and recreates the tables.
    pub(crate) async fn new(url: Option<&str>) -> Result<Self, BenchError> {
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
        let database = database.pool_size(16);
        let mut client = database.connect().await?;
        let schema = Schema::new(SCHEMA)?;
        client.batch_execute("set client_min_messages = error").await?;
        client.batch_execute("drop schema if exists postrider_bench cascade").await?;
        let ceiling = include_str!("../../bench/ceiling/schema.sql");
        Script::new(ceiling, "", &[]).run_once(&client).await?;
        client.batch_execute("reset search_path").await?;
        migrate::apply(&mut client, &schema).await?;
        Ok(Self { database, client, schema, server })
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

    /// Drops the schemas and stops the private server, if there is one.
    pub(crate) async fn close(self) -> Result<(), BenchError> {
        self.client.batch_execute("drop schema if exists postrider_bench, ceiling cascade").await?;
        if let Some(server) = self.server {
            server.stop().await.map_err(BenchError::from_display)?;
        }
        Ok(())
    }
}
