//! The Apache Kafka broker that tests share, and its topics as Kafka's Java clients see them.
//!
//! `tests/kafka` has the broker's settings and users, and the server that runs those clients.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use postrider_core::Settings;
use postrider_testkit::wait_until;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::support::{TIMEOUT, address, broker_url, unique};

/// The password of the users `app` and `nobody`.
pub(crate) const PASSWORD: &str = "s3cret";

/// Returns a field of the broker's description, such as `login_url`.
fn described(field: &str) -> String {
    let description: Value = serde_json::from_str(&broker_url("POSTRIDER_TEST_KAFKA")).unwrap();
    description[field].as_str().unwrap().to_owned()
}

/// Returns the path of a file in the broker's directory.
pub(crate) fn broker_file(name: &str) -> String {
    format!("{}/{name}", described("directory"))
}

/// Returns the arguments for a JVM that starts cheaply, with the jars of `kafka` or `debezium`.
pub(crate) fn java_options(jars: &str) -> Vec<String> {
    let jars = format!("{}/../../target/ci-tools/jars/{jars}/*", env!("CARGO_MANIFEST_DIR"));
    let cheap = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx1g"];
    let output = ["-Dfile.encoding=UTF-8", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"];
    cheap.into_iter().chain(output).chain(["-cp", &jars]).map(str::to_owned).collect()
}

/// A record as the Java consumer read it.
#[derive(Debug, Deserialize)]
pub(crate) struct Record {
    pub(crate) partition: u32,
    pub(crate) key: String,
    headers: Vec<(String, String)>,
    value: Option<String>,
}

impl Record {
    /// Returns the headers, of which none may be repeated.
    pub(crate) fn headers(&self) -> BTreeMap<String, String> {
        let headers: BTreeMap<_, _> = self.headers.iter().cloned().collect();
        assert_eq!(headers.len(), self.headers.len(), "{:?}", self.headers);
        headers
    }

    pub(crate) fn value(&self) -> Option<Vec<u8>> {
        self.value.as_ref().map(|text| BASE64_STANDARD.decode(text).unwrap())
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.value().unwrap()).unwrap()
    }
}

/// A topic with a unique name.
pub(crate) struct Topic {
    pub(crate) name: String,
    /// The `host:port` of each broker, separated by commas.
    pub(crate) servers: String,
}

impl Topic {
    /// Names a topic on the shared broker, without creating it.
    pub(crate) fn missing() -> Self {
        Self { name: unique("test"), servers: address(&described("url")) }
    }

    pub(crate) async fn with_partitions(partitions: u32) -> Self {
        let topic = Self::missing();
        topic.create(partitions, json!({})).await;
        topic
    }

    /// Creates a topic that a user may write to.
    pub(crate) async fn of_user(user: &str) -> Self {
        let topic = Self::with_partitions(1).await;
        topic.allow(user).await;
        topic
    }

    pub(crate) async fn create(&self, partitions: u32, settings: Value) {
        let mut request = json!({ "partitions": partitions });
        request["settings"] = settings;
        self.java("create", request).await.unwrap();

        let describe = async || self.java("describe", json!({})).await;
        wait_until("the broker knows the topic", TIMEOUT, describe).await;
    }

    pub(crate) async fn allow(&self, user: &str) {
        self.java("allow", json!({ "user": user })).await.unwrap();
    }

    pub(crate) async fn records(&self) -> Vec<Record> {
        serde_json::from_value(self.java("read", json!({})).await.unwrap()).unwrap()
    }

    /// Runs an action of `Clients.java`.
    pub(crate) async fn java(&self, action: &str, mut request: Value) -> Result<Value, String> {
        request["servers"] = self.servers.as_str().into();
        request["topic"] = self.name.as_str().into();

        let url = format!("{}/{action}", described("clients_url"));
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let response = client.post(url).json(&request).send().await.unwrap();

        let is_success = response.status().is_success();
        let answer: Value = response.json().await.unwrap();
        if is_success { Ok(answer) } else { Err(answer.to_string()) }
    }

    /// Returns the settings of a sink without TLS or a login, which no busy machine makes time out.
    pub(crate) fn plain_settings(&self) -> Settings {
        let url = format!("kafka://{}", self.servers.replace(',', ",kafka://"));
        Settings::from([("url", url.as_str()), ("topic", &self.name), ("timeout_ms", "120000")])
    }

    /// Returns the settings of a sink for the listener `tls`, `certificate` or `login`.
    pub(crate) fn tls_settings(&self, listener: &str) -> Settings {
        Settings::from([
            ("url", described(&format!("{listener}_url")).as_str()),
            ("topic", &self.name),
            // A refusal is reported only after this time.
            ("timeout_ms", "3000"),
            ("ca_file", &broker_file("tls.crt")),
            ("ca_file_only", "true"),
        ])
    }

    /// Returns the settings of a sink whose URL has `login`, such as `user:password`.
    pub(crate) fn login_settings(&self, login: &str) -> Settings {
        let mut settings = self.tls_settings("login");
        settings.set("url", settings.text("url").replace("//", &format!("//{login}@")));
        settings
    }
}
