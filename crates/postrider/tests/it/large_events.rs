//! Large events. The notification payload is constant, so neither the size nor the number of events
//! can fail a business transaction. Nor may a size delay a claim or a fan-out.

use std::collections::{BTreeMap, BTreeSet};

use postrider::{NewEvent, OnFailure, Subscription};

use crate::collect::collector;
use crate::fixture::{Fixture, event_type};
use crate::notifications::Ear;
use crate::support::{Seen, eager};

/// Everything that writers and relays may say, whatever they are about.
const WORDS: [&str; 3] = ["owed", "fanned", "due"];

/// Somebody sleeps, as far as writers can tell: each transaction must notify.
async fn sleeper(fixture: &Fixture) -> tokio_postgres::Client {
    let client = fixture.db.client().await;
    client.batch_execute("select pg_advisory_lock(bell) from postrider.wake_keys()").await.unwrap();
    client
}

/// The writer notified once, and nothing was said but fixed words.
#[track_caller]
fn one_notification(words: &[String]) {
    assert_eq!(words.iter().filter(|word| *word == "owed").count(), 1, "{words:?}");
    assert!(words.iter().all(|word| WORDS.contains(&word.as_str())), "{words:?}");
}

/// A text that takes exactly `bytes` as JSON, mostly of the given character.
fn text_of(bytes: usize, character: char) -> String {
    let inside = bytes - 2;
    let width = character.len_utf8();
    let mut text = character.to_string().repeat(inside / width);
    text.push_str(&"x".repeat(inside % width));
    text
}

#[tokio::test(flavor = "multi_thread")]
async fn payloads_larger_than_a_notification_commit_and_arrive_unchanged() {
    let mut fixture = Fixture::new().await;
    fixture.sql("update postrider.setting set data_bytes_max = 2000000").await;
    let (handler, mut got) = collector();
    // An engine that only looks leaves the wake lock to the test.
    let engine = fixture
        .engine()
        .poll_only()
        .declare(event_type("a.b"))
        .subscribe(Subscription::new("s", ["**"]).unwrap(), handler)
        .start()
        .await
        .unwrap();
    let mut ear = Ear::new(&fixture).await;
    let _sleeping = sleeper(&fixture).await;
    for character in ['a', '\u{1F4EE}'] {
        for bytes in [7_999, 8_000, 8_001, 1 << 20] {
            let text = text_of(bytes, character);
            let event = NewEvent::new("a.b", "s").unwrap().data(&text).unwrap();
            assert_eq!(event.payload.as_json().map(str::len), Some(bytes));
            fixture.recorder.record(&mut fixture.client, &event).await.unwrap();
            let found: String = got.next().await.event.data().unwrap();
            assert!(found == text, "{bytes} bytes came back as {}", found.len() + 2);
            one_notification(&ear.heard().await);
        }
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn five_thousand_events_in_one_transaction_send_one_notification_and_arrive() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = fixture
        .engine()
        .poll_only()
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    let mut ear = Ear::new(&fixture).await;
    let _sleeping = sleeper(&fixture).await;
    let mut transaction = fixture.client.transaction().await.unwrap();
    for n in 0..5_000 {
        let event = NewEvent::new("a.b", format!("x{n}")).unwrap().data(&"y".repeat(100)).unwrap();
        fixture.recorder.record(&mut transaction, &event).await.unwrap();
    }
    transaction.commit().await.unwrap();
    one_notification(&ear.heard().await);
    fixture.wait_finished().await;
    engine.shutdown().await;
    let mut subjects = seen.subjects("s");
    subjects.dedup();
    assert_eq!(subjects.len(), 5_000);
}

#[tokio::test]
async fn leaving_out_the_members_that_no_filter_names_changes_no_verdict() {
    let fixture = Fixture::new().await;
    let changed = r#"
        select array_agg(filter || ' on ' || data)
        from unnest(array['$.data.a == 1', 'strict $.data.z', '$.data."b\"c" == null', '$.type',
            '$.data.d[*] ? (@.a > $.data.a)', '$.data.* == 1', '$.**.a == 2', '$.data[0].a == 1',
            '$.data.keyvalue().key == "d"', '$.data.type() == "object"', '$.data']) filter,
          unnest(array['{"a": 1, "b\"c": null, "d": [{"a": 2}]}', '[{"a": 1}]', 'false']) data,
          lateral (select postrider.data_for_filters(data::jsonb, array[filter::jsonpath])) d(less)
        where postrider.filter_verdict(filter::jsonpath, jsonb_build_object('data', less))
          is distinct from
            postrider.filter_verdict(filter::jsonpath, jsonb_build_object('data', data::jsonb))"#;
    let row = fixture.client.query_one(changed, &[]).await.unwrap();
    assert_eq!(row.get::<_, Option<Vec<String>>>(0), None);

    let less = r#"select postrider.data_for_filters('{"a": 1, "b": 2}', '{$.data.a}')::text"#;
    assert_eq!(fixture.client.query_one(less, &[]).await.unwrap().get::<_, &str>(0), r#"{"a": 1}"#);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_stops_reading_after_some_large_payloads_and_keeps_the_order() {
    let fixture = Fixture::new().await;
    let (handler, mut got) = collector();
    let ordered = eager("s", &["a.b"], 1).in_order(OnFailure::Park);
    let engine = fixture.engine().declare(event_type("a.b")).subscribe(ordered, handler);
    let engine = engine.start().await.unwrap();

    // The small events of each key start the prefetching, and one more comes after its large one.
    let record = "update postrider.setting set data_bytes_max = 64 << 20;
        select postrider.record('a.b', n::text, key => key, content_type => 'a/b',
          body => convert_to(repeat('x', case n when 4 then 17 << 20 else 1 end), 'UTF8'))
        from (select * from generate_series(1, 5) n, unnest('{a,b,c}'::text[]) key order by n) e";
    fixture.sql(record).await;

    let mut by_key = BTreeMap::<String, String>::new();
    let mut claims_of_large = BTreeSet::new();
    for _ in 0..15 {
        let delivery = got.next().await;
        assert_eq!(delivery.attempt, 1);
        claims_of_large.extend((delivery.event.subject == "4").then_some(delivery.lease.token));
        by_key.entry(delivery.event.key).or_default().push_str(&delivery.event.subject);
    }
    assert!(by_key.values().all(|subjects| subjects == "12345"), "{by_key:?}");
    assert!(claims_of_large.len() > 1);
    engine.shutdown().await;
}
