//! Finds or starts the services that tests run against.
//!
//! PostgreSQL is required: without it the run ends immediately. Brokers start concurrently with it.
//! A missing broker is reported with installation instructions, and the tests that need it fail
//! instead of being skipped.

mod kafka;
mod moto;
pub(crate) mod postgresql;

use anyhow::bail;
use postrider_embedded::{BrokerError, BrokerKind, PrivateBroker, PrivateServer};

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
    PostgreSql(Vec<PrivateServer>),
    // Boxed, because they are much larger than the other variants of `State`.
    Broker(Box<PrivateBroker>),
    Kafka(Box<tokio::process::Child>),
    Moto(Box<tokio::process::Child>),
}

/// All services of one run. They stop when this is dropped, too.
#[derive(Debug)]
pub(crate) struct Services(Vec<Service>);

/// Starts the services that are not configured in the environment, and prints one status line for
/// each: so many `servers` of PostgreSQL, and the brokers only if `with_brokers` is set.
///
/// # Errors
///
/// If PostgreSQL is missing, or an installed service fails to start.
pub(crate) async fn start(servers: usize, with_brokers: bool) -> anyhow::Result<Services> {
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

    let (postgresql, brokers) = tokio::try_join!(postgresql::start(servers), brokers)?;
    let services = Services(std::iter::once(postgresql).chain(brokers).collect());

    for service in &services.0 {
        eprintln!("{}", service.report());
    }

    if let Some(Service { name, state: State::Missing { how } }) = services.0.first() {
        bail!("tests need {name}, which is missing: {how}");
    }

    Ok(services)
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

    /// Returns the process id and the URL of each PostgreSQL server that this run started.
    pub(crate) fn servers(&self) -> impl Iterator<Item = (u32, String)> {
        let servers = self.0.iter().flat_map(|service| match &service.state {
            State::Started { process: Process::PostgreSql(servers), .. } => servers.as_slice(),
            _ => &[],
        });
        servers.filter_map(|server| Some((server.pid()?, server.url())))
    }

    /// Stops the services that this run started.
    ///
    /// # Errors
    ///
    /// When a service does not stop or leaves something behind.
    pub(crate) async fn stop(self) -> anyhow::Result<()> {
        for service in self.0 {
            match service.state {
                State::Started { process: Process::PostgreSql(servers), .. } => {
                    for server in servers {
                        server.stop().await?;
                    }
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
