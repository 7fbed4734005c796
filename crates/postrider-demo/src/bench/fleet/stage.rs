//! The servers, databases and processes of the fleet benchmark. All end when the stage is dropped.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::{Duration, Instant};

use postrider::admin::{Admin, DatabaseState, FleetOverview};
use postrider::{Database, Schema, migrate};
use postrider_embedded::{PrivateServer, ServerOptions};
use postrider_harness::{Pipes, Process};
use tokio::process::{ChildStdin, ChildStdout};
use tokio_postgres::Client;

use crate::bench::BenchError;
use crate::bench::memory::resident_mb;

pub(super) const LIST: &str = "select name, url from registry where is_listed";
const PATIENCE: Duration = Duration::from_secs(600);

pub(super) struct Stage {
    pub(super) processes: Vec<(Process, ChildStdin)>,
    pub(super) main: Database,
    pub(super) admin: Admin,
    /// The fleet's databases by name. They alternate between the servers.
    pub(super) listed: BTreeMap<String, Database>,
    /// One for each server. The first is connected to the main database.
    pub(super) clients: [Client; 2],
    servers: [PrivateServer; 2],
}

impl Stage {
    pub(super) async fn new(databases: usize) -> Result<Self, BenchError> {
        let ((first, mut client), (second, other)) = tokio::try_join!(server(), server())?;
        migrate::apply(&mut client, &Schema::default()).await?;
        client.batch_execute("create table registry (name text, url text, is_listed bool)").await?;

        let servers = [first, second];
        let clients = [client, other];
        for number in 0..databases {
            let name = format!("d{number:04}");
            let on = number % 2;
            clients[on].batch_execute(&format!("create database {name} template model")).await?;
            let url = url_of(&servers[on], &name);
            clients[0].execute("insert into registry values ($1, $2)", &[&name, &url]).await?;
        }
        for client in &clients {
            client.batch_execute("checkpoint").await?;
        }

        let main = Database::without_environment(&servers[0].url())?;
        let admin = Admin::connect(&main, &Schema::default()).await?;
        let mut listed = BTreeMap::new();
        for row in clients[0].query("table registry", &[]).await? {
            listed.insert(row.get(0), Database::without_environment(row.get(1))?);
        }
        Ok(Self { processes: Vec::new(), main, admin, listed, clients, servers })
    }

    /// Starts this program on the main database, without the user's settings.
    pub(super) fn start(&mut self, arguments: &[&str]) -> Result<ChildStdout, BenchError> {
        let mut command = Command::new(std::env::current_exe().map_err(BenchError::from_display)?);
        command.args(arguments).env_clear().env("DATABASE_URL", self.servers[0].url());
        let started = Process::start(&mut command).map_err(BenchError::from_display)?;
        let (process, Pipes { input, output, .. }) = started;
        self.processes.push((process, input));
        Ok(output)
    }

    pub(super) async fn list_all(&self) -> Result<(), BenchError> {
        self.clients[0].batch_execute("update registry set is_listed = true").await?;
        self.until_asleep().await
    }

    pub(super) async fn until_asleep(&self) -> Result<(), BenchError> {
        self.until(|fleet| {
            let asleep = fleet.databases.iter().filter(|one| one.state == DatabaseState::Asleep);
            asleep.count() == self.listed.len()
        })
        .await
    }

    pub(super) async fn until(
        &self,
        is: impl Fn(&FleetOverview) -> bool,
    ) -> Result<(), BenchError> {
        until(async || Ok(is(&self.admin.fleet_overview().await?))).await
    }

    /// Returns the resident memory of all processes.
    pub(super) fn memory_mb(&self) -> Result<f64, BenchError> {
        self.processes.iter().map(|(process, _)| resident_mb(process.pid())).sum()
    }
}

/// Starts a server that has the migrated database `model`.
async fn server() -> Result<(PrivateServer, Client), BenchError> {
    let options = ServerOptions::new()
        .setting("shared_buffers", "1GB")
        .setting("max_wal_size", "4GB")
        .setting("checkpoint_timeout", "15min");
    let server = PrivateServer::start(options).await.map_err(BenchError::from_display)?;
    let client = Database::without_environment(&server.url())?.connect().await?;
    client.batch_execute("create database model").await?;

    let mut model = Database::without_environment(&url_of(&server, "model"))?.connect().await?;
    migrate::apply(&mut model, &Schema::default()).await?;
    Ok((server, client))
}

fn url_of(server: &PrivateServer, database: &str) -> String {
    format!("{}{database}", server.url().trim_end_matches("postgres"))
}

pub(super) async fn number(client: &Client, query: &str) -> Result<f64, BenchError> {
    Ok(client.query_one(&format!("select ({query})::float8"), &[]).await?.try_get(0)?)
}

pub(super) async fn until(
    holds: impl AsyncFn() -> Result<bool, BenchError>,
) -> Result<(), BenchError> {
    let began = Instant::now();
    while !holds().await? {
        if began.elapsed() > PATIENCE {
            return Err(BenchError::new("the fleet did not finish a step within ten minutes"));
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    Ok(())
}
