//! Queues and topics in moto, an emulator of AWS.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use postrider_core::{Settings, SinkType};
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::conformance::{Received, Rig};
use crate::support::{address, broker_url, unique};

/// Returns the ARN of a queue or topic.
pub(crate) fn arn(service: &str, name: &str) -> String {
    format!("arn:aws:{service}:eu-west-1:123456789012:{name}")
}

/// Returns the settings for a queue or topic at `url`, with an access key.
pub(crate) fn settings(service: &str, name: &str, url: &str) -> Settings {
    let destination = if service == "sqs" { "queue" } else { "topic" };
    let key = [("access_key_id", "TEST"), ("access_key_secret", "s3cret")];
    [(destination, arn(service, name).as_str()), ("url", url)].into_iter().chain(key).collect()
}

/// A client of the emulator. Its requests are not signed.
pub(crate) struct Moto {
    pub(crate) address: String,
    client: reqwest::Client,
}

impl Moto {
    /// Connects to the emulator that the tests share.
    pub(crate) fn shared() -> Self {
        Self::at(address(&broker_url("POSTRIDER_TEST_AWS_URL")))
    }

    pub(crate) fn at(address: String) -> Self {
        Self { address, client: reqwest::Client::builder().no_proxy().build().unwrap() }
    }

    pub(crate) fn post(&self, path: &str) -> reqwest::RequestBuilder {
        self.client.post(format!("http://{}{path}", self.address))
    }

    /// The emulator takes the service and the region from the header `authorization`.
    async fn call(request: reqwest::RequestBuilder, service: &str) -> String {
        let scope = format!("TEST/20260101/eu-west-1/{service}/aws4_request");
        let login = format!("AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=0");
        let response = request.header("authorization", login).send().await.unwrap();
        let status = response.status();
        let body = response.text().await.unwrap();
        assert_eq!(status, 200, "{body}");
        body
    }

    pub(crate) async fn form(&self, service: &str, fields: &[(&str, &str)]) -> String {
        Self::call(self.post("/").form(fields), service).await
    }

    pub(crate) async fn sqs(&self, action: &str, body: Value) -> Value {
        let request = self.post("/").header("x-amz-target", format!("AmazonSQS.{action}"));
        let request = request.header("content-type", "application/x-amz-json-1.0");
        serde_json::from_str(&Self::call(request.body(body.to_string()), "sqs").await).unwrap()
    }

    pub(crate) fn queue_url(&self, name: &str) -> String {
        format!("http://{}/123456789012/{name}", self.address)
    }

    pub(crate) async fn create_queue(&self, name: &str) {
        let attributes =
            if name.ends_with(".fifo") { json!({ "FifoQueue": "true" }) } else { json!({}) };
        self.sqs("CreateQueue", json!({ "QueueName": name, "Attributes": attributes })).await;
    }

    /// Creates a topic that forwards its messages unchanged to the queue of the same name.
    pub(crate) async fn create_topic(&self, name: &str) {
        let is_fifo =
            [("Attributes.entry.1.key", "FifoTopic"), ("Attributes.entry.1.value", "true")];
        let mut create = vec![("Action", "CreateTopic"), ("Name", name)];
        create.extend(is_fifo.into_iter().filter(|_| name.ends_with(".fifo")));
        self.form("sns", &create).await;
        let subscribe = [
            ("Action", "Subscribe"),
            ("TopicArn", &arn("sns", name)),
            ("Protocol", "sqs"),
            ("Endpoint", &arn("sqs", name)),
            ("Attributes.entry.1.key", "RawMessageDelivery"),
            ("Attributes.entry.1.value", "true"),
        ];
        self.form("sns", &subscribe).await;
    }

