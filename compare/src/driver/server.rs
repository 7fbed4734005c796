//! The private server, with a template database for each system.

use std::time::Duration;

use anyhow::{Result, ensure};
use postrider_compare::Connection as _;
use postrider_embedded::{PrivateServer, ServerOptions};
use sqlx::{AssertSqlSafe, PgConnection};
use tokio::time::timeout;

use crate::systems::System;

const INSTALL_TIMEOUT: Duration = Duration::from_secs(120);

const APPLICATION_TABLES: &str = "
    create table orders (
      id bigint generated always as identity primary key, customer text not null,
      created_at timestamptz not null default now());
    create table bare (payload jsonb not null)";

pub struct Server {
    server: PrivateServer,
    connection: PgConnection,
}

impl Server {
    /// Starts a server that waits for the disk at each commit, as in production.
    pub async fn start() -> Result<Self> {
        let server = PrivateServer::start(ServerOptions::new()).await?;
        Ok(Self { connection: PgConnection::open(&server.url()).await?, server })
    }

    pub fn version(&self) -> String {
        self.server.version().to_string()
    }

    /// Creates the system's template database.
    pub async fn install(&mut self, system: &System) -> Result<()> {
        self.execute(format!("create database \"{}\"", system.name)).await?;
        let url = self.url(system.name);
        PgConnection::open(&url).await?.run(APPLICATION_TABLES).await?;
        let mut install = system.command(&url)?;
        let status = timeout(INSTALL_TIMEOUT, install.arg("install").status()).await??;
        ensure!(status.success(), "its adapter failed ({status})");
        Ok(())
    }

    /// Replaces the previous run's database with a copy of the system's template. Returns its URL.
    pub async fn fresh_database(&mut self, system: &System) -> Result<String> {
        self.execute("drop database if exists run with (force)".to_owned()).await?;
        self.execute(format!("create database run template \"{}\"", system.name)).await?;
        self.execute("checkpoint".to_owned()).await?;
        Ok(self.url("run"))
    }

    pub async fn stop(self) -> Result<()> {
        drop(self.connection);
        Ok(self.server.stop().await?)
    }

    async fn execute(&mut self, sql: String) -> Result<()> {
        sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut self.connection).await?;
        Ok(())
    }

    fn url(&self, database: &str) -> String {
        let url = self.server.url();
        let (server, _) = url.rsplit_once('/').expect("the URL ends with a database");
        format!("{server}/{database}")
    }
}
