//! The Kafka sink's `debezium` setting, against the output of Debezium's outbox router.
//!
//! The full tier reads that output from a file. The long tier first runs the router, and checks the
//! file, or writes it as for any generated file.

use postrider_core::{Settings, SinkKind};
use postrider_generated::{assert_current, sources};
use postrider_sinks::kafka;
use postrider_testkit::{TestDatabase, TestServer, by_tier};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::engine::Outbox;
use crate::kafka_broker::{Record, Topic, java_options};
use crate::support::{deliver, outgoing, with};

const OUTPUT: &str = "crates/postrider-sinks/tests/debezium/router.jsonl";
const ROUTER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/debezium/Router.java");
const CREATE_TABLES: &str = include_str!("../debezium/tables.sql");
const INSERT_ROWS: &str = include_str!("../debezium/rows.sql");
const TABLES: [&str; 4] = ["outbox_json", "outbox_text", "outbox_bytes", "outbox_expanded"];
const CONVERTERS: [&str; 3] = ["plain", "json", "json-schema"];

/// Returns what the router makes of the rows, as it reads them from the WAL.
async fn run_router() -> String {
    // Creating a slot waits for every open transaction on its server.
    let server = TestServer::own().await;
    let database = TestDatabase::create_on(&server.url()).await;
    let client = database.client().await;

    client.batch_execute(CREATE_TABLES).await.unwrap();
    client.batch_execute("create publication dbz_publication for all tables").await.unwrap();
    for table in TABLES {
        let sql = "select from pg_create_logical_replication_slot($1, 'pgoutput')";
        client.execute(sql, &[&table]).await.unwrap();
    }
    client.batch_execute(INSERT_ROWS).await.unwrap();
    // A slot reads only the WAL that is flushed.
    client.batch_execute("checkpoint").await.unwrap();

    let mut lines = Vec::new();
    for table in TABLES {
        let rows = client.execute(&format!("table {table}"), &[]).await.unwrap().to_string();
        let mut java = Command::new("java");
        java.args(java_options("debezium")).args([ROUTER, &database.url(), table, &rows]);

        let output = java.kill_on_drop(true).output().await.unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        lines.extend(output.stdout);
    }
    String::from_utf8(lines).unwrap()
}

/// Adopts the tables, and returns the topic that their rows reach for each converter.
async fn run_postrider() -> Vec<Topic> {
    let outbox = Outbox::new().await;
    let mut topics = Vec::new();
    for converter in CONVERTERS {
        let topic = Topic::with_partitions(1).await;
        let settings = with(&topic.plain_settings(), &[("debezium", converter)]);
        outbox.subscribe(converter, SinkKind::Kafka, settings).await;
        topics.push(topic);
    }

    outbox.client.batch_execute(CREATE_TABLES).await.unwrap();
    for name in TABLES {
        let mut table = postrider::admin::Outbox::new(format!("public.{name}"));
        table.named_headers.push(("eventType".to_owned(), "type".to_owned()));
        table.verbatim = name == "outbox_text";
        outbox.admin.adopt(&table).await.unwrap();
    }

    let engine = outbox.engine().start().await.unwrap();
    outbox.client.batch_execute(INSERT_ROWS).await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;
    topics
}

/// Reads bytes from the router's output, which has one character for each.
fn bytes(text: &Value) -> Option<Vec<u8>> {
    Some(text.as_str()?.chars().map(|character| u8::try_from(character).unwrap()).collect())
}

fn assert_same(ours: &Record, theirs: &Value, converter: &str) {
    let mut headers = ours.headers();
    headers.remove("outbox-adoption");
    assert_eq!(json!(headers), theirs["headers"]);
    assert_eq!(ours.key.as_bytes(), bytes(&theirs["key"][converter]).unwrap(), "{theirs}");

    if theirs["table"] != "outbox_expanded" {
        assert_eq!(ours.value(), bytes(&theirs["value"][converter]), "{converter}: {theirs}");
    } else if converter == "plain" {
        // An expanded payload is the same JSON, except that the router drops null members.
        let expanded = bytes(&theirs["value"]["json"]).unwrap();
        let mut expanded: Value = serde_json::from_slice(&expanded).unwrap();
        expanded["gift"] = Value::Null;
        assert_eq!(ours.json(), expanded);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn adopted_rows_have_the_router_s_keys_headers_and_values_with_each_converter() {
    if by_tier(false, true) {
        assert_current(OUTPUT, &run_router().await);
    }
    let output = sources(OUTPUT);

    for (topic, converter) in run_postrider().await.iter().zip(CONVERTERS) {
        let mut records = topic.records().await;
        records.sort_by_key(|record| record.headers().remove("id"));
        assert_eq!(records.len(), output.lines().count());

        for (ours, theirs) in records.iter().zip(output.lines()) {
            assert_same(ours, &serde_json::from_str(theirs).unwrap(), converter);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_recorded_event_has_the_id_header_and_its_key_may_have_another_converter() {
    let topic = Topic::with_partitions(1).await;
    let sink = kafka().open(&with(&topic.plain_settings(), &[("debezium", "plain, json")]));
    let mut batch = [outgoing(1, "[1]")];
    batch[0].event.headers = [("id".to_owned(), "7".to_owned())].into();

    assert_eq!(deliver(&*sink.unwrap(), &batch).await, ["done"]);

    let record = topic.records().await.remove(0);
    let headers = json!({ "id": batch[0].event.id.to_string(), "header-id": "7" });
    assert_eq!(json!(record.headers()), headers);
    assert_eq!(record.key, "customer 7");
    assert_eq!(record.json(), "[1]");
}

#[test]
fn an_unknown_converter_and_a_structured_format_are_rejected() {
    let valid =
        Settings::from([("url", "kafka://127.0.0.1:1"), ("topic", "a"), ("debezium", "json")]);
    assert!(kafka().open(&valid).is_ok());

    for wrong in [
        ("debezium", "avro"),
        ("debezium", "json,"),
        ("debezium", "json,json,json"),
        ("format", "structured"),
    ] {
        let error = kafka().open(&with(&valid, &[wrong])).err().unwrap();
        assert_eq!(error.field(), "debezium", "{wrong:?}");
    }
}