    /// Receives and deletes all messages of a queue.
    pub(crate) async fn drain(&self, name: &str) -> Vec<Value> {
        let url = self.queue_url(name);
        let mut all = Vec::new();
        loop {
            let receive = json!({
                "QueueUrl": url, "MaxNumberOfMessages": 10, "VisibilityTimeout": 600,
                "MessageAttributeNames": ["All"], "AttributeNames": ["All"],
            });
            let found = self.sqs("ReceiveMessage", receive).await;
            let Some(messages) = found["Messages"].as_array().filter(|found| !found.is_empty())
            else {
                return all;
            };
            let entry = |one: &Value| {
                let id = &one["MessageId"];
                let receipt = &one["ReceiptHandle"];
                json!({ "Id": id, "ReceiptHandle": receipt })
            };
            let entries: Value = messages.iter().map(entry).collect();
            self.sqs("DeleteMessageBatch", json!({ "QueueUrl": url, "Entries": entries })).await;
            all.extend(messages.iter().cloned());
        }
    }
}

/// A uniquely named queue, which the sink reaches directly or through a topic.
pub(crate) struct Destination<const IS_TOPIC: bool, const IS_FIFO: bool> {
    pub(crate) moto: Moto,
    pub(crate) name: String,
    drained: Mutex<Vec<Value>>,
}

impl<const IS_TOPIC: bool, const IS_FIFO: bool> Destination<IS_TOPIC, IS_FIFO> {
    /// Returns all messages so far, as SQS describes them.
    pub(crate) async fn messages(&self) -> Vec<Value> {
        let mut drained = self.drained.lock().await;
        drained.extend(self.moto.drain(&self.name).await);
        drained.clone()
    }
}

impl<const IS_TOPIC: bool, const IS_FIFO: bool> Rig for Destination<IS_TOPIC, IS_FIFO> {
    /// For a topic, this exceeds only the default limit, so it is the service that refuses it.
    const TOO_MANY_BYTES: usize = if IS_TOPIC { 256 * 1024 } else { 1024 * 1024 };
    /// The emulator goes through the whole queue several times for each message that is sent.
    const EVENTS: i32 = 80;

    async fn new() -> Self {
        let moto = Moto::shared();
        let name = unique("test") + if IS_FIFO { ".fifo" } else { "" };
        moto.create_queue(&name).await;
        if IS_TOPIC {
            moto.create_topic(&name).await;
        }
        Self { moto, name, drained: Mutex::default() }
    }

    fn sink(&self) -> SinkType {
        if IS_TOPIC { postrider_sinks::sns() } else { postrider_sinks::sqs() }
    }

    fn address(&self) -> String {
        self.moto.address.clone()
    }

    fn settings(&self, address: &str) -> Settings {
        settings(self.sink().kind.as_str(), &self.name, &format!("http://{address}"))
    }

    async fn received(&self) -> Vec<Received> {
        self.messages().await.iter().map(received).collect()
    }
}

/// Decodes a message as the documentation tells consumers to. Also enforces the limits of AWS that
/// the emulator does not.
fn received(message: &Value) -> Received {
    let text = |value: &Value| {
        let text = value.as_str().unwrap().to_owned();
        let is_forbidden = |c| c < ' ' && !"\t\n\r".contains(c) || "\u{FFFE}\u{FFFF}".contains(c);
        assert!(!text.is_empty() && !text.contains(is_forbidden), "{text:?}");
        text
    };
    let attributes = message["MessageAttributes"].as_object().unwrap();
    assert!(attributes.len() <= 10, "{attributes:?}");
    let mut all: BTreeMap<String, String> = attributes
        .iter()
        .map(|(name, value)| (name.clone(), text(&value["StringValue"])))
        .collect();
    if let Some(others) = all.remove("postrider-attributes") {
        all.extend(serde_json::from_str::<BTreeMap<String, String>>(&others).unwrap());
    }
    let body = match all.remove("content-transfer-encoding") {
        Some(_) => BASE64_STANDARD.decode(text(&message["Body"])).unwrap(),
        None => text(&message["Body"]).into_bytes(),
    };
    let content_type = all.remove("content-type").unwrap();
    let plain = |(name, value): (String, _)| (name.trim_start_matches("ce-").to_owned(), value);
    Received { headers: all.into_iter().map(plain).collect(), content_type, body }
}
