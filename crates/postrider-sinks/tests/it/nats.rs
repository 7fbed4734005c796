//! NATS JetStream: the suite, with a stream for each test.

use async_nats::jetstream::{self, stream};
use futures_util::StreamExt as _;
use postrider_core::{Answer, Answers, Outgoing, Settings, Sink, SinkType};

use crate::conformance::{Received, Rig, conformance};
use crate::server::{self, Server};
use crate::support::{address, broker_url, deliver, numbered, outgoing, unique, unreached, with};

/// A dedicated stream for the subjects `{name}.>`.
pub(crate) struct Nats {
    pub(crate) context: jetstream::Context,
    pub(crate) name: String,
    address: String,
}

impl Nats {
    /// Creates a stream on the server at `url`.
    pub(crate) async fn on(url: &str) -> Self {
        let context = jetstream::new(async_nats::connect(url).await.unwrap());
        let name = unique("test");
        let config = stream::Config {
            name: name.clone(),
            subjects: vec![format!("{name}.>")],
            ..stream::Config::default()
        };
        context.create_stream(config).await.unwrap();
        Self { context, name, address: address(url) }
    }
}

impl Rig for Nats {
    const TOO_MANY_BYTES: usize = 1024 * 1024;

    async fn new() -> Self {
        Self::on(&broker_url("POSTRIDER_TEST_NATS_URL")).await
    }

    fn sink(&self) -> SinkType {
        postrider_sinks::nats()
    }

    fn address(&self) -> String {
        self.address.clone()
    }

    fn settings(&self, address: &str) -> Settings {
        let subject = format!("{}.{{tenant}}.{{type}}", self.name);
        Settings::from([("url", format!("nats://{address}")), ("subject", subject)])
    }

    async fn received(&self) -> Vec<Received> {
        let mut stream = self.context.get_stream(&self.name).await.unwrap();
        let last = stream.info().await.unwrap().state.last_sequence;
        let read = |sequence| {
            let stream = &stream;
            async move { stream.get_raw_message(sequence).await.unwrap() }
        };
        let messages = futures_util::stream::iter(1..=last).map(read).buffered(50);
        messages.map(|message| received(&message)).collect().await
    }
}

fn received(message: &jetstream::message::StreamMessage) -> Received {
    let mut received = Received { body: message.payload.to_vec(), ..Received::default() };
    for (name, values) in message.headers.iter() {
        let name = name.to_string();
        let value = values[0].to_string();
        match name.strip_prefix("ce-") {
            Some(attribute) => received.headers.insert(attribute.to_owned(), value),
            None if name == "content-type" => {
                Some(std::mem::replace(&mut received.content_type, value))
            }
            None => received.headers.insert(name, value),
        };
    }
    received
}

conformance!(Nats);

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_publish_is_stored_once_and_a_replay_once_more() {
    let nats = Nats::new().await;
    let sink = nats.sink().open(&nats.settings(&nats.address())).unwrap();
    let mut batch = numbered(5);
    assert_eq!(deliver(&*sink, &batch).await, ["done"; 5]);
    assert_eq!(deliver(&*sink, &batch).await, ["done"; 5]);
    assert_eq!(nats.received().await.len(), 5, "the stream deduplicates by id");
    batch.iter_mut().for_each(|outgoing| outgoing.is_replay = true);
    assert_eq!(deliver(&*sink, &batch).await, ["done"; 5]);
    let received = nats.received().await;
    assert_eq!(received.len(), 10, "replays are not deduplicated");
    assert_eq!(received[9].headers["replay"], "true");
    for id in ["1", "1", "2"] {
        batch[0].event.headers.insert(postrider_core::REPLAY_ID_HEADER.into(), id.into());
        assert_eq!(deliver(&*sink, &batch[..1]).await, ["done"]);
    }
    assert_eq!(nats.received().await.len(), 12, "each replay is stored once");
}

