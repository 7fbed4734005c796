//! An adoption says what becomes of every part of its table, and misreads none in silence.

use postrider::admin::{AdoptionStep, Outbox};

use super::{PAYLOADS, outbox};
use crate::fixture::Fixture;

/// Returns the names of the parts that stop `step`.
async fn stops(fixture: &Fixture, table: &Outbox, step: AdoptionStep) -> Vec<String> {
    let plan = fixture.admin().await.adoption_plan(table).await.unwrap();
    plan.parts.into_iter().filter(|part| part.stops == Some(step)).map(|part| part.name).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn what_would_be_misread_stops_the_takeover_and_what_would_be_lost_stops_the_end() {
    let fixture = outbox().await;
    let mut table = Outbox::new("outbox");
    let more = r#"alter table outbox add status text, add cancelled_at date, add send_at bigint,
          add attempts int, add routing text, add once text constraint once_only unique;
        insert into outbox (payload, status) values ('1', 'new')"#;
    fixture.sql(more).await;
    assert!(stops(&fixture, &table, AdoptionStep::Apply).await.is_empty());
    let lost = stops(&fixture, &table, AdoptionStep::Finish).await;
    assert_eq!(lost, ["routing", "once", "once_only"]);

    let doubtful = r#"insert into outbox (payload, status, cancelled_at, send_at)
        values ('{"$type": "card", "id": 3}', 'cancelled', now(), 9999999999)"#;
    fixture.sql(doubtful).await;
    let misread = stops(&fixture, &table, AdoptionStep::Apply).await;
    assert_eq!(misread, ["payload", "status", "cancelled_at", "send_at"]);

    table.verbatim = true;
    table.unsent = Some("status = 'new'".to_owned());
    table.id = Some("once".to_owned());
    table.named_headers = vec![("routing".into(), "routing".into()), ("row".into(), "id".into())];
    assert_eq!(stops(&fixture, &table, AdoptionStep::Apply).await, ["send_at"]);
    // With a time, a repeat of the same text would get another event id.
    assert_eq!(stops(&fixture, &table, AdoptionStep::Finish).await, ["once_only", "outbox_pkey"]);
    table.time = Some(String::new());
    assert_eq!(stops(&fixture, &table, AdoptionStep::Finish).await, ["outbox_pkey"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payload_can_keep_its_bytes_and_a_trace_is_carried_over() {
    let fixture = outbox().await;
    let mut table = Outbox::new("outbox");
    let json = r#"{"$type":"card","id":3}"#;
    let trace = format!("00-{:032}-{:016}-01", 1, 2);
    fixture.sql("alter table outbox add tracingspancontext text").await;
    table.verbatim = true;
    fixture.admin().await.adopt(&table).await.unwrap();
    let insert = format!(
        r"insert into outbox (payload, tracingspancontext)
          values ('{json}', E'#Mon Jan 4\ntraceparent={trace}\n')"
    );
    fixture.sql(&insert).await;
    let sent =
        "select concat_ws(' ', content_type, encode(body, 'escape'), headers ->> 'traceparent')
        from postrider.event";
    assert_eq!(fixture.texts(sent).await, [format!("application/json {json} {trace}")]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_number_of_a_large_object_is_not_taken_for_a_payload() {
    let fixture = outbox().await;
    let table = Outbox::new("outbox");
    fixture.sql("insert into outbox values (lo_from_bytea(0, '{}'))").await;
    assert_eq!(stops(&fixture, &table, AdoptionStep::Apply).await, ["payload"]);
    fixture.sql("alter table outbox alter payload type oid using payload::oid").await;
    let error = fixture.admin().await.adopt(&table).await.unwrap_err();
    assert!(error.to_string().contains("large objects"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partition_key_that_the_old_relay_updates_stops_the_takeover() {
    let fixture = outbox().await;
    let mut table = Outbox::new("moving");
    let partitioned = "create table public.moving (like outbox including defaults, state text)
          partition by list (state);
        create table public.moving_new partition of moving for values in ('new');
        create table public.moving_old partition of moving default;
        insert into moving (payload, seq, state) values (0, 1, 'sent')";
    fixture.sql(partitioned).await;
    table.unsent = Some("state = 'new'".to_owned());
    assert_eq!(stops(&fixture, &table, AdoptionStep::Apply).await, ["state"]);
    table.only = Some("state=new".to_owned());
    assert!(stops(&fixture, &table, AdoptionStep::Apply).await.is_empty());
    fixture.admin().await.adopt(&table).await.unwrap();
    fixture.sql("insert into moving (payload, seq, state) values (1, 2, 'new')").await;
    fixture.sql("delete from postrider.record_key; update moving set state = 'archived'").await;
    assert_eq!(fixture.texts(PAYLOADS).await, ["1"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn masstransit_keeps_its_responses_and_commands() {
    let fixture = Fixture::new().await;
    fixture.sql(include_str!("layouts.sql")).await;
    fixture.sql(r#"truncate masstransit; alter table masstransit add "RequestId" uuid"#).await;
    fixture.declare(&["Shop.Placed"]).await;
    let admin = fixture.admin().await;
    admin.adopt(&Outbox::new("masstransit")).await.unwrap();
    admin.finish_adoption("masstransit").await.unwrap();
    let rows = r#"insert into masstransit ("SentTime", "MessageId", "ContentType", "MessageType",
          "Body", "DestinationAddress", "RequestId")
        select now(), gen_random_uuid(), 'application/json', 'urn:message:Shop:Placed', r.* from (
          values ('1', 'rabbitmq://mq:5672/Shop:Placed', null),
            ('2', 'sb://n/Placed?type=topic', null),
            ('3', 'rabbitmq://mq:5672/place-order', null),
            ('4', 'rabbitmq://mq/Shop:Placed', gen_random_uuid())) r"#;
    fixture.sql(rows).await;
    assert_eq!(fixture.texts(PAYLOADS).await, ["1", "2"]);
    assert_eq!(fixture.texts(r#"select "Body" from masstransit order by 1"#).await, ["3", "4"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_can_prepare_its_transaction_while_a_relay_sleeps() {
    let fixture = outbox().await;
    if fixture.texts("show max_prepared_transactions").await == ["0"] {
        return eprintln!("not run: the server has max_prepared_transactions = 0");
    }
    fixture.admin().await.adopt(&Outbox::new("outbox")).await.unwrap();
    let sleeper = fixture.db.client().await;
    let name = fixture.db.name();
    let wake_lock = "select pg_advisory_lock(bell) from postrider.wake_keys()";
    sleeper.batch_execute(wake_lock).await.unwrap();
    fixture
        .sql(&format!("begin; insert into outbox values (1); prepare transaction '{name}'"))
        .await;
    fixture.sql(&format!("commit prepared '{name}'")).await;
    assert_eq!(fixture.texts(PAYLOADS).await, ["1"]);
}
