//! Compacted topics: the keys of records, tombstones, and the warnings of a check.

use postrider::admin::Watch;
use postrider::{OnFailure, Subscription};
use postrider_core::{Feed, Settings, SinkKind, TOMBSTONE_HEADER};
use postrider_sinks::kafka;
use postrider_testkit::wait_until;
use serde_json::json;

use crate::engine::{Outbox, eager};
use crate::kafka_broker::{PASSWORD, Topic};
use crate::support::{TIMEOUT, answers, answers_to_series, keyed, kinds, numbered, outgoing, with};

const CUSTOMERS: &str = "create table public.customers (id int primary key, shop text not null)";

async fn compacted() -> Topic {
    let topic = Topic::missing();
    topic.create(1, json!({ "cleanup.policy": "compact,delete" })).await;
    topic
}

/// Returns each record's key, with ` gone` after that of a tombstone.
async fn keys(topic: &Topic) -> Vec<String> {
    let gone = |has_value: bool| if has_value { "" } else { " gone" };
    let records = topic.records().await;
    records
        .iter()
        .map(|record| format!("{}{}", record.key, gone(record.value().is_some())))
        .collect()
}

async fn examine(settings: &Settings, feed: &Feed) -> Vec<String> {
    let sink = kafka().open(settings).unwrap();
    in_time(async || sink.examine(feed).await).await
}

