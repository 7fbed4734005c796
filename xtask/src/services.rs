//! Finds or starts the services that tests run against.
//!
//! PostgreSQL is required: without it the run ends immediately. Brokers start concurrently with it.
//! A missing broker is reported with installation instructions, and the tests that need it fail
//! instead of being skipped.

mod databases;
mod kafka;
mod moto;

use anyhow::{Context as _, bail};
use postrider_embedded::{
    BrokerError, BrokerKind, PrivateBroker, PrivateServer, ServerOptions, StartError,
};
use tokio::task::JoinHandle;

/// Where tests find PostgreSQL.
const DATABASE_VARIABLE: &str = "POSTRIDER_TEST_DATABASE_URL";
/// A file system in memory, on Linux.
const MEMORY: &str = "/dev/shm";
/// The free space that the server for the tests may need, with room to spare.
const SERVER_BYTES: u128 = 6 << 30;

/// One service.
#[derive(Debug)]
struct Service {
    name: &'static str,
    state: State,
}

#[derive(Debug)]
enum State {
    /// Running externally, and configured in the environment.
    Configured { location: String },
    /// Started by this run, and stopped at its end.
    Started { version: String, variables: Vec<(&'static str, String)>, process: Process },
    /// Not installed. `how` has the installation instructions.
    Missing { how: String },
}

/// A process that we have to stop.
#[derive(Debug)]
enum Process {
    // Boxed, because they are much larger than the other variants of `State`.
    PostgreSql(Box<PrivateServer>, JoinHandle<()>),
    Broker(Box<PrivateBroker>),
    Kafka(Box<tokio::process::Child>),
    Moto(Box<tokio::process::Child>),
}

/// All services of one run. They stop when this is dropped, too.
#[derive(Debug)]
pub(crate) struct Services(Vec<Service>);

/// Starts the services that are not configured in the environment, and prints one status line for
/// each. Brokers are started only if `with_brokers` is set.
///
/// # Errors
///
/// If PostgreSQL is missing, or an installed service fails to start.
pub(crate) async fn start(with_brokers: bool) -> anyhow::Result<Services> {
    let brokers = async {
        if !with_brokers {
            return Ok(Vec::new());
        }
        let (kafka, nats, redis, mqtt, rabbitmq, moto) = tokio::try_join!(
            kafka::start(),
            broker(BrokerKind::Nats, "POSTRIDER_TEST_NATS_URL"),
            broker(BrokerKind::Redis, "POSTRIDER_TEST_REDIS_URL"),
            broker(BrokerKind::Mqtt, "POSTRIDER_TEST_MQTT_URL"),
            broker(BrokerKind::Rabbitmq, "POSTRIDER_TEST_RABBITMQ_URL"),
            moto::start(),
        )?;
        Ok(vec![kafka, nats, redis, mqtt, rabbitmq, moto])
    };

    let (postgresql, brokers) = tokio::try_join!(postgresql(), brokers)?;
    let services = Services(std::iter::once(postgresql).chain(brokers).collect());

    for service in &services.0 {
        eprintln!("{}", service.report());
    }

    if let Some(Service { name, state: State::Missing { how } }) = services.0.first() {
        bail!("tests need {name}, which is missing: {how}");
    }

    Ok(services)
}

async fn postgresql() -> anyhow::Result<Service> {
    let service = |state| Service { name: "PostgreSQL", state };
    if is_set(DATABASE_VARIABLE) {
        return Ok(service(State::Configured {
            location: format!("the server in {DATABASE_VARIABLE}"),
        }));
    }

    let server = match PrivateServer::start(server_options()).await {
        Ok(server) => server,
        Err(StartError::Find(error)) => {
            return Ok(service(State::Missing { how: error.to_string() }));
        }
        Err(error) => return Err(error.into()),
    };
    quicken_logins(&server.url()).await?;

    let cleanup = tokio::spawn(databases::tidy_up(server.url()));
    Ok(service(State::Started {
        version: server.version().to_string(),
        variables: vec![(DATABASE_VARIABLE, server.url())],
        process: Process::PostgreSql(Box::new(server), cleanup),
    }))
}

/// Stores the owner's random password again, in the form that is quickest to check.
async fn quicken_logins(url: &str) -> anyhow::Result<()> {
    let config: tokio_postgres::Config = url.parse()?;
    let (client, connection) = config.connect(tokio_postgres::NoTls).await?;
    // The task ends when the client is dropped.
    tokio::spawn(connection);

    let password = config.get_password().context("the private server has no password")?;
    postrider_testkit::set_quick_password(&client, "current_user", password).await;
    Ok(())
}

/// Keeps the server's files in memory if there is room. Each test copies and deletes a thousand of
/// them, which on a disk takes a tenth of the whole run.
fn server_options() -> ServerOptions {
    let free = nix::sys::statvfs::statvfs(MEMORY)
        .map(|memory| u128::from(memory.blocks_available()) * u128::from(memory.fragment_size()));
    if free.is_ok_and(|bytes| bytes >= SERVER_BYTES) {
        ServerOptions::fast_and_unsafe().temporary_in(MEMORY)
    } else {
        ServerOptions::fast_and_unsafe()
    }
}

/// Starts a private broker, unless `variable` names one.
async fn broker(kind: BrokerKind, variable: &'static str) -> anyhow::Result<Service> {
    let service = |state| Service { name: kind.name(), state };
    if is_set(variable) {
        return Ok(service(State::Configured { location: format!("the one in {variable}") }));
    }

    match PrivateBroker::start(kind).await {
        Ok(broker) => Ok(service(State::Started {
            version: format!("at {}", broker.url()),
            variables: vec![(variable, broker.url())],
            process: Process::Broker(Box::new(broker)),
        })),
        Err(BrokerError::Missing { how, .. }) => {
            Ok(service(State::Missing { how: how.to_owned() }))
        }
        Err(error) => Err(error.into()),
    }
}

/// Returns whether an environment variable has a value.
fn is_set(variable: &str) -> bool {
    std::env::var_os(variable).is_some_and(|value| !value.is_empty())
}

impl Services {
    /// Returns the environment variables that point tests to the services that this run started.
    pub(crate) fn environment(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let variables = self.0.iter().flat_map(|service| match &service.state {
            State::Started { variables, .. } => variables.as_slice(),
            State::Configured { .. } | State::Missing { .. } => &[],
        });
        variables.map(|(name, value)| (*name, value.as_str()))
    }

    /// Stops the services that this run started.
    ///
    /// # Errors
    ///
    /// When a service does not stop or leaves something behind.
    pub(crate) async fn stop(self) -> anyhow::Result<()> {
        for service in self.0 {
            match service.state {
                State::Started { process: Process::PostgreSql(server, cleanup), .. } => {
                    cleanup.abort();
                    server.stop().await?;
                }
                State::Started { process: Process::Broker(broker), .. } => broker.stop().await?,
                State::Started { process: Process::Kafka(mut child), .. } => {
                    // Waiting closes the broker's input, which stops it.
                    child.wait().await?;
                }
                State::Started { process: Process::Moto(mut child), .. } => child.kill().await?,
                State::Configured { .. } | State::Missing { .. } => {}
            }
        }
        Ok(())
    }
}

impl Service {
    fn report(&self) -> String {
        let name = self.name;
        match &self.state {
            State::Configured { location } => format!("{name}: found, {location}"),
            State::Started { version, .. } => format!("{name}: started, {version}"),
            State::Missing { how } => {
                format!("{name}: missing, so tests which need it fail; {how}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_service_reports_the_consequence_and_how_to_install_it() {
        let state = State::Missing { how: "install it".to_owned() };
        let service = Service { name: "Broker", state };
        let expected = "Broker: missing, so tests which need it fail; install it";
        assert_eq!(service.report(), expected);
    }

    #[test]
    fn a_configured_service_needs_no_variable() {
        let configured = State::Configured { location: "elsewhere".to_owned() };
        let services = Services(vec![Service { name: "Broker", state: configured }]);
        assert_eq!(services.environment().count(), 0);
    }
}
