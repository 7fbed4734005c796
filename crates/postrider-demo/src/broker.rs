//! The broker used by the demo and the benchmarks: either the user's, or a private one that stops
//! with this process.

use std::time::Duration;

use postrider::{Error, SinkKind, SinkType};
use postrider_embedded::{BrokerKind, PrivateBroker};
use postrider_sinks::trial::{self, Trial};
use uuid::Uuid;

/// The timeout for deleting the destination.
const DELETE_TIMEOUT: Duration = Duration::from_secs(15);

/// A broker with a uniquely named destination.
pub(crate) struct Broker {
    pub(crate) sink: SinkType,
    pub(crate) trial: Box<dyn Trial>,
    destination: String,
    private: Option<PrivateBroker>,
}

/// Parses a sink name as a broker kind.
pub(crate) fn parse(word: &str) -> Result<BrokerKind, String> {
    match word {
        "kafka" => Ok(BrokerKind::Kafka),
        "mqtt" => Ok(BrokerKind::Mqtt),
        "nats" => Ok(BrokerKind::Nats),
        "rabbitmq" => Ok(BrokerKind::Rabbitmq),
        "redis" => Ok(BrokerKind::Redis),
        _ => Err("expected kafka, mqtt, nats, rabbitmq or redis".to_owned()),
    }
}

impl Broker {
    /// Connects to the broker at `url`, or starts a private one.
    pub(crate) async fn find(kind: BrokerKind, url: Option<&str>) -> Result<Self, String> {
        let wanted = kind.name().parse::<SinkKind>().map_err(|error| error.to_string())?;
        let Some(sink) = postrider_sinks::all().into_iter().find(|sink| sink.kind == wanted) else {
            let error = Error::missing_sink(wanted);
            return Err(format!("{error}; {}", error.hint().unwrap_or_default()));
        };

        let (url, private) = match url {
            Some(url) => (url.to_owned(), None),
            None => {
                let broker = PrivateBroker::start(kind).await.map_err(|error| error.to_string())?;
                (broker.url(), Some(broker))
            }
        };

        let name = format!("postrider-{}", Uuid::new_v4().simple());
        let trial = trial::open(sink.kind, &url, &name).await.map_err(|error| error.to_string())?;
        Ok(Self { sink, trial, destination: name, private })
    }

    /// Deletes the destination from the user's broker, or stops the private one. A failure is only
    /// a warning, because the run's result still holds.
    pub(crate) async fn close(self) {
        if self.private.is_some() {
            return;
        }

        let problem = match tokio::time::timeout(DELETE_TIMEOUT, self.trial.delete()).await {
            Ok(Ok(())) => return,
            Ok(Err(error)) => self.trial.settings().scrub(&error.to_string()),
            Err(_) => "timed out".to_owned(),
        };
        eprintln!("warning: could not delete `{}` from the broker: {problem}", self.destination);
    }
}
