//! RabbitMQ: the suite, with an exchange and a queue for each test.

use amqprs::BasicProperties;
use amqprs::callbacks::DefaultChannelCallback;
use amqprs::channel::{
    BasicGetArguments, Channel, ExchangeDeclareArguments, QueueBindArguments,
    QueueDeclareArguments, QueueDeleteArguments,
};
use amqprs::connection::{Connection, OpenConnectionArguments};
use postrider_core::{Settings, SinkType};
use tokio::sync::Mutex;

use crate::conformance::{Received, Rig, conformance};
use crate::server::{self, Server};
use crate::support::{address, answers, broker_url, deliver, keyed, kinds, numbered, unique};

/// A topic exchange with a queue of the same name that gets everything.
pub(crate) struct RabbitMq {
    pub(crate) name: String,
    channel: Channel,
    _connection: Connection,
    address: String,
    /// Reading takes messages out of the queue.
    read: Mutex<Vec<Received>>,
}

/// Connects to the server at `host:port` and opens a channel.
pub(crate) async fn connect(address: &str) -> (Connection, Channel) {
    let (host, port) = address.rsplit_once(':').unwrap();
    let arguments = OpenConnectionArguments::new(host, port.parse().unwrap(), "guest", "guest");
    let connection = Connection::open(&arguments).await.unwrap();
    let channel = connection.open_channel(None).await.unwrap();
    channel.register_callback(DefaultChannelCallback).await.unwrap();
    (connection, channel)
}

/// Creates a queue that survives a server restart.
pub(crate) async fn create_durable_queue(address: &str, name: &str) {
    let (_connection, channel) = connect(address).await;
    channel.queue_declare(QueueDeclareArguments::durable_client_named(name)).await.unwrap();
}

/// Drains a queue and returns the message bodies.
pub(crate) async fn take_all(address: &str, queue: &str) -> Vec<Vec<u8>> {
    let (_connection, channel) = connect(address).await;
    let mut next = BasicGetArguments::new(queue);
    let mut bodies = Vec::new();
    let next = next.no_ack(true).finish();
    while let Some((_, _, body)) = channel.basic_get(next.clone()).await.unwrap() {
        bodies.push(body);
    }
    bodies
}

impl RabbitMq {
    /// Creates an exchange without a queue.
    pub(crate) async fn unbound() -> Self {
        Self::named(unique("test")).await
    }

    /// Creates the exchange `name` without a queue.
    pub(crate) async fn named(name: String) -> Self {
        let address = address(&broker_url("POSTRIDER_TEST_RABBITMQ_URL"));
        let (connection, channel) = connect(&address).await;
        let rig = Self { name, channel, _connection: connection, address, read: Mutex::default() };
        let mut exchange = ExchangeDeclareArguments::new(&rig.name, "topic");
        rig.channel.exchange_declare(exchange.auto_delete(true).finish()).await.unwrap();
        // The exchange is deleted with its last binding, so keep one until the test ends.
        let keeper = unique("keeper");
        let mut queue = QueueDeclareArguments::new(&keeper);
        rig.channel.queue_declare(queue.exclusive(true).finish()).await.unwrap();
        let binding = QueueBindArguments::new(&keeper, &rig.name, "nothing");
        rig.channel.queue_bind(binding).await.unwrap();
        rig
    }

    /// Creates the queue and binds it to every routing key.
    pub(crate) async fn bind(&self) {
        let mut queue = QueueDeclareArguments::new(&self.name);
        // An exclusive queue is deleted when the test disconnects.
        self.channel.queue_declare(queue.exclusive(true).finish()).await.unwrap();
        let binding = QueueBindArguments::new(&self.name, &self.name, "#");
        self.channel.queue_bind(binding).await.unwrap();
    }