/// Repeats a check that a busy machine has made time out.
async fn in_time(check: impl AsyncFn() -> Vec<String>) -> Vec<String> {
    wait_until("the check ends in time", TIMEOUT, async || {
        let warnings = check().await;
        let text = warnings.concat();
        let is_late = ["timed out", "transport failure", "no response"]
            .iter()
            .any(|words| text.to_lowercase().contains(words));
        if is_late { Err(text) } else { Ok(warnings) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_template_keeps_the_keys_of_tenants_apart() {
    let topic = compacted().await;
    let mut batch = keyed(&["c:1", "c:1", "b/c", "c"]);
    for (sent, tenant) in batch.iter_mut().zip(["acme", "", "a", "a/b"]) {
        sent.event.tenant = tenant.to_owned();
    }

    for template in ["{tenant}/{key}", "{key}"] {
        let sink = kafka().open(&with(&topic.plain_settings(), &[("record_key", template)]));
        assert_eq!(answers(&*sink.unwrap(), &batch).await, ["done"; 4]);
    }
    let expected = ["acme/c:1", "-/c:1", "a/b%2Fc", "a%2Fb/c", "c:1", "c:1", "b/c", "c"];
    assert_eq!(keys(&topic).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn records_without_a_key_use_every_partition() {
    let topic = Topic::with_partitions(3).await;
    let sink = kafka().open(&with(&topic.plain_settings(), &[("record_key", "none")])).unwrap();

    // A new client may know only some partitions as available when it places its first records.
    wait_until("every partition has a record", TIMEOUT, async || {
        assert_eq!(answers(&*sink, &numbered(6)).await, ["done"; 6]);

        let records = topic.java("read", json!({})).await.unwrap();
        let records = records.as_array().unwrap();
        assert!(records.iter().all(|record| record["key"].is_null()), "{records:?}");

        let is_empty = |partition: &i32| records.iter().all(|it| it["partition"] != *partition);
        (0..3).find(is_empty).map_or(Ok(()), |partition| Err(format!("{partition} has none")))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_series_stops_at_a_refused_record_although_its_records_go_to_several_partitions() {
    for record_key in ["none", "{subject}"] {
        let topic = Topic::missing();
        topic.create(4, json!({ "max.message.bytes": "20000" })).await;
        let sink = kafka().open(&with(&topic.plain_settings(), &[("record_key", record_key)]));
        let mut batch = numbered(12);
        batch[2] = outgoing(3, &format!("{:?}", "x".repeat(30_000)));

        let answers = answers_to_series(&*sink.unwrap(), &batch).await;
        assert_eq!(kinds(&answers)[..4], ["done", "done", "discard", "None"]);
        assert_eq!(topic.java("read", json!({})).await.unwrap().as_array().unwrap().len(), 2);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_record_of_a_series_goes_to_the_partition_of_its_own_key() {
    let topic = Topic::with_partitions(4).await;
    let sink = kafka().open(&with(&topic.plain_settings(), &[("record_key", "{subject}")]));
    assert_eq!(answers_to_series(&*sink.unwrap(), &numbered(8)).await, ["done"; 8]);

    let records = topic.records().await;
    let keys = Vec::from_iter(records.iter().map(|record| &record.key));
    let partitions = Vec::from_iter(records.iter().map(|record| record.partition));
    assert_eq!(topic.java("produce", json!({ "keys": keys })).await.unwrap(), json!(partitions));
}

#[test]
fn unusable_keys_are_refused_with_the_settings() {
    let base = Settings::from([("url", "kafka://localhost"), ("topic", "orders")]);
    for (more, expected) in [
        (&[("record_key", "{shop}")][..], "record_key: there is no field {shop}"),
        (&[("record_key", "none"), ("tombstones", "true")], "tombstones: need records with a key"),
    ] {
        let error = kafka().open(&with(&base, more)).err().unwrap().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn null_and_a_marked_deletion_are_tombstones_in_every_format_but_only_on_request() {
    let topic = compacted().await;
    let mut batch = [outgoing(1, "null"), outgoing(2, "{}"), outgoing(3, r#""null""#)];
    batch[1].event.headers.insert(TOMBSTONE_HEADER.to_owned(), "deleted".to_owned());

    let formats = ["binary", "structured", "plain"].map(|format| ("format", format));
    let converters = ["plain", "json", "json-schema"].map(|converter| ("debezium", converter));
    let forms = [formats, converters].concat();
    for form in &forms {
        for is_on in ["true", ""] {
            let sink =
                kafka().open(&with(&topic.plain_settings(), &[*form, ("tombstones", is_on)]));
            assert_eq!(answers(&*sink.unwrap(), &batch).await, ["done"; 3]);
        }
    }

    let records = topic.records().await;
    assert_eq!(records.len(), forms.len() * 6);
    for (form, records) in forms.iter().zip(records.chunks(6)) {
        let are_tombstones = Vec::from_iter(records.iter().map(|record| record.value().is_none()));
        let was_one_before = *form == ("debezium", "plain");
        assert_eq!(are_tombstones, [true, true, false, was_one_before, false, false], "{form:?}");
        assert!(records.iter().all(|record| record.key == records[5].key), "{form:?}");

        let headers = records[0].headers();
        let id = headers.get("ce_id").or(headers.get("id"));
        let expected = (*form != ("format", "plain")).then(|| batch[0].event.id.to_string());
        assert_eq!((id, headers.get("content-type")), (expected.as_ref(), None), "{form:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watched_row_leaves_a_tombstone_under_each_record_key_that_it_no_longer_has() {
    let outbox = Outbox::new().await;
    outbox.client.batch_execute(CUSTOMERS).await.unwrap();
    let watch =
        Watch { tenant: "{shop}".into(), ..Watch::new("public.customers", "a.b", "c:{id}") };
    outbox.admin.declare_watch(&watch.tombstones(true)).await.unwrap();

    let mut topics = Vec::new();
    let orders: [fn(Subscription) -> Subscription; 2] =
        [|ordered| ordered, Subscription::pipelined];
    for (number, order) in orders.into_iter().enumerate() {
        for record_key in ["{tenant}/{key}", "{key}"] {
            let topic = compacted().await;
            let more = [("record_key", record_key), ("tombstones", "true")];
            let name = format!("out{number}-{}", record_key.len());
            let new = eager(&name, SinkKind::Kafka, with(&topic.plain_settings(), &more));
            outbox.admin.create_subscription(&order(new.in_order(OnFailure::Block))).await.unwrap();
            topics.push(topic);
        }
    }

    let of_one_tenant = compacted().await;
    let settings = with(&of_one_tenant.plain_settings(), &[("tombstones", "true")]);
    let mut new = eager("only-a", SinkKind::Kafka, settings).pipelined();
    new.tenant = Some("a".into());
    outbox.admin.create_subscription(&new).await.unwrap();

    let changes = "insert into public.customers values (1, 'a'), (2, 'a'), (4, 'a');
        delete from public.customers where id = 1;
        update public.customers set id = 3 where id = 2;
        update public.customers set shop = 'b' where id = 4";
    outbox.client.batch_execute(changes).await.unwrap();
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;

    let with_tenant =
        ["a/c:1", "a/c:1 gone", "a/c:2", "a/c:2 gone", "a/c:3", "a/c:4", "a/c:4 gone", "b/c:4"];
    // A tombstone for the row that has only changed its tenant could overtake its update.
    let without = ["c:1", "c:1 gone", "c:2", "c:2 gone", "c:3", "c:4", "c:4"];
    for (topic, expected) in topics.iter().zip([&with_tenant[..], &without].repeat(2)) {
        let mut found = keys(topic).await;
        found.sort_by_key(|key| key.trim_end_matches(" gone").to_owned());
        assert_eq!(found, expected);
    }

    // No update replaces the row that has gone to another tenant.
    let mut found = keys(&of_one_tenant).await;
    found.retain(|key| key.starts_with("c:4"));
    assert_eq!(found, ["c:4", "c:4 gone"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_warns_only_of_what_compaction_would_harm() {
    let topic = compacted().await;
    let settings = topic.plain_settings();
    let mut feed = Feed::default();
    assert_eq!(examine(&settings, &feed).await, [""; 0]);

    feed.has_tenants = true;
    let shared = format!(
        "the topic `{}` is compacted, and tenants that share a key delete each other's records; \
         set record_key={{tenant}}/{{key}}",
        topic.name
    );
    assert_eq!(examine(&settings, &feed).await, [shared.as_str()]);
    let template = format!("{}{{type}}", &topic.name[..30]);
    assert_eq!(examine(&with(&settings, &[("topic", &template)]), &feed).await, [shared]);

    let apart = with(&settings, &[("record_key", "{tenant}/{key}")]);
    assert_eq!(examine(&apart, &feed).await, [""; 0]);
    assert_eq!(examine(&Topic::with_partitions(1).await.plain_settings(), &feed).await, [""; 0]);

    let keyless = examine(&with(&settings, &[("record_key", "none")]), &feed).await;
    assert!(keyless.concat().contains("refuses records without a key"), "{keyless:?}");

    feed.has_databases = true;
    let in_fleet = examine(&apart, &feed).await;
    assert!(in_fleet.concat().ends_with("record_key={database}/{tenant}/{key}"), "{in_fleet:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_says_when_it_may_not_read_the_policy() {
    let topic = Topic::of_user("app").await;
    let settings = topic.login_settings(&format!("app:{PASSWORD}"));
    let mut feed = Feed::default();
    feed.has_tenants = true;

    let warnings = examine(&with(&settings, &[("timeout_ms", "60000")]), &feed).await.concat();
    assert!(warnings.starts_with("cannot read the `cleanup.policy` of the topic"), "{warnings}");
    assert!(warnings.contains("`DescribeConfigs`"), "{warnings}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_knows_the_tenants_and_watches_of_its_subscription() {
    let topic = compacted().await;
    let outbox = Outbox::new().await;
    let settings = with(&topic.plain_settings(), &[("tombstones", "true")]);
    outbox.subscribe("all", SinkKind::Kafka, settings.clone()).await;
    let one =
        Subscription { tenant: Some("acme".into()), ..eager("one", SinkKind::Kafka, settings) };
    outbox.admin.create_subscription(&one).await.unwrap();
    let warnings = async |name| {
        in_time(async || outbox.admin.examine_sink(name, false).await.unwrap()).await.concat()
    };

    outbox.record(1..=1).await;
    assert_eq!(warnings("all").await, "");
    outbox
        .client
        .batch_execute("select postrider.record('a.b', 'x', tenant => 'acme')")
        .await
        .unwrap();
    assert!(warnings("all").await.contains("tenants that share a key"));
    assert_eq!(warnings("one").await, "");

    outbox.client.batch_execute(CUSTOMERS).await.unwrap();
    let watch = Watch::new("public.customers", "a.b", "c:{id}");
    outbox.admin.watch(&watch).await.unwrap();
    assert!(warnings("one").await.ends_with("watch that table with --tombstones"));
    outbox.admin.declare_watch(&watch.tombstones(true)).await.unwrap();
    assert_eq!(warnings("one").await, "");
}
