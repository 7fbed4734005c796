//! An MQTT connection that matches acknowledgements to the messages sent on it.
//!
//! Operations time out after [`RESPONSE_TIMEOUT`] of silence. A failed link is dropped with its
//! client, which would otherwise resend messages after reconnecting.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider_core::{Answers, HandlerError, Invalid, Settings};
use rumqttc::v5::mqttbytes::v5::{ConnectReturnCode, Packet, PubAckReason, Publish};
use rumqttc::v5::{AsyncClient, ConnectionError, Event, EventLoop, MqttOptions};
use rumqttc::{Outgoing, TlsConfiguration, Transport};
use tokio::time::timeout;
use uuid::Uuid;

use crate::broker_url::BrokerUrl;
use crate::certificates::CaFile;
use crate::client_certificate::ClientCertificate;

/// How long the broker may be silent while an acknowledgement is outstanding.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// A connection that is idle this long is replaced, because it has not been polled.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// The keep-alive interval. Longer than any idle connection is reused.
const KEEP_ALIVE: Duration = Duration::from_secs(90);
/// The protocol's maximum packet size.
const PACKET_BYTES_MAX: usize = 268_435_455;

/// The broker's address, credentials and TLS settings.
pub(crate) struct Address {
    broker: BrokerUrl,
    uses_tls: bool,
    ca_file: CaFile,
    certificate: ClientCertificate,
}

impl Address {
    pub(crate) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let broker = BrokerUrl::parse(settings.text("url"))?;
        if !matches!(broker.url.path(), "" | "/") {
            return Err(Invalid::new("url", "has a path; the topic belongs in `topic`"));
        }

        let uses_tls = broker.url.scheme() == "mqtts";
        Ok(Self {
            broker,
            uses_tls,
            ca_file: CaFile::of(settings, uses_tls)?,
            certificate: ClientCertificate::of(settings, uses_tls)?,
        })
    }

    pub(crate) fn options(&self) -> Result<MqttOptions, Invalid> {
        // Brokers close the older of two connections with the same client id.
        let name = format!("postrider-{}", Uuid::new_v4().simple());
        let port = self.broker.url.port().unwrap_or(if self.uses_tls { 8883 } else { 1883 });
        let mut options = MqttOptions::new(name, self.broker.host(), port);
        options.set_keep_alive(KEEP_ALIVE);

        if self.uses_tls {
            let config = self.certificate.client_config(&self.ca_file)?;
            options.set_transport(Transport::Tls(TlsConfiguration::Rustls(Arc::new(config))));
        }
        if let Some((user, password)) = &self.broker.login {
            options.set_credentials(user, password);
        }
        Ok(options)
    }

    /// Describes a connection error, with a hint where there is one.
    fn describe(&self, error: &ConnectionError) -> String {
        use ConnectReturnCode::{BadUserNamePassword, Banned, NotAuthorized};
        match error {
            ConnectionError::ConnectionRefused(
                code @ (BadUserNamePassword | Banned | NotAuthorized),
            ) => {
                let advice = self.certificate.login_advice(self.broker.login.is_some());
                format!("the broker refused the login ({code:?}); {advice}")
            }
            _ => self.certificate.with_advice(error),
        }
    }
}

/// An established connection.
pub(super) struct Link {
    client: AsyncClient,
    events: EventLoop,
    used_at: Instant,
    has_answered: bool,
    is_closed: bool,
    /// The broker's maximum packet size in bytes.
    pub(super) packet_bytes_max: usize,
}

impl Link {
    /// Connects to the broker. `capacity` is the maximum number of queued messages.
    pub(super) async fn connect(address: &Address, capacity: usize) -> Result<Self, HandlerError> {
        let (client, mut events) = AsyncClient::new(address.options()?, capacity);
        let accepted = match timeout(RESPONSE_TIMEOUT, events.poll()).await {
            Ok(Ok(Event::Incoming(Packet::ConnAck(accepted)))) => accepted,
            Ok(Ok(event)) => return Err(format!("expected CONNACK, got {event:?}").into()),
            Ok(Err(error)) => return Err(address.describe(&error).into()),
            Err(_) => return Err("timed out connecting to the broker".into()),
        };

        let limit = accepted.properties.and_then(|properties| properties.max_packet_size);
        let packet_bytes_max = limit.map_or(PACKET_BYTES_MAX, |limit| limit as usize);
        Ok(Self {
            client,
            events,
            used_at: Instant::now(),
            has_answered: false,
            is_closed: false,
            packet_bytes_max,
        })
    }

    /// Returns whether the connection was used recently enough to reuse.
    pub(super) fn is_fresh(&self) -> bool {
        self.used_at.elapsed() < IDLE_MAX
    }

    /// Publishes messages in order and calls `acknowledged` with the index of each acknowledged
    /// message.
    pub(super) async fn publish(
        &mut self,
        messages: Vec<(usize, Publish)>,
        answers: &Answers,
        mut acknowledged: impl FnMut(usize, PubAckReason),
    ) -> Result<(), HandlerError> {
        let mut unsent = VecDeque::with_capacity(messages.len());
        for (index, message) in messages {
            let topic = String::from_utf8_lossy(&message.topic).into_owned();
            let properties = message.properties.unwrap_or_default();
            let qos = message.qos;
            let payload = message.payload;
            self.client.try_publish_with_properties(topic, qos, false, payload, properties)?;
            unsent.push_back(index);
        }

        let mut waiting = HashMap::new();
        while !unsent.is_empty() || !waiting.is_empty() {
            // The client writes a queued message only while it is polled.
            answers.before_send().await;
            let Ok(event) = timeout(RESPONSE_TIMEOUT, self.events.poll()).await else {
                return Err("timed out waiting for the broker's acknowledgement".into());
            };
            self.is_closed = event.is_err();
            match event? {
                // The client assigns packet ids in the order that messages were queued.
                Event::Outgoing(Outgoing::Publish(number)) => {
                    waiting.extend(unsent.pop_front().map(|index| (number, index)));
                }
                Event::Incoming(Packet::PubAck(answer)) => {
                    self.has_answered = true;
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

    /// Returns whether the connection was closed, rather than silent.
    pub(super) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Returns whether the connection was closed before the broker had answered any message.
    pub(super) fn was_turned_away(&self) -> bool {
        self.is_closed && !self.has_answered
    }
}