/// Sends a batch and counts the events reported as duplicates.
async fn duplicates(sink: &dyn Sink, batch: &[Outgoing]) -> usize {
    let answers = Answers::new(batch.len());
    sink.deliver(batch, &answers).await;
    let known = answers.take_answers().into_iter();
    known.filter(|answer| matches!(answer, Some(Answer::Duplicate))).count()
}

#[tokio::test(flavor = "multi_thread")]
async fn databases_that_share_an_event_id_and_a_subject_each_store_one_copy() {
    for format in ["binary", "structured", "plain"] {
        let nats = Nats::new().await;
        let mut settings = nats.settings(&nats.address());
        settings.set("format", format);
        let sink = nats.sink().open(&settings).unwrap();

        let mut batch = numbered(1);
        for repeats in [0, 1] {
            for name in ["main", "acme", "globex"] {
                batch[0].event.headers.insert(postrider_core::DATABASE_HEADER.into(), name.into());
                assert_eq!(duplicates(&*sink, &batch).await, repeats, "{format} from {name}");
            }
        }
        assert_eq!(nats.received().await.len(), 3, "{format}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn subscriptions_sharing_a_stream_each_store_one_copy() {
    for format in ["binary", "structured", "plain"] {
        let nats = Nats::new().await;
        let subscribed = |name: &str| {
            let mut settings = nats.settings(&nats.address());
            settings.set("format", format);
            settings.set("subject", format!("{}.{name}", nats.name));
            let mut batch = numbered(20);
            batch.iter_mut().for_each(|outgoing| outgoing.subscription = name.into());
            (nats.sink().open(&settings).unwrap(), batch)
        };
        let (first, batch) = subscribed("first");
        let (second, mut same) = subscribed("second");
        for (outgoing, same) in batch.iter().zip(&mut same) {
            same.event = outgoing.event.clone();
        }
        assert_eq!(duplicates(&*first, &batch).await, 0, "{format}");
        assert_eq!(duplicates(&*second, &same).await, 0, "{format}: one copy per subscription");
        assert_eq!(nats.received().await.len(), 40, "{format}");
        for (sink, batch) in [(&first, &batch), (&second, &same)] {
            assert_eq!(duplicates(&**sink, batch).await, 20, "{format}: reported as duplicates");
        }
        let received = nats.received().await;
        assert_eq!(received.len(), 40, "{format}");
        // The id of the event is where inboxes look for it.
        let id_of = |message: &Received| match format {
            "binary" => message.headers["id"].clone(),
            "structured" => {
                let event: serde_json::Value = serde_json::from_slice(&message.body).unwrap();
                event["id"].as_str().unwrap().to_owned()
            }
            _ => message.headers["Nats-Msg-Id"].split('.').next().unwrap().to_owned(),
        };
        let mut ids: Vec<String> = received.iter().map(id_of).collect();
        let sent = batch.iter().chain(&same).map(|outgoing| outgoing.event.id.to_string());
        let mut sent: Vec<String> = sent.collect();
        ids.sort();
        sent.sort();
        assert_eq!(ids, sent, "{format}");
        let plain = &received[0].headers["Nats-Msg-Id"];
        assert_eq!(*plain == batch[0].event.id.to_string(), format == "plain", "{plain}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_login_in_the_url_is_sent_to_the_server() {
    let server = Server::start(server::nats_with_login).await;
    let address = server.address();
    let sink = |login: &str| {
        let url = format!("nats://{login}{address}");
        postrider_sinks::nats().open(&Settings::from([("url", url), ("subject", "a".into())]))
    };
    let error = sink("app:p%40ss@").unwrap().check().await.unwrap_err().to_string();
    assert!(error.contains("no stream covers"), "the login should succeed: {error}");
    for login in ["", "app:pass@"] {
        let error = sink(login).unwrap().check().await.unwrap_err().to_string();
        assert!(error.contains("authorization violation"), "{login}: {error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_account_whose_storage_is_full_uses_up_no_attempt() {
    let server = Server::start(server::nats_with_storage_limit).await;
    let nats = Nats::on(&format!("nats://{}", server.address())).await;
    let sink = nats.sink().open(&nats.settings(&nats.address())).unwrap();
    // One of them fits.
    let data = format!("\"{}\"", "x".repeat(60_000));
    let batch: Vec<Outgoing> = (1..=3).map(|n| outgoing(n, &data)).collect();
    assert_eq!(unreached(&*sink, &batch).await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn event_values_cannot_redirect_to_another_subject() {
    let nats = Nats::new().await;
    let sink = nats.sink().open(&nats.settings(&nats.address())).unwrap();
    let mut batch = numbered(1);
    batch[0].event.tenant = "a.b > *".into();
    assert_eq!(deliver(&*sink, &batch).await, ["done"]);
    let stream = nats.context.get_stream(&nats.name).await.unwrap();
    let message = stream.get_raw_message(1).await.unwrap();
    let expected = format!("{}.a%2Eb%20%3E%20%2A.order.placed", nats.name);
    assert_eq!(message.subject.as_str(), expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn own_headers_are_encoded_unless_they_are_to_be_raw() {
    let nats = Nats::new().await;
    for is_raw in ["false", "true"] {
        let settings = with(&nats.settings(&nats.address()), &[("raw_headers", is_raw)]);
        let mut batch = numbered(1);
        let headers = [("language", "de, é%"), ("lines", "a\r\nNats-Rollup: all")];
        batch[0].event.headers.extend(headers.map(|(name, value)| (name.into(), value.into())));
        assert_eq!(deliver(&*nats.sink().open(&settings).unwrap(), &batch).await, ["done"]);
    }

    let [encoded, raw] = &nats.received().await[..] else { panic!("two messages") };
    assert_eq!(encoded.headers["language"], "de,%20%C3%A9%25");
    assert_eq!(raw.headers["language"], "de, é%");
    assert_eq!(raw.headers["lines"], "a%0D%0ANats-Rollup:%20all");
    assert_eq!(raw.headers["partitionkey"], "customer%207");
}

#[tokio::test(flavor = "multi_thread")]
async fn jetstream_control_headers_are_omitted() {
    let nats = Nats::new().await;
    let sink = nats.sink().open(&nats.settings(&nats.address())).unwrap();
    let mut batch = numbered(3);
    let obeyed = [("Nats-Expected-Last-Sequence", "99"), ("Nats-Rollup", "all")];
    for (name, value) in [obeyed.as_slice(), &[("x-nats-region", "eu")]].concat() {
        batch[1].event.headers.insert(name.to_owned(), value.to_owned());
    }
    assert_eq!(deliver(&*sink, &batch).await, ["done"; 3]);
    let received = nats.received().await;
    assert_eq!(received.len(), 3, "nothing was rolled up");
    assert_eq!(received[1].headers["x-nats-region"], "eu");
    assert!(!received[1].headers.contains_key("Nats-Rollup"));
    assert_eq!(received[1].headers["postrider-omitted"], "2");
    assert!(!received[0].headers.contains_key("postrider-omitted"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plain_subscriber_sees_the_content_type_and_does_not_hide_a_missing_stream() {
    let nats = Nats::new().await;
    let client = nats.context.client();
    let subject = unique("plain");
    let mut subscriber = client.subscribe(subject.clone()).await.unwrap();
    // After a round trip the server has the subscription.
    nats.context.get_stream(&nats.name).await.unwrap();
    let mut settings = nats.settings(&nats.address());
    settings.set("subject", &subject);
    let outcomes = deliver(&*nats.sink().open(&settings).unwrap(), &numbered(1)).await;
    assert_eq!(outcomes, [format!("retry: no stream covers the subject `{subject}`")]);
    let headers = subscriber.next().await.unwrap().headers.unwrap();
    for name in ["ce-datacontenttype", "content-type"] {
        assert_eq!(headers.get(name).unwrap().as_str(), "application/json");
    }
}
