//! A redirect is a failure and is not followed, wherever it leads.

use crate::webhooks::Stage;
use crate::webhooks::receiver::{Receiver, with_headers};

#[tokio::test(flavor = "multi_thread")]
async fn no_redirect_counts_as_delivered_or_is_followed() {
    let mut stage = Stage::new().await;
    let login = Receiver::answering(|_| 200).await;
    let mut redirecting = Vec::new();
    for status in [301, 302, 303, 307, 308] {
        let to = login.url();
        let receiver = Receiver::with(move |_, _| {
            let answer = with_headers(status, &format!("location: {to}\r\n"));
            async move { answer }
        })
        .await;
        stage.endpoint(&receiver).await;
        redirecting.push(receiver);
    }
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    for receiver in &redirecting {
        receiver.wait_for(1).await;
    }
    let failed = "select count(*) from postrider.job where state = 'pending' and attempt = 1
        and last_error like 'the receiver returned 30_: redirects are not followed'";
    stage.fixture.wait_count(failed, 5).await;
    engine.shutdown().await;
    assert!(login.seen().is_empty());
}
