//! The private server, with a template database for each way in which a system is set up.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use postrider_compare::Connection as _;
use postrider_embedded::{PrivateServer, ServerOptions};
use postrider_testkit::Pooler;
use sqlx::{AssertSqlSafe, PgConnection};
use tokio::time::timeout;

use crate::case::Link;
use crate::kafka::Kafka;
use crate::systems::{Database, Receiver, Settings, System};
use crate::{adapter, distance};

const INSTALL_TIMEOUT: Duration = Duration::from_secs(120);

/// PgBouncer's server connections, and the prepared statements that it tracks from version 1.21 on.
const POOLER_CONNECTIONS: u16 = 20;
const POOLER_STATEMENTS: u16 = 200;

const APPLICATION_TABLES: &str = "
    create table orders (
      id bigint generated always as identity primary key, customer text not null,
      created_at timestamptz not null default now());
    create table bare (payload jsonb not null)";

/// A database with an active replication slot cannot be dropped, even by force.
const END_REPLICATION: &str =
    "select pg_terminate_backend(active_pid, 10000) from pg_replication_slots where active";

pub struct Server {
    server: PrivateServer,
    connection: PgConnection,
    templates: Vec<String>,
    // Each of these is started for the first run that needs it.
    kafka: Option<Kafka>,
    distant_port: Option<u16>,
    pooler: Option<Pooler>,
}

impl Server {
    /// Starts a server that waits for the disk at each commit, as in production.
    pub async fn start() -> Result<Self> {
        let server = PrivateServer::start(ServerOptions::new()).await?;
        let connection = PgConnection::open(&server.url()).await?;
        Ok(Self {
            server,
            connection,
            templates: Vec::new(),
            kafka: None,
            distant_port: None,
            pooler: None,
        })
    }

    pub fn version(&self) -> String {
        self.server.version().to_string()
    }

    pub fn port(&self) -> u16 {
        self.server.port()
    }

    pub fn pid(&self) -> Result<u32> {
        self.server.pid().context("the server has stopped")
    }

    /// Returns why the system cannot run on this server, if that is so.
    pub async fn obstacle(&mut self, system: &System) -> Result<Option<String>> {
        let Some((extension, package)) = system.extension() else { return Ok(None) };
        let query = sqlx::query("select from pg_available_extensions where name = $1");
        let found = query.bind(extension).fetch_optional(&mut self.connection).await?;
        let major = self.server.version().major();
        Ok(found.is_none().then(|| {
            format!(
                "this PostgreSQL lacks the extension {extension}. On Debian, install \
                 postgresql-{major}-{package}"
            )
        }))
    }

    /// Creates the system's template database unless it exists, and returns its name.
    pub async fn install(
        &mut self,
        system: &System,
        subscribers: u32,
        settings: Settings,
    ) -> Result<String> {
        let name = format!("{}-{subscribers}-{}", system.name, settings.name());
        if self.templates.contains(&name) {
            return Ok(name);
        }
        let url = self.replace(&name, "template1").await?;
        let database = Database { url, subscribers, settings, kafka_url: None };
        PgConnection::open(&database.url).await?.run(APPLICATION_TABLES).await?;
        let mut install = system.command(&database)?;
        let status = timeout(INSTALL_TIMEOUT, install.arg("install").status()).await??;
        ensure!(status.success(), "its adapter failed ({status})");
        self.templates.push(name.clone());
        Ok(name)
    }

    /// Replaces the previous run's database with a copy of the system's template.
    pub async fn fresh_database(
        &mut self,
        system: &System,
        subscribers: u32,
        settings: Settings,
    ) -> Result<Database> {
        adapter::all_ended().await?;
        self.execute(END_REPLICATION.to_owned()).await?;

        if system.receiver() == Some(Receiver::Kafka) && self.kafka.is_none() {
            self.kafka = Some(Kafka::start().await.context("cannot start Kafka")?);
        }
        let kafka_url = self.kafka.as_ref().map(|kafka| kafka.url.clone());

        let template = self.install(system, subscribers, settings).await?;
        let url = self.replace("run", &template).await?;
        self.execute("checkpoint".to_owned()).await?;
        Ok(Database { url, subscribers, settings, kafka_url })
    }

    /// Returns the URL that reaches a database of this server over a link.
    pub async fn url_over(&mut self, link: Link, database: &Database) -> Result<String> {
        match link {
            Link::Direct => Ok(database.url.clone()),
            Link::Far => {
                let port = match self.distant_port {
                    Some(port) => port,
                    None => *self.distant_port.insert(distance::start(self.port())?),
                };
                Ok(database.url.replace(&format!(":{}/", self.port()), &format!(":{port}/")))
            }
            Link::Pooler => {
                let pooler = match self.pooler.take() {
                    Some(pooler) => pooler,
                    None => {
                        Pooler::start(&database.url, POOLER_CONNECTIONS, POOLER_STATEMENTS).await
                    }
                };
                Ok(self.pooler.insert(pooler).url_through(&database.url))
            }
        }
    }

    pub async fn set_autovacuum(&mut self, is_on: bool) -> Result<()> {
        self.execute(format!("alter system set autovacuum = {is_on}")).await?;
        self.execute("select pg_reload_conf()".to_owned()).await
    }

    pub async fn stop(self) -> Result<()> {
        // The results are still worth reporting.
        adapter::all_ended().await.unwrap_or_else(|error| eprintln!("{error}"));

        drop(self.connection);
        Ok(self.server.stop().await?)
    }

    /// Creates a database anew, and returns its URL.
    async fn replace(&mut self, name: &str, template: &str) -> Result<String> {
        self.execute(format!("drop database if exists \"{name}\" with (force)")).await?;
        self.execute(format!("create database \"{name}\" template \"{template}\"")).await?;
        Ok(self.url(name))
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
