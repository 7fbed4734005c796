//! Starts the PostgreSQL servers of the tests, and drops the databases that tests leave on them.

use super::{Process, Service, State, is_set};
use crate::memory;
use anyhow::Context as _;
use postrider_embedded::{PrivateServer, ServerOptions, StartError};
use tokio_postgres::{Client, NoTls};

/// Where tests find PostgreSQL.
pub(crate) const URL_VARIABLE: &str = "POSTRIDER_TEST_DATABASE_URL";

/// Lists the databases of tests, without their templates.
const DATABASES: &str = "select datname::text from pg_database where datname ~ '^t_[0-9a-f]{16}$'";

/// Starts `count` servers, unless the environment names one.
pub(super) async fn start(count: usize) -> anyhow::Result<Service> {
    let service = |state| Service { name: "PostgreSQL", state };
    if is_set(URL_VARIABLE) {
        let location = format!("the server in {URL_VARIABLE}");
        return Ok(service(State::Configured { location }));
    }

    let mut options = ServerOptions::fast_and_unsafe();
    if memory::has_space() {
        options = options.temporary_in(memory::MEMORY);
    }

    let starts = (0..count).map(|_| PrivateServer::start(options.clone()));
    let servers = match futures_util::future::try_join_all(starts).await {
        Ok(servers) => servers,
        Err(StartError::Find(error)) => {
            return Ok(service(State::Missing { how: error.to_string() }));
        }
        Err(error) => return Err(error.into()),
    };
    for server in &servers {
        quicken_logins(&server.url()).await?;
    }

    Ok(service(State::Started {
        version: servers[0].version().to_string(),
        variables: vec![(URL_VARIABLE, servers[0].url())],
        process: Process::PostgreSql(servers),
    }))
}

/// Stores the owner's random password again, in the form that is quickest to check.
async fn quicken_logins(url: &str) -> anyhow::Result<()> {
    let config: tokio_postgres::Config = url.parse()?;
    let password = config.get_password().context("the private server has no password")?;
    postrider_testkit::set_quick_password(&connect(url).await?, "current_user", password).await;
    Ok(())
}

/// Drops the databases of tests from a server on which none is running. A thousand of them would
/// take nine gigabytes.
///
/// # Errors
///
/// If the server cannot be reached.
pub(crate) async fn drop_test_databases(url: &str) -> anyhow::Result<()> {
    let client = connect(url).await?;
    for row in client.query_typed(DATABASES, &[]).await? {
        // One that cannot be dropped, as with a prepared transaction, is deleted with the server.
        let drop = format!("drop database {} with (force)", row.get::<_, &str>(0));
        let _ = client.batch_execute(&drop).await;
    }
    Ok(())
}

async fn connect(url: &str) -> anyhow::Result<Client> {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await?;
    // The task ends when the client is dropped.
    tokio::spawn(connection);
    Ok(client)
}
