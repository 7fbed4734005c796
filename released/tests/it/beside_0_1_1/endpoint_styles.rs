//! Version 0.1.1 beside endpoints that send in another sender's style.

use postrider_testkit::{TestDatabase, wait_until};

use super::RELEASE;
use crate::programs::{Program, TIMEOUT};
use crate::receiver::Receiver;

/// As if version 0.1.1 had tried for days. One more ordinary failure would pause the
/// endpoints for five minutes.
const DAYS_LATER: &str = "update postrider.endpoint
    set failing_since = now() - interval '2 days', last_failure_at = now(), failures = 4
    where style is not null";

const EXCUSED: &str = "select count(*) from postrider.endpoint
    where last_error like '%version 0.2.0 or later' and failures = 4
      and failing_since > now() - interval '1 day'";

#[tokio::test]
async fn it_leaves_the_deliveries_of_a_style_to_a_newer_engine() {
    let db = TestDatabase::create().await;
    let Some(released) = Program::released(RELEASE, &db.url()) else { return };
    let current = Program::current(&db.url());
    current.ok(&["migrate"]).await;
    current.ok(&["types", "declare", "order.placed", "--external"]).await;

    let styled = Receiver::start().await;
    let plain = Receiver::start().await;
    for (url, flags) in [
        (&styled.url, "--envelope none"),
        (&styled.url, "--envelope none --preset github --secret phrase"),
        (&plain.url, ""),
    ] {
        let line = format!("endpoints create {url} --type ** {flags}");
        current.ok(&Vec::from_iter(line.split_whitespace())).await;
    }

    let client = db.client().await;
    client.batch_execute(DAYS_LATER).await.unwrap();
    let count = async |sql: &str| client.query_one(sql, &[]).await.unwrap().get::<_, i64>(0);

    let serve = released.serve().await;
    released.ok(&["record", "order.placed", "1", "--data", "[1]"]).await;
    plain.wait_for(1).await;
    wait_until("both endpoints say what they need", TIMEOUT, async || {
        let found = count(EXCUSED).await;
        (found == 2).then_some(()).ok_or(found.to_string())
    })
    .await;
    serve.stop().await;

    released.run(&["endpoints", "test", "1"]).await.code(1);
    released.run(&["endpoints", "update", "1", "--label", "a"]).await.code(1);
    assert!(styled.wait_for(0).await.is_empty());
    let unspent = "select count(*) from postrider.job where attempt = extra_attempts";
    assert_eq!(count(unspent).await, 2);

    let serve = current.serve().await;
    let requests = styled.wait_for(2).await;
    assert!(requests.iter().all(|request| request.body == b"[1]"), "{requests:?}");
    assert!(requests.iter().any(|request| request.headers.contains_key("x-hub-signature-256")));
    serve.stop().await;
}
