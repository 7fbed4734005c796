//! An MQTT subscriber. It subscribes before anything can be published, and stops receiving if the
//! connection is lost.

use std::sync::{Arc, Mutex, PoisonError};

use crate::mqtt::link::Address;
use postrider_core::{BoxFuture, HandlerError, Settings, Uuid};
use rumqttc::v5::mqttbytes::QoS;
use rumqttc::v5::mqttbytes::v5::{Packet, Publish};
use rumqttc::v5::{AsyncClient, Event};

use super::{Trial, id};

/// How many messages the broker may send before they are acknowledged.
const IN_FLIGHT_MAX: u16 = 1000;

pub(super) struct Subscriber {
    url: String,
    name: String,
    arrived: Arc<Mutex<Vec<Option<String>>>>,
    listening: tokio::task::JoinHandle<()>,
}

impl Subscriber {
    pub(super) async fn create(url: &str, name: &str) -> Result<Self, HandlerError> {
        let mut options = Address::of(&Settings::from([("url", url)]))?.options()?;
        options.set_receive_maximum(Some(IN_FLIGHT_MAX));
        let (client, mut events) = AsyncClient::new(options, 10);
        client.subscribe(format!("{name}/#"), QoS::AtLeastOnce).await?;
        while !matches!(events.poll().await?, Event::Incoming(Packet::SubAck(_))) {}

        let arrived: Arc<Mutex<Vec<_>>> = Arc::default();
        let into = Arc::clone(&arrived);
        let listening = tokio::spawn(async move {
            let _keeps_the_requests_open = client;
            while let Ok(event) = events.poll().await {
                if let Event::Incoming(Packet::Publish(message)) = event {
                    into.lock().unwrap_or_else(PoisonError::into_inner).push(id_of(message));
                }
            }
        });
        Ok(Self { url: url.to_owned(), name: name.to_owned(), arrived, listening })
    }
}

fn id_of(message: Publish) -> Option<String> {
    let properties = message.properties?.user_properties;
    properties.into_iter().find_map(|(name, value)| (name == "id").then_some(value))
}

impl Drop for Subscriber {
    fn drop(&mut self) {
        self.listening.abort();
    }
}

impl Trial for Subscriber {
    fn settings(&self) -> Settings {
        let topic = format!("{}/{{type}}", self.name);
        Settings::from([("url", self.url.clone()), ("topic", topic)])
    }

    fn arrived(&self) -> BoxFuture<'_, Result<Vec<Uuid>, HandlerError>> {
        Box::pin(async move {
            let mut arrived = self.arrived.lock().unwrap_or_else(PoisonError::into_inner);
            arrived.drain(..).map(|text| id(text.as_deref())).collect()
        })
    }
}
