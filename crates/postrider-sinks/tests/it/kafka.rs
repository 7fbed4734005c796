//! Apache Kafka: the conformance suite, with a topic per test, and broker error responses.

use std::process::{Child, Command, Stdio};

use postrider_core::{Settings, SinkType};
use postrider_testkit::{Proxy, wait_until};
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer as _};
use rdkafka::error::KafkaError;
use rdkafka::message::{BorrowedMessage, Headers as _, Message as _};
use rdkafka::mocking::MockCluster;
use rdkafka::producer::DefaultProducerContext;
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};

use crate::conformance::{Received, Rig, conformance};
use crate::support::{
    TIMEOUT, address, broker_url, deliver, free_port, numbered, unique, unreached,
};

/// A uniquely named topic.
pub(crate) struct Kafka {
    pub(crate) topic: String,
    address: String,
    partitions: i32,
    _broker: Option<OwnBroker>,
}

/// A broker dedicated to one test.
struct OwnBroker(Child);

impl OwnBroker {
    /// Starts a broker on `port` that sends its clients to `advertised`.
    fn start(port: u16, advertised: &str) -> Self {
        let mut command = Command::new("tansu");
        command.args(["broker", "--storage-engine", "memory://test/"]);
        command.args(["--listener-url", &format!("tcp://127.0.0.1:{port}")]);
        command.args(["--advertised-listener-url", &format!("tcp://{advertised}")]);
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        Self(child.expect("tansu is installed; `cargo xtask setup` does that"))
    }
}

impl Drop for OwnBroker {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Kafka {
    pub(crate) async fn with_partitions(partitions: i32) -> Self {
        let address = address(&broker_url("POSTRIDER_TEST_KAFKA_URL"));
        let kafka = Self { topic: unique("test"), address, partitions, _broker: None };
        kafka.create_topic().await.unwrap();
        kafka
    }

    async fn create_topic(&self) -> Result<(), String> {
        let admin: AdminClient<DefaultClientContext> = self.client().create().unwrap();
        let topic = NewTopic::new(&self.topic, self.partitions, TopicReplication::Fixed(1));
        let created = admin.create_topics([&topic], &AdminOptions::new()).await;
        let created = created.map_err(|error| error.to_string())?;
        created
            .into_iter()
            .try_for_each(|topic| topic.map(drop).map_err(|error| format!("{error:?}")))
    }

    fn client(&self) -> ClientConfig {
        openssl_sys::init(); // See `mock_cluster`.
        let mut config = ClientConfig::new();
        config.set("bootstrap.servers", &self.address).set("group.id", "tests");
        config
    }

    /// Reads a partition's current contents.
    pub(crate) fn read(&self, partition: i32) -> Vec<Received> {
        let consumer: BaseConsumer =
            self.client().set("enable.partition.eof", "true").create().unwrap();
        let mut partitions = TopicPartitionList::new();
        partitions.add_partition_offset(&self.topic, partition, Offset::Beginning).unwrap();
        consumer.assign(&partitions).unwrap();
        let mut found = Vec::new();
        loop {
            match consumer.poll(TIMEOUT).expect("records, and then the end") {
                Ok(message) => found.push(received(&message)),
                Err(KafkaError::PartitionEOF(_)) => return found,
                Err(error) => panic!("{error}"),
            }
        }
    }
}

impl Rig for Kafka {
    const TOO_MANY_BYTES: usize = 1024 * 1024;

    async fn new() -> Self {
        Self::with_partitions(1).await
    }

    /// Starts a dedicated broker that advertises the proxy, because Kafka clients connect to the
    /// advertised address.
    async fn behind_proxy() -> (Self, Proxy) {
        let port = free_port();
        let address = format!("127.0.0.1:{port}");
        let proxy = Proxy::to(address.clone()).await;
        let broker = Some(OwnBroker::start(port, &proxy.address().to_string()));
        let kafka = Self { topic: unique("test"), address, partitions: 1, _broker: broker };
        wait_until("the topic is created", TIMEOUT, async || kafka.create_topic().await).await;
        (kafka, proxy)
    }

    fn sink(&self) -> SinkType {
        postrider_sinks::kafka()
    }

    fn address(&self) -> String {
        self.address.clone()
    }

    fn settings(&self, address: &str) -> Settings {
        Settings::from([("url", format!("kafka://{address}")), ("topic", self.topic.clone())])
    }

