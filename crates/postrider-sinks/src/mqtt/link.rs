//! A connection to a broker, and the acknowledgements that belong to what was sent on it.
//!
//! How it fails: with the client's error, or after [`ANSWER_MAX`] of silence. Invariant: the client
//! itself never sends again: it would do so on its next connection, so a link that has failed is
//! dropped with it.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider_core::{HandlerError, Invalid, Settings};
use rumqttc::v5::mqttbytes::v5::{ConnectReturnCode, Packet, PubAckReason, Publish};
use rumqttc::v5::{AsyncClient, ConnectionError, Event, EventLoop, MqttOptions};
use rumqttc::{Outgoing, TlsConfiguration, Transport};
use tokio::time::timeout;
use uuid::Uuid;

use crate::broker_url::{BrokerUrl, CHECK_LOGIN};
use crate::certificates::{CaFile, with_advice};

/// How long the broker may be silent while an acknowledgement is missing.
const ANSWER_MAX: Duration = Duration::from_secs(10);
/// After this long without a message a connection is made anew: nobody has listened on it.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// How long the broker keeps a silent connection; longer than we use one.
const KEEP_ALIVE: Duration = Duration::from_secs(90);
/// The largest packet of the protocol.
const PACKET_BYTES_MAX: usize = 268_435_455;

/// Where the broker is, and how to be let in.
pub(crate) struct Address {
    broker: BrokerUrl,
    uses_tls: bool,
    ca_file: CaFile,
}

impl Address {
    pub(crate) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let broker = BrokerUrl::parse(settings.text("url"))?;
        if !matches!(broker.url.path(), "" | "/") {
            return Err(Invalid::new("url", "has a path; the topic belongs in `topic`"));
        }
        let uses_tls = broker.url.scheme() == "mqtts";
        Ok(Self { broker, uses_tls, ca_file: CaFile::of(settings, uses_tls)? })
    }

    pub(crate) fn options(&self) -> Result<MqttOptions, Invalid> {
        // Brokers end the older of two connections with one name.
        let name = format!("postrider-{}", Uuid::new_v4().simple());
        let port = self.broker.url.port().unwrap_or(if self.uses_tls { 8883 } else { 1883 });
        let mut options = MqttOptions::new(name, self.broker.host(), port);
        options.set_keep_alive(KEEP_ALIVE);
        if self.uses_tls {
            let config = self.ca_file.client_config()?;
            options.set_transport(Transport::Tls(TlsConfiguration::Rustls(Arc::new(config))));
        }
        if let Some((user, password)) = &self.broker.login {
            options.set_credentials(user, password);
        }
        Ok(options)
    }
}

/// Why connecting failed, with the remedy where it is known.
fn describe(error: &ConnectionError) -> String {
    match error {
        ConnectionError::ConnectionRefused(
            code @ (ConnectReturnCode::BadUserNamePassword | ConnectReturnCode::NotAuthorized),
        ) => format!("the broker refused the login ({code:?}); {CHECK_LOGIN}"),
        _ => with_advice(error),
    }
}

/// A connection that was accepted.
pub(super) struct Link {
    client: AsyncClient,
    events: EventLoop,
    used_at: Instant,
    /// The largest packet that the broker takes, in bytes.
    pub(super) packet_bytes_max: usize,
}

impl Link {
    /// Connects; `capacity` is how many messages can be handed over at once.
    pub(super) async fn connect(address: &Address, capacity: usize) -> Result<Self, HandlerError> {
        let (client, mut events) = AsyncClient::new(address.options()?, capacity);
        let accepted = match timeout(ANSWER_MAX, events.poll()).await {
            Ok(Ok(Event::Incoming(Packet::ConnAck(accepted)))) => accepted,
            Ok(Ok(event)) => return Err(format!("the broker began with {event:?}").into()),
            Ok(Err(error)) => return Err(describe(&error).into()),
            Err(_) => return Err("the broker does not answer".into()),
        };
        let limit = accepted.properties.and_then(|properties| properties.max_packet_size);
        let packet_bytes_max = limit.map_or(PACKET_BYTES_MAX, |limit| limit as usize);
        Ok(Self { client, events, used_at: Instant::now(), packet_bytes_max })
    }

    /// Whether it was used lately.
    pub(super) fn is_fresh(&self) -> bool {
        self.used_at.elapsed() < IDLE_MAX
    }

    /// Publishes messages in their order, and tells of each acknowledgement by the index of its
    /// message.
    pub(super) async fn publish(
        &mut self,
        messages: Vec<(usize, Publish)>,
        acknowledged: impl Fn(usize, PubAckReason),
    ) -> Result<(), HandlerError> {
        let mut unsent = VecDeque::with_capacity(messages.len());
        for (index, message) in messages {
            let topic = String::from_utf8_lossy(&message.topic).into_owned();
            let properties = message.properties.unwrap_or_default();
            let (qos, payload) = (message.qos, message.payload);
            self.client.try_publish_with_properties(topic, qos, false, payload, properties)?;
            unsent.push_back(index);
        }
        let mut waiting = HashMap::new();
        while !unsent.is_empty() || !waiting.is_empty() {
            let Ok(event) = timeout(ANSWER_MAX, self.events.poll()).await else {
                return Err("the broker does not acknowledge".into());
            };
            match event? {
                // The client numbers messages in the order in which it was given them.
                Event::Outgoing(Outgoing::Publish(number)) => {
                    waiting.extend(unsent.pop_front().map(|index| (number, index)));
                }
                Event::Incoming(Packet::PubAck(answer)) => {
                    if let Some(index) = waiting.remove(&answer.pkid) {
                        acknowledged(index, answer.reason);
                    }
                }
                _ => {}
            }
        }
        self.used_at = Instant::now();
        Ok(())
    }
}
