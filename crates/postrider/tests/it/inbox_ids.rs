//! Missing, shared or unusual IDs are rejected or kept distinct, never merged.

use postrider::{ErrorKind, Inbox, Received};

use crate::fixture::Fixture;

const ID: &str = "11111111-2222-4333-8444-abcdefabcdef";

fn received(id: &str) -> Received<'_> {
    Received::from(id).occurred_at("2020-01-01T00:00:00Z")
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_without_an_id_is_refused_each_time_with_a_reason() {
    let mut fixture = Fixture::new().await;
    let inbox = Inbox::new("a").unwrap();
    let long = "x".repeat(10_000);
    let nil = "00000000-0000-0000-0000-000000000000";
    let odd = [
        ("", "is empty"),
        (" \t ", "is empty"),
        ("42", r#""42" is not a UUID"#),
        (long.as_str(), "is not a UUID"),
        (nil, "is a placeholder UUID"),
        ("a\0b", "contains a NUL"),
    ];
    for (id, problem) in odd.iter().chain(&odd) {
        let refused = inbox.first_time(&mut fixture.client, received(id)).await.unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::Invalid, "{refused:?}");
        assert_eq!(refused.field(), Some("event_id"));
        let text = refused.to_string();
        assert!(text.contains(problem) && text.len() < 200, "{text}");
    }
    for id in ["null::text", "null::uuid"] {
        let sql = format!("select postrider.first_time('a', {id}, now())");
        let refused = fixture.client.query(&sql, &[]).await.unwrap_err();
        assert_eq!(refused.code().unwrap().code(), "PR002", "{id}");
    }
    assert_eq!(fixture.count("select count(*) from postrider.inbox").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_consumers_see_one_id_once_each_however_it_is_spelled() {
    let mut fixture = Fixture::new().await;
    let upper = ID.to_uppercase();
    for consumer in ["a", "b"] {
        let inbox = Inbox::new(consumer).unwrap();
        assert!(inbox.first_time(&mut fixture.client, received(ID)).await.unwrap());
        for id in [ID, &upper] {
            assert!(!inbox.first_time(&mut fixture.client, received(id)).await.unwrap());
        }
    }
    assert_eq!(fixture.count("select count(*) from postrider.inbox").await, 2);
}
