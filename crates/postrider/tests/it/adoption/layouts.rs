//! The tables of each library are recognized, and their encodings are decoded.

use postrider::admin::Outbox;
use serde_json::{Value, json};

use crate::fixture::Fixture;

/// Each layout, how many of its rows are set aside, and fields of its only event.
fn cases() -> [(&'static str, i64, Value); 5] {
    let at = "2020-01-01T00:00:00+00:00";
    let data = json!({"n": 1});
    let debezium = json!({"occurred_at": "2020-01-01T00:00:00.123+00:00", "subject": "Shop:7",
        "key": "7", "body": "\\x00ff", "content_type": "application/octet-stream"});
    let wolverine = json!({"occurred_at": at, "data": data, "tenant": "acme", "key": "7",
        "headers": {"note": "é".repeat(100), "destination": "kafka://topic/orders"}});
    let masstransit = json!({"occurred_at": at, "data": data, "subject": "Shop.Placed",
        "headers": {"Tries": "2", "outbox-Content-Type": "x"}});
    let modulith = json!({"occurred_at": at, "data": data,
        "headers": {"listener": "shop.Mail.on(Shop$Placed)"}});
    let custom = json!({"occurred_at": at, "body": "\\x3c612f3e", "headers": {"outbox-id": "9"}});
    [
        ("debezium", 0, debezium),
        ("wolverine", 1, wolverine),
        ("masstransit", 1, masstransit),
        ("modulith", 0, modulith),
        ("custom", 0, custom),
    ]
}

#[tokio::test(flavor = "multi_thread")]
async fn unsent_and_new_rows_of_each_layout_become_the_same_events() {
    let fixture = Fixture::new().await;
    fixture.sql(include_str!("layouts.sql")).await;
    let admin = fixture.admin().await;
    let plan = admin.adoption_plan(&Outbox::new("wolverine")).await.unwrap();
    assert_eq!(plan.undeclared, ["Shop.Placed"]);
    assert_eq!(plan.problems, ["payload: is not a Wolverine envelope"]);
    fixture.declare(&["Shop.Placed"]).await;
    for (layout, set_aside, expected) in cases() {
        let mut table = Outbox::new(layout);
        match layout {
            "debezium" => table.unsent = Some("true".to_owned()),
            "modulith" => table.only = Some("listener_id=shop.Mail.*".to_owned()),
            "custom" => table.time = Some("{createdAt} Europe/Berlin".to_owned()),
            _ => {}
        }
        let found = admin.adopt(&table).await.unwrap();
        assert_eq!((&*found.layout, found.taken_over, found.set_aside), (layout, 1, set_aside));
        // Insert the rows again, from a session that prints values differently.
        let again = format!(
            "set timezone = 'Asia/Kolkata'; set datestyle = 'SQL, DMY'; set bytea_output = 'escape';
             delete from postrider.record_key;
             with old as (delete from {layout} returning *) insert into {layout} table old;
             reset all; set timezone = 'UTC'"
        );
        fixture.sql(&again).await;
        let events = "with e as (delete from postrider.event returning *)
            select to_jsonb(e) - 'seq', to_jsonb(e) @> $1 from e";
        let rows = fixture.client.query(events, &[&expected]).await.unwrap();
        let events: Vec<Value> = rows.iter().map(|row| row.get(0)).collect();
        assert!(rows.len() == 2 && rows[0].get::<_, bool>(1), "{layout}: {events:?}");
        assert_eq!(events[0], events[1]);
    }
    // Moving a row to another partition fires insert triggers.
    fixture.sql("update custom set published = true").await;
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 0);
    for (table, reason) in [("modulith", "from memory"), ("custom", "no primary key")] {
        let error = admin.finish_adoption(table).await.unwrap_err();
        assert!(error.to_string().contains(reason), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_binary_body_of_masstransit_is_decoded_from_base64_or_set_aside() {
    let fixture = Fixture::new().await;
    fixture.sql(include_str!("layouts.sql")).await;
    fixture.declare(&["Shop.Placed"]).await;
    let admin = fixture.admin().await;
    let mut table = Outbox::new("masstransit");
    table.unsent = Some("false".to_owned());
    admin.adopt(&table).await.unwrap();

    let rows = "insert into masstransit
        select 10 + n, null, now(), null, gen_random_uuid(),
          'application/vnd.masstransit' || format, 'urn:message:Shop:Placed', body
        from unnest('{+msgpack,+bson,.v2+aes,+xml,+msgpack}'::text[],
          '{gaFuAQ==,AP8=,AAA=,AAAA,<a/>}'::text[]) with ordinality r(format, body, n)";
    fixture.sql(rows).await;

    let bodies =
        fixture.texts("select encode(body, 'hex') from postrider.event order by seq").await;
    assert_eq!(bodies, ["81a16e01", "00ff", "0000", "41414141"]);
    let set_aside = admin.set_aside_rows("masstransit").await.unwrap();
    assert!(set_aside.len() == 1 && set_aside[0].problem.contains("not Base64"), "{set_aside:?}");
}