    async fn received(&self) -> Vec<Received> {
        (0..self.partitions).flat_map(|partition| self.read(partition)).collect()
    }
}

fn received(message: &BorrowedMessage<'_>) -> Received {
    let body = message.payload().unwrap_or_default().to_vec();
    let mut received = Received { body, ..Received::default() };
    for header in message.headers().unwrap().iter() {
        let value = String::from_utf8(header.value.unwrap().to_vec()).unwrap();
        match header.key.strip_prefix("ce_") {
            Some(attribute) => drop(received.headers.insert(attribute.to_owned(), value)),
            None if header.key == "content-type" => received.content_type = value,
            None if header.key.starts_with("postrider-") => {
                received.headers.insert(header.key.to_owned(), value);
            }
            None => {}
        }
    }
    received
}

conformance!(Kafka);

#[tokio::test(flavor = "multi_thread")]
async fn a_header_cannot_override_an_attribute() {
    let kafka = Kafka::with_partitions(1).await;
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    let mut batch = numbered(1);
    batch[0].event.headers.insert("ce_id".to_owned(), "forged".to_owned());
    assert_eq!(deliver(&*sink, &batch).await, ["done"]);
    assert_eq!(kafka.read(0)[0].headers["id"], batch[0].event.id.to_string());
}

#[tokio::test(flavor = "multi_thread")]
async fn events_with_the_same_key_share_a_partition_and_stay_in_order() {
    let kafka = Kafka::with_partitions(4).await;
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    let mut batch = numbered(200);
    batch.iter_mut().for_each(|sent| sent.event.key = format!("key {}", sent.event.seq % 10));
    assert_eq!(deliver(&*sink, &batch).await, vec!["done"; 200]);
    let partitions: Vec<_> = (0..4).map(|partition| kafka.read(partition)).collect();
    assert!(partitions.iter().filter(|partition| !partition.is_empty()).count() > 1);
    for key in 0..10 {
        let of_key = |partition: &Vec<Received>| -> Vec<String> {
            let name = format!("key {key}");
            let mine = partition.iter().filter(|message| message.headers["partitionkey"] == name);
            mine.map(|message| message.headers["sequence"].clone()).collect()
        };
        let found: Vec<_> = partitions.iter().map(of_key).filter(|of| !of.is_empty()).collect();
        assert_eq!(found.len(), 1, "the key {key} is in one partition");
        assert_eq!(found[0].len(), 20);
        assert!(found[0].is_sorted(), "{found:?}");
    }
}

/// Starts an in-process mock cluster with scriptable responses.
fn mock_cluster() -> (MockCluster<'static, DefaultProducerContext>, Kafka) {
    // As the sink does, and for its reason: otherwise the process can crash as it exits.
    openssl_sys::init();
    let cluster = MockCluster::new(1).unwrap();
    let topic = unique("test");
    let address = cluster.bootstrap_servers();
    cluster.create_topic(&topic, 1, 1).unwrap();
    (cluster, Kafka { topic, address, partitions: 1, _broker: None })
}

fn bodies(records: &[Received]) -> Vec<String> {
    records.iter().map(|record| String::from_utf8(record.body.clone()).unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn client_retries_are_stored_once_and_in_order() {
    let (cluster, kafka) = mock_cluster();
    let troubles = [
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION,
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS,
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT,
    ];
    cluster.request_errors(RDKafkaApiKey::Produce, &troubles);
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    assert_eq!(deliver(&*sink, &numbered(300)).await, vec!["done"; 300]);
    let expected: Vec<String> = (1..=300).map(|n| n.to_string()).collect();
    assert_eq!(bodies(&kafka.read(0)), expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn records_rejected_together_are_resent_individually() {
    let (cluster, kafka) = mock_cluster();
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    let too_large = RDKafkaRespErr::RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE;
    // Reject the batch request, then the second individual resend.
    cluster.request_errors(
        RDKafkaApiKey::Produce,
        &[too_large, RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR, too_large],
    );
    let outcomes = deliver(&*sink, &numbered(5)).await;
    assert!(outcomes[1].starts_with("discard: the record is too large"), "{outcomes:?}");
    assert_eq!(outcomes.iter().filter(|outcome| *outcome == "done").count(), 4, "{outcomes:?}");
    assert_eq!(bodies(&kafka.read(0)), ["1", "3", "4", "5"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_forbidden_topic_uses_no_attempt() {
    let (cluster, kafka) = mock_cluster();
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    let refused = RDKafkaRespErr::RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED;
    cluster.request_errors(RDKafkaApiKey::Produce, &[refused]);
    assert_eq!(unreached(&*sink, &numbered(1)).await, 1);
    assert_eq!(deliver(&*sink, &numbered(1)).await, ["done"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_throttling_of_event_hubs_uses_no_attempt() {
    let (cluster, kafka) = mock_cluster();
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    let throttled = RDKafkaRespErr::RD_KAFKA_RESP_ERR_POLICY_VIOLATION;
    cluster.request_errors(RDKafkaApiKey::Produce, &[throttled]);
    assert_eq!(unreached(&*sink, &numbered(1)).await, 1);
    assert_eq!(deliver(&*sink, &numbered(1)).await, ["done"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_ca_file_uses_no_attempt() {
    let file = std::env::temp_dir().join(unique("certificates"));
    let certificate = rcgen::generate_simple_self_signed(["a".to_owned()]).unwrap().cert.pem();
    std::fs::write(&file, certificate).unwrap();
    let url = format!("kafkas://127.0.0.1:{}", free_port());
    let settings = [("url", url.as_str()), ("topic", "a"), ("ca_file", file.to_str().unwrap())];
    let sink = postrider_sinks::kafka().open(&Settings::from(settings)).unwrap();
    std::fs::remove_file(&file).unwrap();
    assert_eq!(unreached(&*sink, &numbered(3)).await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_topic_uses_no_attempt_once_the_client_knows_of_it() {
    let (cluster, kafka) = mock_cluster();
    let missing = RDKafkaRespErr::RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    cluster.topic_error(&kafka.topic, missing).unwrap();
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    for _ in 0..2 {
        assert_eq!(unreached(&*sink, &numbered(3)).await, 3);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_who_may_write_nowhere_uses_no_attempt() {
    let (cluster, kafka) = mock_cluster();
    let refusal = RDKafkaRespErr::RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED;
    cluster.request_errors(RDKafkaApiKey::InitProducerId, &[refusal]);
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    assert_eq!(unreached(&*sink, &numbered(3)).await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_does_not_create_its_topic() {
    let (_cluster, mut kafka) = mock_cluster();
    kafka.topic = unique("misspelt");
    let sink = kafka.sink().open(&kafka.settings(&kafka.address())).unwrap();
    for _ in 0..2 {
        assert!(sink.check().await.unwrap_err().to_string().contains(&kafka.topic));
    }
}
