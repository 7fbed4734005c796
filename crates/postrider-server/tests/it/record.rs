//! `postrider record`.

use serde_json::{Value, json};

use crate::http::{Served, read_json};
use crate::program::Program;

async fn with_types() -> Program {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "order.placed", "order.paid"]).await;
    program
}

#[tokio::test]
async fn one_event_is_recorded_as_it_was_given() {
    let program = with_types().await;
    let arguments = [
        "record",
        "order.placed",
        "order:42",
        "--data",
        r#"{"amount": 12.50}"#,
        "--key",
        "k",
        "--tenant",
        "acme",
        "--header",
        "a=b=c",
        "--json",
    ];
    let id = program.ok(&arguments).await.json()["id"].as_str().unwrap().to_owned();
    let shown = program.ok(&["events", "show", &id, "--json"]).await;
    assert!(shown.out.contains("12.50"), "the digits are kept: {shown:?}");
    let event = &shown.json()["event"];
    assert_eq!((&event["type"], &event["subject"]), (&"order.placed".into(), &"order:42".into()));
    assert_eq!((&event["key"], &event["tenant"]), (&"k".into(), &"acme".into()));
    assert_eq!(event["headers"]["a"], "b=c");
    let id = program.ok(&["record", "order.paid", "o:1"]).await.out;
    program.ok(&["events", "show", id.trim()]).await.says("order.paid").says("owed");
}

#[tokio::test]
async fn data_comes_from_standard_input_too_and_an_id_makes_repeating_harmless() {
    let program = with_types().await;
    let id = "01990f6e-6a3c-4cc1-8b1e-3d2f5a6b7c8d";
    let arguments = ["record", "order.paid", "o:1", "--data", "-", "--id", id];
    for _ in 0..2 {
        assert_eq!(program.feed(&arguments, "[1, 2]").await.code(0).out.trim(), id);
    }
    assert_eq!(program.count("select count(*) from postrider.event").await, 1);
    program.feed(&arguments, "[3]").await.code(1).complains("different content");
}

#[tokio::test]
async fn an_undeclared_type_names_the_nearest_ones() {
    let program = with_types().await;
    let ended = program.run(&["record", "order.plced", "o:1"]).await.code(1);
    ended.complains("error: type: order.plced is not declared").complains("order.placed");
}

#[tokio::test]
async fn data_that_only_the_database_refuses_is_exit_code_2_too() {
    let program = with_types().await;
    let arguments = ["record", "order.paid", "o:1", "--data", "1e999999"];
    program.run(&arguments).await.code(2).complains("error: ");
    let large = format!("\"{}\"", "x".repeat(300_000));
    program.feed(&["record", "order.paid", "o:1", "--data", "-"], &large).await.code(2);
}

