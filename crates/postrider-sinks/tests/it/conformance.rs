//! What every sink has to do, whatever its broker: one suite, run against each of them.
//!
//! `sql` and `pull` have no broker that could be cut off, so the same demands are shown for them by
//! tests of their own, in `sql.rs` and in `pull.rs` of `crates/postrider/tests/it`:
//!
//! | demand | `sql` | `pull` |
//! |---|---|---|
//! | attributes arrive | `each_event_has_its_effect_once_…` | `what_is_acknowledged_…` |
//! | the same digits and bytes | `a_function_gets_every_digit_…` | the event itself is handed out |
//! | one that is refused fails alone | `each_event_has_its_effect_once_…` | `what_is_refused_…` |
//! | the other side is away | `a_connection_that_dies_…` | `what_a_client_leaves_unsaid_…` |
//! | an outage uses up no attempt | `a_function_that_is_missing_…` | nobody is called |
//! | the order of each key | `the_order_of_each_key_…` | `two_clients_get_the_events_…` |
//! | settings that cannot work | `a_function_that_cannot_take_…` | it has none |

use std::collections::BTreeMap;
use std::net::SocketAddr;

use postrider_core::settings::is_secret;
use postrider_core::{Payload, SettingKind, Settings, SinkType};
use postrider_testkit::{Proxy, wait_until};

use crate::engine::Outbox;
use crate::support::{PATIENCE, deliver, numbered, outgoing};

/// A message as it arrived.
#[derive(Debug, Clone, Default)]
pub(crate) struct Received {
    /// Headers or properties by name. Attributes of CloudEvents are without the prefix of the
    /// broker.
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) content_type: String,
    pub(crate) body: Vec<u8>,
}

/// One broker with a destination of its own.
pub(crate) trait Rig {
    /// Makes a destination that nobody else has.
    async fn new() -> Self;
    /// The same, and a line to it that can be cut.
    async fn behind_proxy() -> (Self, Proxy)
    where
        Self: Sized,
    {
        let rig = Self::new().await;
        let proxy = Proxy::to(rig.address()).await;
        (rig, proxy)
    }
    fn sink(&self) -> SinkType;
    /// Where the broker listens, as `host:port`.
    fn address(&self) -> String;
    /// Settings that lead to the destination by way of an address.
    fn settings(&self, address: &str) -> Settings;
    /// Everything that arrived so far, in its order.
    async fn received(&self) -> Vec<Received>;
    /// More bytes than the broker or the destination takes in one message.
    const TOO_MANY_BYTES: usize;
}

/// Runs the suite for a broker.
macro_rules! conformance {
    ($rig:ty) => {
        mod conformance {
            use super::*;

            $crate::conformance::conformance!($rig:
                events_arrive_in_order_with_their_attributes,
                the_same_digits_arrive_in_every_format,
                bytes_arrive_as_they_are,
                one_event_that_is_too_large_fails_alone_and_for_good,
                a_broker_that_is_away_is_an_attempt_that_failed_and_needs_no_restart,
                a_broker_that_never_answers_ends_no_attempt_well_and_needs_no_restart,
                an_outage_uses_up_no_attempt_whether_the_broker_refuses_or_is_silent,
                the_order_of_each_key_holds_with_three_relays_and_a_line_that_breaks,
                settings_that_cannot_work_are_refused_and_opening_connects_to_nothing);
        }
    };
    ($rig:ty: $($name:ident),+) => {
        $(#[tokio::test(flavor = "multi_thread")]
        async fn $name() {
            $crate::conformance::$name::<$rig>().await;
        })+
    };
}
pub(crate) use conformance;

/// Waits for as many messages.
async fn arrived<R: Rig>(rig: &R, count: usize) -> Vec<Received> {
    wait_until("all messages arrived", PATIENCE, async || {
        let received = rig.received().await;
        if received.len() >= count {
            Ok(received)
        } else {
            Err(format!("{} of {count}", received.len()))
        }
    })
    .await
}

pub(crate) async fn events_arrive_in_order_with_their_attributes<R: Rig>() {
    let rig = R::new().await;
    let sink = rig.sink().open(&rig.settings(&rig.address())).unwrap();
    let batch = numbered(150);
    assert_eq!(deliver(&*sink, &batch).await, vec!["done"; 150]);
    let received = arrived(&rig, 150).await;
    assert_eq!(received.len(), 150);
    for (n, (message, sent)) in (1..).zip(received.iter().zip(&batch)) {
        assert_eq!(message.body, n.to_string().into_bytes());
        assert_eq!(message.content_type, "application/json");
        let expected = [
            ("id", sent.event.id.to_string()),
            ("specversion", "1.0".into()),
            ("source", "/postrider".into()),
            ("type", "order.placed".into()),
            ("subject", format!("order:{n}")),
            ("sequence", format!("{n:019}")),
            ("tenant", "acme".into()),
            ("traceparent", "00-a-b-01".into()),
        ];
        for (name, value) in expected {
            assert_eq!(message.headers.get(name), Some(&value), "{name} of {message:?}");
        }
        let key = &message.headers["partitionkey"];
        assert!(key == "customer 7" || key == "customer%207", "{key}");
    }
    assert!(!sink.check().await.unwrap().is_empty());
}

