//! MQTT 5: the suite, with a topic for each test.

use std::sync::{Arc, Mutex};

use postrider_core::{Settings, SinkType};
use rumqttc::v5::mqttbytes::QoS;
use rumqttc::v5::mqttbytes::v5::{Packet, Publish};
use rumqttc::v5::{AsyncClient, Event, MqttOptions};

use crate::conformance::{Received, Rig, conformance};
use crate::support::{address, broker_url, deliver, numbered, unique};

/// A subscriber to `{name}/#`.
pub(crate) struct Mqtt {
    pub(crate) name: String,
    address: String,
    messages: Arc<Mutex<Vec<Publish>>>,
    listener: tokio::task::JoinHandle<()>,
}

impl Mqtt {
    /// Subscribes on a broker. With `is_kept`, the session persists and the next client with the
    /// same name resumes it.
    pub(crate) async fn on(address: String, name: String, is_kept: bool) -> Self {
        let (host, port) = address.split_once(':').unwrap();
        let mut options = MqttOptions::new(format!("{name}-listener"), host, port.parse().unwrap());
        if is_kept {
            options.set_clean_start(false).set_session_expiry_interval(Some(3600));
        }
        let (client, mut events) = AsyncClient::new(options, 10);
        client.subscribe(format!("{name}/#"), QoS::AtLeastOnce).await.unwrap();
        let messages: Arc<Mutex<Vec<Publish>>> = Arc::default();
        loop {
            match events.poll().await.unwrap() {
                Event::Incoming(Packet::SubAck(_)) => break,
                // Messages stored in the session arrive first.
                Event::Incoming(Packet::Publish(message)) => messages.lock().unwrap().push(message),
                _ => {}
            }
        }
        let into = Arc::clone(&messages);
        let listener = tokio::spawn(async move {
            let _keeps_the_requests_open = client;
            while let Ok(event) = events.poll().await {
                if let Event::Incoming(Packet::Publish(message)) = event {
                    into.lock().unwrap().push(message);
                }
            }
        });
        Self { name, address, messages, listener }
    }

    pub(crate) fn topics(&self) -> Vec<String> {
        let messages = self.messages.lock().unwrap();
        messages.iter().map(|message| String::from_utf8(message.topic.to_vec()).unwrap()).collect()
    }
}

impl Drop for Mqtt {
    fn drop(&mut self) {
        self.listener.abort();
    }
}

impl Rig for Mqtt {
    const TOO_MANY_BYTES: usize = 1024 * 1024;

    async fn new() -> Self {
        Self::on(address(&broker_url("POSTRIDER_TEST_MQTT_URL")), unique("test"), false).await
    }

    fn sink(&self) -> SinkType {
        postrider_sinks::mqtt()
    }

    fn address(&self) -> String {
        self.address.clone()
    }

    fn settings(&self, address: &str) -> Settings {
        let topic = format!("{}/{{tenant}}/{{type}}", self.name);
        Settings::from([("url", format!("mqtt://{address}")), ("topic", topic)])
    }

    async fn received(&self) -> Vec<Received> {
        self.messages.lock().unwrap().iter().map(received).collect()
    }
}

fn received(message: &Publish) -> Received {
    let properties = message.properties.clone().unwrap_or_default();
    Received {
        headers: properties.user_properties.into_iter().collect(),
        content_type: properties.content_type.unwrap_or_default(),
        body: message.payload.to_vec(),
    }
}

conformance!(Mqtt);

#[tokio::test(flavor = "multi_thread")]
async fn subscriber_needed_retries_an_event_without_subscribers() {
    let mqtt = Mqtt::new().await;
    let mut settings = mqtt.settings(&mqtt.address());
    settings.set("topic", unique("nobody"));
    let sink = mqtt.sink().open(&settings).unwrap();
    assert_eq!(deliver(&*sink, &numbered(1)).await, ["done"]);
    settings.set("subscriber_needed", "true");
    let sink = mqtt.sink().open(&settings).unwrap();
    let outcomes = deliver(&*sink, &numbered(1)).await;
    assert!(outcomes[0].contains("nobody has subscribed"), "{outcomes:?}");
    assert!(outcomes[0].contains(settings.text("topic")), "{outcomes:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_own_header_named_database_gets_a_prefix_only_in_a_fleet() {
    let mqtt = Mqtt::new().await;
    let sink = mqtt.sink().open(&mqtt.settings(&mqtt.address())).unwrap();
    let mut batch = numbered(2);
    for outgoing in &mut batch {
        outgoing.event.headers.insert("database".into(), "own".into());
    }
    batch[1].event.headers.insert(postrider_core::DATABASE_HEADER.into(), "acme".into());
    assert_eq!(deliver(&*sink, &batch).await, ["done"; 2]);

    let received = crate::conformance::arrived(&mqtt, 2).await;
    assert_eq!(received[0].headers["database"], "own");
    assert_eq!(received[1].headers["database"], "acme");
    assert_eq!(received[1].headers["header-database"], "own");
}
