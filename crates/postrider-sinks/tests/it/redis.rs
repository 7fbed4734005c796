//! Redis Streams: the suite, with a stream for each test.

use postrider_core::{Settings, SinkType};
use redis::aio::MultiplexedConnection;
use redis::{AsyncTypedCommands as _, streams::StreamRangeReply};

use crate::conformance::{Received, Rig, conformance};
use crate::server::{self, Server};
use crate::support::{
    address, answers, broker_url, deliver, keyed, kinds, numbered, unique, unreached, with,
};

/// A uniquely named stream.
pub(crate) struct Redis {
    pub(crate) connection: MultiplexedConnection,
    pub(crate) stream: String,
    address: String,
}

impl Redis {
    /// Connects to a stream on the server at `url`.
    pub(crate) async fn on(url: &str, stream: String) -> Self {
        let client = redis::Client::open(url).unwrap();
        // By default the client waits a second at most.
        let patient = redis::AsyncConnectionConfig::new()
            .set_connection_timeout(Some(crate::support::TIMEOUT))
            .set_response_timeout(Some(crate::support::TIMEOUT));
        let connection = client.get_multiplexed_async_connection_with_config(&patient).await;
        let connection = connection.unwrap();
        Self { connection, stream, address: address(url) }
    }
}

impl Rig for Redis {
    const TOO_MANY_BYTES: usize = 1024 * 1024;

    async fn new() -> Self {
        Self::on(&broker_url("POSTRIDER_TEST_REDIS_URL"), unique("test")).await
    }

    fn sink(&self) -> SinkType {
        postrider_sinks::redis()
    }

    fn address(&self) -> String {
        self.address.clone()
    }

    fn settings(&self, address: &str) -> Settings {
        Settings::from([("url", format!("redis://{address}")), ("stream", self.stream.clone())])
    }

    async fn received(&self) -> Vec<Received> {
        let mut connection = self.connection.clone();
        let entries: StreamRangeReply = connection.xrange_all(&self.stream).await.unwrap();
        entries.ids.into_iter().map(|entry| received(&entry)).collect()
    }
}

fn received(entry: &redis::streams::StreamId) -> Received {
    let mut received = Received { body: entry.get("data").unwrap(), ..Received::default() };
    for name in entry.map.keys() {
        let value = || entry.get::<String>(name).unwrap();
        match name.strip_prefix("ce-") {
            Some(attribute) => drop(received.headers.insert(attribute.to_owned(), value())),
            None if name == "content-type" => received.content_type = value(),
            None if name.starts_with("header-postrider-") => {
                received.headers.insert(name.clone(), value());
            }
            None => {}
        }
    }
    received
}

conformance!(Redis);

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_replica_is_an_outage_that_the_check_names() {
    let redis = Redis::new().await;
    let settings = with(&redis.settings(&redis.address()), &[("replicas_needed", "1")]);
    let sink = redis.sink().open(&settings).unwrap();

    let problem = "too few replicas: `replicas_needed` is 1, but 0 answered in time";
    assert_eq!(answers(&*sink, &numbered(1)).await, [format!("outage: {problem}")]);
    assert_eq!(sink.check().await.unwrap_err().to_string(), problem);
}

#[tokio::test(flavor = "multi_thread")]
async fn event_values_cannot_redirect_to_another_stream() {
    let redis = Redis::new().await;
    let mut settings = redis.settings(&redis.address());
    settings.set("stream", format!("{}.{{tenant}}.{{type}}", redis.stream));
    let sink = redis.sink().open(&settings).unwrap();
    let mut batch = numbered(1);
    batch[0].event.tenant = "a.b {c}".into();
    assert_eq!(deliver(&*sink, &batch).await, ["done"]);
    let key = format!("{}.a%2Eb%20%7Bc%7D.order.placed", redis.stream);
    assert_eq!(redis.connection.clone().xlen(key).await.unwrap(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_entries_for_a_key_of_another_type_wait() {
    let redis = Redis::new().await;
    let mut settings = redis.settings(&redis.address());
    settings.set("stream", format!("{}.{{tenant}}", redis.stream));
    redis.connection.clone().set(format!("{}.other", redis.stream), "text").await.unwrap();
    let sink = redis.sink().open(&settings).unwrap();
    let mut batch = numbered(3);
    batch[1].event.tenant = "other".into();
    let found = answers(&*sink, &batch).await;
    assert_eq!(kinds(&found), ["done", "unreachable", "done"]);
    assert!(found[1].contains(".other`") && found[1].contains("WRONGTYPE"));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_entries_for_a_denied_stream_wait() {
    let server = Server::start(server::redis).await;
    let mut redis = Redis::on(&format!("redis://{}", server.address()), unique("test")).await;
    let mut change = redis::cmd("ACL");
    change.arg("SETUSER").arg("default").arg("resetkeys").arg("~allowed");
    change.query_async::<()>(&mut redis.connection).await.unwrap();
    let settings = with(&redis.settings(&redis.address()), &[("stream", "{key}")]);

    let sink = redis.sink().open(&settings).unwrap();
    let found = answers(&*sink, &keyed(&["denied", "allowed"])).await;

    assert_eq!(kinds(&found), ["unreachable", "done"]);
    assert!(found[0].contains("`denied`"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_xadd_permission_uses_no_attempt() {
    let server = Server::start(server::redis).await;
    let redis = Redis::on(&format!("redis://{}", server.address()), unique("test")).await;
    let sink = redis.sink().open(&redis.settings(&redis.address())).unwrap();
    assert_eq!(deliver(&*sink, &numbered(3)).await, ["done"; 3]);
    let mut change = redis::cmd("ACL");
    change.arg("SETUSER").arg("default").arg("-xadd");
    change.query_async::<()>(&mut redis.connection.clone()).await.unwrap();
    assert_eq!(unreached(&*sink, &numbered(3)).await, 3);
}