/// What a client library reads as a double must not become another
/// number.
pub(crate) async fn the_same_digits_arrive_in_every_format<R: Rig>() {
    let numbers = "[9007199254740993, 18446744073709551615, \
        1234567890123456789012345678901234567890, 0.1234567890123456789, 1E400]";
    let rig = R::new().await;
    for (index, format) in ["binary", "structured", "plain"].into_iter().enumerate() {
        let mut settings = rig.settings(&rig.address());
        settings.set("format", format);
        let sink = rig.sink().open(&settings).unwrap();
        assert_eq!(deliver(&*sink, &[outgoing(1, numbers)]).await, ["done"]);
        let message = arrived(&rig, index + 1).await.remove(index);
        let body = String::from_utf8(message.body.clone()).unwrap();
        assert!(body.contains(numbers), "{format}: {body}");
        assert_eq!(body == numbers, format != "structured", "{format}: {body}");
        assert_eq!(message.headers.contains_key("specversion"), format == "binary", "{format}");
        let is_document = message.content_type.starts_with("application/cloudevents+json");
        assert_eq!(is_document, format == "structured", "{message:?}");
    }
}

pub(crate) async fn bytes_arrive_as_they_are<R: Rig>() {
    let rig = R::new().await;
    let sink = rig.sink().open(&rig.settings(&rig.address())).unwrap();
    let mut picture = outgoing(1, "0");
    let body: Vec<u8> = (0..=255).collect();
    picture.event.payload = Payload::Bytes { content_type: "image/png".into(), body: body.clone() };
    assert_eq!(deliver(&*sink, &[picture]).await, ["done"]);
    let received = arrived(&rig, 1).await.remove(0);
    assert_eq!((received.content_type.as_str(), received.body), ("image/png", body));
}

/// One event that is too large does not hold up the rest.
pub(crate) async fn one_event_that_is_too_large_fails_alone_and_for_good<R: Rig>() {
    let rig = R::new().await;
    let sink = rig.sink().open(&rig.settings(&rig.address())).unwrap();
    let mut batch = numbered(21);
    batch[10] = outgoing(11, &format!("\"{}\"", "x".repeat(R::TOO_MANY_BYTES)));
    let outcomes = deliver(&*sink, &batch).await;
    for (index, outcome) in outcomes.iter().enumerate() {
        match index {
            10 => assert!(outcome.starts_with("discard: "), "{outcome}"),
            _ => assert_eq!(outcome, "done", "of event {}", index + 1),
        }
    }
    assert_eq!(arrived(&rig, 20).await.len(), 20);
}

pub(crate) async fn a_broker_that_is_away_is_an_attempt_that_failed_and_needs_no_restart<R: Rig>() {
    let (rig, proxy) = R::behind_proxy().await;
    let sink = rig.sink().open(&rig.settings(&proxy.address().to_string())).unwrap();
    proxy.cut();
    let outcomes = deliver(&*sink, &numbered(3)).await;
    assert!(outcomes.iter().all(|outcome| outcome.starts_with("retry: ")), "{outcomes:?}");
    assert!(sink.check().await.is_err());
    for _ in 0..2 {
        proxy.restore();
        wait_until("the sink finds its broker again", PATIENCE, async || {
            match deliver(&*sink, &numbered(3)).await {
                outcomes if outcomes == ["done"; 3] => Ok(()),
                outcomes => Err(format!("{outcomes:?}")),
            }
        })
        .await;
        proxy.cut();
        // The first batch may be on its way before the client sees that the line is cut.
        let outcomes = deliver(&*sink, &numbered(3)).await;
        assert!(outcomes.iter().all(|outcome| outcome.starts_with("retry: ")), "{outcomes:?}");
    }
}

pub(crate) async fn a_broker_that_never_answers_ends_no_attempt_well_and_needs_no_restart<
    R: Rig,
>() {
    let (rig, proxy) = R::behind_proxy().await;
    let sink = rig.sink().open(&rig.settings(&proxy.address().to_string())).unwrap();
    assert_eq!(deliver(&*sink, &numbered(3)).await, ["done"; 3]);
    proxy.blackhole();
    let outcomes = deliver(&*sink, &numbered(3)).await;
    assert!(outcomes.iter().all(|outcome| outcome.starts_with("retry: ")), "{outcomes:?}");
    // What was silent is not heard any more.
    proxy.cut();
    proxy.restore();
    wait_until("the sink finds its broker again", PATIENCE, async || {
        match deliver(&*sink, &numbered(3)).await {
            outcomes if outcomes == ["done"; 3] => Ok(()),
            outcomes => Err(format!("{outcomes:?}")),
        }
    })
    .await;
}