    /// Drains the queue, and returns each message's properties and body.
    pub(crate) async fn take(&self) -> Vec<(BasicProperties, Vec<u8>)> {
        let mut next = BasicGetArguments::new(&self.name);
        let next = next.no_ack(true).finish();
        let mut messages = Vec::new();
        while let Some((_, properties, body)) = self.channel.basic_get(next.clone()).await.unwrap()
        {
            messages.push((properties, body));
        }
        messages
    }

    pub(crate) async fn delete_queue(&self) {
        self.channel.queue_delete(QueueDeleteArguments::new(&self.name)).await.unwrap();
    }
}

impl Rig for RabbitMq {
    const TOO_MANY_BYTES: usize = 1_000_000;

    async fn new() -> Self {
        let rig = Self::unbound().await;
        rig.bind().await;
        rig
    }

    fn sink(&self) -> SinkType {
        postrider_sinks::rabbitmq()
    }

    fn address(&self) -> String {
        self.address.clone()
    }

    fn settings(&self, address: &str) -> Settings {
        Settings::from([
            ("url", format!("amqp://{address}")),
            ("exchange", self.name.clone()),
            ("message_bytes_max", "1000000".to_owned()),
        ])
    }

    async fn received(&self) -> Vec<Received> {
        let mut read = self.read.lock().await;
        for (properties, body) in self.take().await {
            let mut received = Received {
                content_type: properties.content_type().unwrap().clone(),
                body,
                ..Received::default()
            };
            for (name, value) in properties.headers().unwrap().as_ref() {
                let name: &String = name.as_ref();
                let amqprs::FieldValue::S(value) = value else { panic!("{value:?}") };
                let name = name.strip_prefix("cloudEvents_").unwrap_or(name);
                received.headers.insert(name.to_owned(), value.as_ref().clone());
            }
            read.push(received);
        }
        read.clone()
    }
}

conformance!(RabbitMq);

#[tokio::test(flavor = "multi_thread")]
async fn cc_and_bcc_headers_are_renamed() {
    let rabbitmq = RabbitMq::new().await;
    let sink = rabbitmq.sink().open(&rabbitmq.settings(&rabbitmq.address())).unwrap();
    let mut batch = numbered(3);
    for name in ["CC", "BCC"] {
        batch[1].event.headers.insert(name.to_owned(), "elsewhere".to_owned());
    }
    assert_eq!(deliver(&*sink, &batch).await, ["done"; 3]);
    let received = rabbitmq.received().await;
    assert_eq!(received.len(), 3);
    for name in ["header-CC", "header-BCC"] {
        assert_eq!(received[1].headers[name], "elsewhere");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_virtual_host_is_retried() {
    let rabbitmq = RabbitMq::new().await;
    let mut settings = rabbitmq.settings(&rabbitmq.address());
    settings.set("url", format!("amqp://{}/{}", rabbitmq.address(), unique("nowhere")));
    let sink = rabbitmq.sink().open(&settings).unwrap();
    let outcomes = deliver(&*sink, &numbered(3)).await;
    assert!(outcomes.iter().all(|outcome| outcome.starts_with("retry: ")), "{outcomes:?}");
    let error = sink.check().await.unwrap_err().to_string();
    assert!(error.contains("refused the virtual host"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn only_the_events_for_a_denied_routing_key_wait() {
    let server = Server::start(server::rabbitmq).await;
    server.control(&["await_startup"]);
    server.control(&["set_topic_permissions", "guest", "amq.topic", "^allowed$", ".*"]);
    let settings = Settings::from([
        ("url", format!("amqp://{}", server.address()).as_str()),
        ("exchange", "amq.topic"),
        ("routing_key", "{key}"),
        ("queue_needed", "false"),
    ]);

    let sink = postrider_sinks::rabbitmq().open(&settings).unwrap();
    let found = answers(&*sink, &keyed(&["denied", "allowed"])).await;

    assert_eq!(kinds(&found), ["unreachable", "done"]);
    assert!(found[0].contains("'denied'"));
}
