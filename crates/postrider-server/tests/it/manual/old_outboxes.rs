//! The guides that adopt an outbox table.

use serde_json::Value;

use super::{Shell, blocks, page};
use crate::program::{Program, Running};

#[tokio::test]
async fn a_hand_written_outbox_moves_over_with_its_ids_and_order() {
    let program = Program::migrated().await;
    let text = page("docs/start/migrating/outbox.md");
    let [table] = blocks(&text, "sql");
    let [subscribe, adopt, consume, finish, undo] = blocks(&text, "sh");
    let shell = Shell::on(&program.db.url());
    program.client.batch_execute(&table).await.unwrap();
    let insert = async |payload: &str, age: i32| {
        let sql = "insert into outbox values (gen_random_uuid(), 'OrderCreated', 'order', '1',
            to_jsonb($1::text), now() - make_interval(days => $2),
            case when $1 = 'sent' then now() end) returning id::text";
        program.client.query_one(sql, &[&payload, &age]).await.unwrap().get::<_, String>(0)
    };
    insert("sent", 30).await;
    let second = insert("second", 10).await;
    let first = insert("first", 20).await;
    let early = shell.run(&adopt).await.code(1);
    early.says("create or replace trigger").complains("postrider types declare OrderCreated");
    assert_eq!(program.count("select count(*) from postrider.adoption").await, 0);
    shell.ok(&subscribe).await;
    shell.ok(&adopt).await.says("2 unsent rows taken over");
    let third = insert("third", 0).await;
    shell.run(&finish).await.code(1).complains("still needed");

    let consumer = Running::spawn(shell.command(&format!("exec {consume}")));
    let completed = "select count(*) from postrider.job_completed";
    program.wait_for_count("the deliveries", completed, 3).await;
    shell.run("postrider doctor").await.says("the old relay can stop");
    shell.ok(&finish).await;
    let fourth = insert("fourth", 0).await;
    consumer.wait_for(&fourth).await;
    let events: Vec<Value> =
        consumer.out().iter().map(|line| serde_json::from_str(line).unwrap()).collect();
    let ids: Vec<_> = events.iter().map(|event| event["id"].as_str().unwrap()).collect();
    assert_eq!(ids, [first, second, third, fourth]);
    assert_eq!(events[0]["key"], "order:1");

    shell.ok(&undo).await;
    insert("fifth", 0).await;
    assert_eq!(program.count("select count(*) from outbox where sent_at is null").await, 4);
    assert_eq!(program.count("select count(*) from postrider.record_key").await, 4);
}

#[cfg(feature = "kafka")]
#[tokio::test]
#[ignore = "full tier: needs a broker"]
async fn debezium_s_table_reaches_its_topic_with_the_same_keys_ids_and_values() {
    use base64::prelude::{BASE64_STANDARD, Engine as _};
    use serde_json::json;

    let served = crate::http::Served::start().await;
    let text = page("docs/start/migrating/debezium.md");
    let shell = super::old_queues::shell(&served);
    let [table, position, drop_slot] = blocks(&text, "sql");
    let [adopt, resume, finish] = blocks(&text, "sh");

    let broker = std::env::var("POSTRIDER_TEST_KAFKA").expect("`cargo xtask test --full` sets it");
    let broker: Value = serde_json::from_str(&broker).unwrap();
    let [url, clients] = ["url", "clients_url"].map(|name| broker[name].as_str().unwrap());
    let topic = uuid::Uuid::new_v4().to_string();
    let java = async |action: &str| {
        let body =
            json!({ "servers": url.replace("kafka://", ""), "topic": topic, "partitions": 1 });
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let response = client.post(format!("{clients}/{action}")).json(&body).send().await.unwrap();
        response.error_for_status().unwrap().json::<Value>().await.unwrap()
    };
    java("create").await;
    let adopt = adopt.replace("kafka://localhost:9092", url).replace("outbox.event.order", &topic);

    let sql = async |sql: &str| served.program.client.batch_execute(sql).await.unwrap();
    let id = |n: u8| uuid::Uuid::from_u128(n.into());
    let insert = |n: u8| {
        format!(
            "insert into outboxevent values ('{}', 'order', '7', 'OrderCreated', '[{n}]');",
            id(n)
        )
    };
    sql(&format!("{table} {}", insert(1))).await;
    shell.ok(&adopt).await.says("debezium");
    sql(&format!("{} delete from outboxevent; {position}", insert(2))).await;
    sql(&format!("begin; {} rollback", insert(3))).await;
    shell.ok(&format!("{resume}{finish}")).await;
    sql(&format!("{drop_slot} {}", insert(4))).await;
    let completed = "select count(*) from postrider.job_completed";
    served.program.wait_for_count("the deliveries", completed, 2).await;

    let expected = [2, 4].map(|n| {
        let headers = json!([["id", id(n)], ["outbox-adoption", "1"]]);
        let value = BASE64_STANDARD.encode(format!("[{n}]"));
        json!({ "partition": 0, "key": "7", "headers": headers, "value": value })
    });
    assert_eq!(java("read").await, json!(expected));
    assert_eq!(served.program.count("select count(*) from outboxevent").await, 0);
}

#[tokio::test]
async fn a_part_that_would_lose_its_meaning_stops_a_step_until_it_is_accepted() {
    let program = Program::migrated().await;
    let table = "create table public.outbox (id serial primary key, type text default 'a',
          payload jsonb, sent_at timestamptz, status text, once text unique);
        insert into outbox (status) values ('cancelled');
        create function public.take(event jsonb) returns void language sql as ''";
    program.client.batch_execute(table).await.unwrap();
    let run = async |line: &str| program.run(&line.split(' ').collect::<Vec<_>>()).await;
    run("types declare a --external").await.code(0);
    run("subscriptions create s --type a --sink sql --set function=public.take").await.code(0);
    run("adopt outbox outbox").await.says("column payload gives the payload").says("stops --apply");
    run("adopt outbox outbox --apply").await.code(1).complains("status is 'cancelled'");
    run("adopt outbox outbox --apply --accept typo").await.code(2).complains("typo");
    run("adopt outbox outbox --apply --accept status").await.code(0).complains("outbox_once_key");

    let _engine = program.start(&["serve"]);
    program.wait_for_count("a delivery", "select count(*) from postrider.job_completed", 1).await;
    run("adopt finish outbox --accept once").await.code(1).complains("outbox_once_key is unique");
    run("adopt finish outbox --accept once --accept outbox_once_key").await.code(0);
}