pub(crate) async fn an_outage_uses_up_no_attempt_whether_the_broker_refuses_or_is_silent<R: Rig>() {
    let (rig, proxy) = R::behind_proxy().await;
    let outbox = Outbox::new().await;
    let settings = rig.settings(&proxy.address().to_string());
    outbox.subscribe_once("out", rig.sink().kind, settings).await;
    let engine = outbox.engine().start().await.unwrap();
    // It has a connection when the broker goes.
    outbox.record(1..=5).await;
    outbox.wait_finished().await;
    for (silence, numbers) in [(false, 6..=30), (true, 31..=50)] {
        if silence {
            proxy.blackhole();
        } else {
            proxy.cut();
        }
        outbox.record(numbers).await;
        outbox.wait_all_failed("").await;
        // What was silent is not heard any more.
        proxy.cut();
        proxy.restore();
        outbox.wait_finished().await;
    }
    engine.shutdown().await;
    assert_eq!((outbox.ended("completed").await, outbox.ended("discarded").await), (50, 0));
    assert!(arrived(&rig, 50).await.len() >= 50);
}

/// Order by key holds at the consumer of a broker.
pub(crate) async fn the_order_of_each_key_holds_with_three_relays_and_a_line_that_breaks<R: Rig>() {
    const EVENTS: i32 = 200;
    let (rig, proxy) = R::behind_proxy().await;
    let outbox = Outbox::new().await;
    let settings = rig.settings(&proxy.address().to_string());
    outbox.subscribe_in_order("out", rig.sink().kind, settings).await;
    let mut engines = Vec::new();
    for _ in 0..3 {
        engines.push(outbox.engine().relay_batch(5).start().await.unwrap());
    }
    outbox.record_for_keys(EVENTS).await;
    for part in 1..=2 {
        let sent =
            format!("select least(count(*), {0}) from postrider.job_history", part * EVENTS / 4);
        outbox.wait_count(&sent, i64::from(part * EVENTS / 4)).await;
        proxy.cut();
        outbox.wait_count("select least(count(*), 1) from postrider.job_attempt", 1).await;
        proxy.restore();
    }
    outbox.wait_finished().await;
    for engine in engines {
        engine.shutdown().await;
    }
    let received = arrived(&rig, usize::try_from(EVENTS).unwrap()).await;
    let mut of_keys: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for message in &received {
        let of_key = of_keys.entry(&message.headers["partitionkey"]).or_default();
        of_key.push(&message.headers["sequence"]);
    }
    assert_eq!(of_keys.len(), 10);
    for (key, mut sequence) in of_keys {
        // An event whose answer was lost comes again, before the next one.
        assert!(sequence.is_sorted(), "{key}: {sequence:?}");
        sequence.dedup();
        assert_eq!(sequence.len(), 20, "{key}: {sequence:?}");
    }
}

pub(crate) async fn settings_that_cannot_work_are_refused_and_opening_connects_to_nothing<
    R: Rig,
>() {
    let rig = R::new().await;
    let nobody = SocketAddr::from(([127, 0, 0, 1], 1)).to_string();
    let settings = rig.settings(&nobody);
    assert!(rig.sink().open(&settings).is_ok());
    let refused = |name: &str, wrong: &str| {
        let mut settings = settings.clone();
        settings.set(name, wrong);
        let refused = rig.sink().open(&settings).err();
        let refused = refused.unwrap_or_else(|| panic!("{name}={wrong} was accepted"));
        assert_eq!(refused.field(), name, "{refused}");
    };
    for setting in rig.sink().settings {
        let hides = setting.kind == SettingKind::Secret;
        assert_eq!(hides, is_secret(setting.name), "{setting:?}");
        assert!(setting.help.ends_with('.'), "{setting:?}");
        if setting.required {
            refused(setting.name, "");
        }
        if matches!(setting.kind, SettingKind::Url(_) | SettingKind::Template) {
            refused(setting.name, "x://{y}");
        }
    }
    // Certificates are asked for where the line is encrypted, by the last scheme of each sink.
    let SettingKind::Url(schemes) = rig.sink().settings[0].kind else { panic!("no URL") };
    let mut secure = settings.clone();
    secure.set("url", format!("{}://{nobody}", schemes.last().unwrap()));
    assert!(rig.sink().open(&secure).is_ok());
    for file in ["/no/such/file", "/dev/null"] {
        secure.set("ca_file", file);
        let refused = rig.sink().open(&secure).err().map(|refused| refused.field());
        assert_eq!(refused, Some("ca_file"), "{file}");
    }
}