fn lines(count: usize) -> Vec<String> {
    let line = |n| format!(r#"{{"type":"order.paid","subject":"o:{n}","data":{{"n":{n}}}}}"#);
    (1..=count).map(line).collect()
}

#[tokio::test]
async fn ndjson_is_recorded_in_order_in_batches() {
    let program = with_types().await;
    let mut lines = lines(25);
    lines.insert(7, "   ".to_owned());
    let input = lines.join("\n");
    let ended = program.feed(&["record", "--ndjson", "--batch", "10", "--json"], &input).await;
    let done = ended.code(0).json();
    assert_eq!((&done["recorded"], &done["batches"]), (&25.into(), &3.into()));
    assert_eq!(done["through_line"], 26);
    let subjects: String = program
        .client
        .query_one("select string_agg(subject, ' ' order by seq) from postrider.event", &[])
        .await
        .unwrap()
        .get(0);
    let expected: Vec<String> = (1..=25).map(|n| format!("o:{n}")).collect();
    assert_eq!(subjects, expected.join(" "));
    let transactions = "select count(distinct xmin::text) from postrider.event";
    assert_eq!(program.count(transactions).await, 3);
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_bad_line_is_named_and_nothing_of_its_batch_is_recorded() {
    let bad_lines = [
        ("{", "invalid JSON"),
        (r#"{"type":"order.paid"}"#, "missing field `subject`"),
        (r#"{"type":"order.paid","subject":""}"#, "subject: is empty"),
        (r#"{"type":"order.payd","subject":"s"}"#, "order.payd is not declared"),
        // What only PostgreSQL can find out.
        (r#"{"type":"order.paid","subject":"s","data":{"t":"\u0000"}}"#, "NUL"),
        (r#"{"type":"order.paid","subject":"s","data":{"t":"\ud800"}}"#, "surrogate"),
        (r#"{"type":"order.paid","subject":"s","extra":1}"#, "unknown field `extra`"),
    ];
    for (bad, words) in bad_lines {
        let program = with_types().await;
        let mut lines = lines(25);
        lines[16] = bad.to_owned();
        let input = lines.join("\n");
        let ended = program.feed(&["record", "--ndjson", "--batch", "10"], &input).await.code(1);
        let ended = ended.complains("error: line 17: ").complains(words);
        ended.complains("hint: only lines 1 to 10 were recorded").complains("resume from line 11");
        assert_eq!(program.count("select count(*) from postrider.event").await, 10, "{bad}");
    }
}

#[tokio::test]
async fn ndjson_comes_from_a_file_and_may_carry_bytes() {
    let program = with_types().await;
    let line = r#"{"type":"order.paid","subject":"s","body":"00ff","content_type":"image/png"}"#;
    let file = std::env::temp_dir().join(format!("postrider-{}.ndjson", program.db.name()));
    std::fs::write(&file, format!("{line}\n")).unwrap();
    let path = file.to_str().unwrap();
    program.ok(&["record", "--ndjson", path]).await.says("recorded 1 event in 1 transaction");
    std::fs::remove_file(&file).unwrap();
    let shown = program.ok(&["events", "show", "1", "--json"]).await.json();
    assert_eq!(shown["event"]["body"], "00ff");
    program.run(&["record", "--ndjson", path]).await.code(2).complains("cannot be read");
}

/// Records events as sources, discards, groups and endpoints do, with three sorts of payload.
const OWN_EVENTS: &str = r#"set search_path = postrider;
    insert into event_type (type) values ('postrider.endpoint.disabled');
    select record_own(type, 's', 'k', 'acme', data::jsonb, body::bytea, kind, headers::jsonb)
    from (values
      ('incoming.a.push', to_json(repeat('x', 2000))::text, null, null,
        '{"postrider-sender-id": "1", "x-github-event": "push"}'),
      ('incoming.a.file', null, repeat('y', 2000), 'a/b', '{"postrider-sender-id": "2"}'),
      ('mail.failed', '[1.50]', null, null, '{"postrider-discarded-job": "1"}'),
      ('postrider.endpoint.disabled', '{}', null, null, null),
      ('order.paid', 'null', null, null, '{"postrider-erased": "true"}')
    ) e(type, data, body, kind, headers)"#;

#[tokio::test]
async fn an_operator_can_record_every_shown_event_again_but_claim_nothing_for_it() {
    let program = with_types().await;
    program.ok(&["jobs", "declare", "mail", "--discard-event", "mail.failed"]).await;
    program.client.batch_execute(OWN_EVENTS).await.unwrap();
    program.client.batch_execute("update setting set data_bytes_max = 1024").await.unwrap();

    let mut shown = Vec::new();
    for seq in ["1", "2", "3", "4", "5"] {
        shown.push(program.ok(&["events", "show", seq, "--json"]).await.out);
    }
    for _ in 0..2 {
        program.feed(&["record", "--ndjson"], &shown.concat()).await.code(0);
    }
    let copies = "select count(*) from event o join event c on c.id = o.id and c.seq > o.seq
        where (c.type, c.subject, c.key, c.tenant, c.data, c.body, c.content_type)
          is not distinct from (o.type, o.subject, o.key, o.tenant, o.data, o.body, o.content_type)
          and c.headers::jsonb is not distinct from
            case when o.seq = 1 then jsonb_build_object('x-github-event', 'push') end";
    assert_eq!(program.count(copies).await, 5);

    // Beside a copy, a line without `seq` still has the usual limits.
    for (mut own, words) in [
        (json!({ "type": "order.paid", "data": "x".repeat(2000) }), "the limit is 1024"),
        (json!({ "type": "order.paid", "headers": { "postrider-erased": "1" } }), "is reserved"),
        (json!({ "type": "postrider.other", "seq": 1 }), "is reserved"),
        (json!({ "type": "postrider.endpoint.failing", "seq": 1 }), "is not declared"),
    ] {
        own["subject"] = "s".into();
        let input = format!("{}{own}", shown[0]);
        program.feed(&["record", "--ndjson"], &input).await.code(1).complains(words);
    }

    let revoke = format!("revoke all on function record_copies from {}", crate::program::OPERATOR);
    program.client.batch_execute(&revoke).await.unwrap();
    program.feed(&["record", "--ndjson"], &shown[0]).await.code(1).complains("the limit is 1024");

    let served = Served::serve(program, &[]).await;
    let mut erased = serde_json::from_str::<Value>(&shown[4]).unwrap()["event"].take();
    erased["database"] = "acme".into();
    let (status, body) = read_json(served.post("/v1/events", "", &erased).await).await;
    assert_eq!(status, 201, "{body}");

    served.program.wait_for_count("the relay copes", "select count(*) from owed", 0).await;
}
