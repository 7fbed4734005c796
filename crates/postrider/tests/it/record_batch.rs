//! Batches: an invalid element is reported by index, and the whole batch is rolled back.

use postrider::{Check, ErrorKind, NewEvent, TypeSchema};
use uuid::Uuid;

use crate::fixture::{Fixture, event_type};

/// The second element of a batch, the field that the refusal names, and a part of what it says.
const BAD: &[(&str, &str, &str)] = &[
    ("1", "events", "not a JSON number"),
    ("null", "events", "not a JSON null"),
    ("[]", "events", "not a JSON array"),
    (r#"{"subject": "s"}"#, "type", "is empty"),
    (r#"{"type": "a.b"}"#, "subject", "is empty"),
    (r#"{"type": null, "subject": "s"}"#, "type", "is empty"),
    (r#"{"type": 1, "subject": "s"}"#, "type", "not a JSON number"),
    (r#"{"type": "a.b", "subject": {"id": 1}}"#, "subject", "not a JSON object"),
    (r#"{"type": "a.b", "subject": "s", "key": 7}"#, "key", "not a JSON number"),
    (r#"{"type": "a.b", "subject": "s", "tenant": false}"#, "tenant", "not a JSON boolean"),
    (r#"{"type": "a.b", "subject": "s", "id": "1"}"#, "id", "not a UUID"),
    (r#"{"type": "a.b", "subject": "s", "id": 1}"#, "id", "not a JSON number"),
    (r#"{"type": "a.b", "subject": "s", "body": "0g", "content_type": "a/b"}"#, "body", "hex"),
    (r#"{"type": "a.b", "subject": "s", "body": "0", "content_type": "a/b"}"#, "body", "hex"),
    (r#"{"type": "a.b", "subject": "s", "body": "00"}"#, "content_type", "is empty"),
    (r#"{"type": "a.b", "subject": "s", "headers": []}"#, "headers", "not a JSON array"),
    (r#"{"type": "a.b", "subject": "s", "headers": {"ce-id": "x"}}"#, "headers", "reserved"),
    (
        r#"{"type": "a.b", "subject": "s", "Subject": "x", "at": 1}"#,
        "events",
        "unknown field: Subject, at",
    ),
    (r#"{"type": "a.c", "subject": "s"}"#, "type", "not declared"),
    (r#"{"type": "postrider.x", "subject": "s"}"#, "type", "reserved"),
    (r#"{"type": "a.b", "subject": "a\tb"}"#, "subject", "control character"),
];

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_element_is_reported_by_index_and_its_batch_is_rolled_back() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    for (bad, field, says) in BAD {
        let good = r#"{"type": "a.b", "subject": "s"}"#;
        let batch = format!("[{good}, {bad}, {good}]");
        let call = "select postrider.record_many($1::text::jsonb)";
        let error = fixture.client.query(call, &[&batch]).await.expect_err(bad);
        let report = error.as_db_error().expect(bad);
        assert!(report.code().code().starts_with("PR"), "{bad}: {report:?}");
        assert_eq!(report.column(), Some(*field), "{bad}: {report:?}");
        let message = report.message();
        assert!(message.starts_with("event 2 of the batch: "), "{bad}: {message}");
        assert!(message.contains(says), "{bad}: {message}");
    }
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 0);
    assert_eq!(fixture.count("select count(*) from postrider.owed").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_that_is_no_array_or_too_long_is_refused() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let too_many = "(select jsonb_agg(jsonb_build_object('type', 'a.b', 'subject', n::text))
        from generate_series(1, 10001) n)";
    for (batch, says) in [
        ("'{}'", "an array"),
        ("'null'", "an array"),
        ("null", "an array"),
        ("'1'", "an array"),
        (too_many, "10001 in one batch; the limit is 10000"),
    ] {
        let call = format!("select postrider.record_many({batch})");
        let error = fixture.client.batch_execute(&call).await.expect_err(batch);
        let report = error.as_db_error().expect(batch);
        assert_eq!(
            (report.code().code(), report.column()),
            ("PR002", Some("events")),
            "{report:?}"
        );
        assert!(report.message().contains(says), "{report:?}");
    }
    let ids: Vec<Uuid> =
        fixture.client.query_one("select postrider.record_many('[]')", &[]).await.unwrap().get(0);
    assert!(ids.is_empty());
    let most = too_many.replace("10001", "10000");
    let call = format!("select cardinality(postrider.record_many({most}))::bigint");
    assert_eq!(fixture.count(&call).await, 10_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_keeps_its_order_and_writes_what_single_calls_write() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let id = Uuid::new_v4();
    let events: Vec<NewEvent> = vec![
        NewEvent::new("a.b", "1").unwrap(),
        NewEvent::new("a.b", "2").unwrap().data(&serde_json::json!({"n": [1, null]})).unwrap(),
        NewEvent::new("a.b", "3").unwrap().bytes("image/png", vec![0, 255, 10]).unwrap(),
        NewEvent::new("a.b", "4").unwrap().key("k").unwrap().tenant("t").unwrap(),
        NewEvent::new("a.b", "5").unwrap().header("x", "é").unwrap().id(id),
        NewEvent::new("a.b", "6").unwrap().bytes("a/b", Vec::new()).unwrap(),
    ];
    let batch = fixture.recorder.record_many(&mut fixture.client, &events).await.unwrap();
    assert_eq!(batch.len(), events.len());
    assert_eq!(batch[4], id);
    let sql = "select array_agg(id order by seq) from postrider.event";
    let by_seq: Vec<Uuid> = fixture.client.query_one(sql, &[]).await.unwrap().get(0);
    assert_eq!(by_seq, batch);
    for event in &events {
        let again = fixture.recorder.record(&mut fixture.client, event).await.unwrap();
        assert_eq!(event.id.is_some(), again == id);
    }
    // Each kind of event is there twice and alike, but for the one that was recognised by its id.
    let sql = "
        select count(*) from (
          select 1 from postrider.event
          group by tenant, type, subject, key, data, body, content_type, headers
          having count(*) = case when subject = '5' then 1 else 2 end) alike";
    assert_eq!(fixture.count(sql).await, 6);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_id_that_is_taken_in_the_middle_of_a_batch_undoes_the_batch() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let id = Uuid::new_v4();
    let first = NewEvent::new("a.b", "1").unwrap().id(id);
    let other = NewEvent::new("a.b", "2").unwrap().id(id);
    let batch = [NewEvent::new("a.b", "0").unwrap(), first, other];
    let error = fixture.recorder.record_many(&mut fixture.client, &batch).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::IdTaken);
    assert!(error.to_string().starts_with("event 3 of the batch"), "{error}");
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 0);
    assert_eq!(fixture.count("select count(*) from postrider.record_key").await, 0);
}

/// Elements that are valid, invalid, or on the edge between the checks of a batch and of `record`.
const ELEMENTS: &[&str] = &[
    r#"{"type": "a.b", "subject": "é", "key": "k", "tenant": "t", "data": [1.10, null]}"#,
    r#"{"type": "a.b", "subject": "s", "key": null, "tenant": "", "data": null, "id": null}"#,
    r#"{"type": "a.b", "subject": "s", "key": ""}"#,
    r#"{"type": "a.b", "subject": "s", "tenant": "a\nb"}"#,
    r#"{"type": "a.b", "subject": "s", "headers": {}}"#,
    r#"{"type": "a.b", "subject": "s", "headers": null, "body": null}"#,
    r#"{"type": "a.b", "subject": "s", "headers": {"x": "y"}}"#,
    r#"{"type": "a.b", "subject": "s", "headers":
        {"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}}"#,
    r#"{"type": "a.b", "subject": "s", "body": "00ff", "content_type": "a/b"}"#,
    r#"{"type": "a.b", "subject": "s", "body": "00", "content_type": "a/b", "data": 1}"#,
    r#"{"type": "a.b", "subject": "s", "content_type": "a/b"}"#,
    r#"{"type": "a.b", "subject": "s", "data": [1e2000]}"#,
    r#"{"type": "a.b", "subject": "s", "data": "LONG"}"#,
    r#"{"type": "a.b", "subject": "s", "data": "HUGE"}"#,
    r#"{"type": "a.b", "subject": "LONG"}"#,
    r#"{"type": "a.b", "subject": "s", "id": "8D1F0C0E-5B7A-4C57-9A53-0F6F4B7F2A11"}"#,
    r#"{"type": "a.b", "subject": "s", "id": "00000000-0001-7000-8000-000000000000"}"#,
    r#"{"type": "a.b", "subject": "known", "id": "11111111-1111-4111-8111-111111111111"}"#,
    r#"{"type": "a.b", "subject": "other", "id": "11111111-1111-4111-8111-111111111111"}"#,
    r#"{"type": "a.checked", "subject": "s", "data": {"n": 1}}"#,
    r#"{"type": "a.checked", "subject": "s", "data": {"n": "one"}}"#,
    r#"{"type": "a.checked", "subject": "s", "data": {"n": "LONG"}}"#,
    r#"{"type": "a.unknown", "subject": "s"}"#,
];

/// Runs a statement on a batch and rolls back. Returns what `read` finds afterwards, or the error.
pub(crate) async fn outcome(fixture: &Fixture, call: &str, batch: &str, read: &str) -> Vec<String> {
    let batch = batch.replace("LONG", &"x".repeat(2_000)).replace("HUGE", &"x".repeat(300_000));
    fixture.sql("begin").await;
    let found = match fixture.client.execute(call, &[&batch]).await {
        Ok(_) => fixture.texts(read).await,
        Err(error) => {
            let report = error.as_db_error().unwrap();
            vec![format!("{:?}", (report.code(), report.column(), report.message(), report.hint()))]
        }
    };
    fixture.sql("rollback").await;
    found
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_has_the_rows_or_the_error_of_single_calls() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let schema = serde_json::json!({"properties": {"n": {"type": "integer"}}});
    let checked = event_type("a.checked").schema(TypeSchema::new(schema).unwrap(), Check::Enforce);
    fixture.admin().await.declare_types(&[checked]).await.unwrap();
    let known = "id => '11111111-1111-4111-8111-111111111111'";
    fixture.sql(&format!("select postrider.record('a.b', 'known', {known})")).await;
    let as_set = "select postrider.record_many($1::text::jsonb)";
    let singly = "select postrider.record_element(event, place::integer)
        from jsonb_array_elements($1::text::jsonb) with ordinality e(event, place)";
    let read = "select row(tenant, type, subject, key, data, body, content_type, headers,
          k.id, k.content_hash, o.occurred_at = e.occurred_at)::text
        from postrider.event e left join postrider.owed o using (seq)
        left join postrider.record_key k using (seq) order by seq";
    for element in ELEMENTS {
        for subject in ["valid", ""] {
            let other = format!(r#"{{"type": "a.b", "subject": "{subject}"}}"#);
            // The type of the first event is looked up differently from the others.
            let both =
                [format!("[{element}, {other}, {element}]"), format!("[{other}, {element}]")];
            for batch in both {
                let expected = outcome(&fixture, singly, &batch, read).await;
                assert_eq!(outcome(&fixture, as_set, &batch, read).await, expected, "{batch}");
            }
        }
    }
}

/// Counts the calls of Postrider's functions that a statement makes.
pub(crate) async fn function_calls(fixture: &Fixture, statement: &str) -> i64 {
    fixture.sql(&format!("begin; set local track_functions = 'pl'; {statement}")).await;
    let calls = fixture.count("select sum(calls)::bigint from pg_stat_xact_user_functions").await;
    fixture.sql("commit").await;
    calls
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_of_typical_events_calls_no_function_for_each() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let batch = "select postrider.record_many(jsonb_agg(jsonb_build_object('type', 'a.b',
          'subject', n::text, 'key', 'k', 'tenant', 't', 'data', n, 'id', gen_random_uuid())))
        from generate_series(1, 100) n";
    assert!(function_calls(&fixture, batch).await < 10);
    assert_eq!(fixture.count("select count(*) from postrider.owed").await, 100);
}
