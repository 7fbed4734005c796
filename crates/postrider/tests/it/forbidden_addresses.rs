//! Forbidden addresses in any notation are rejected at registration and on connect. Address parsing
//! itself is tested in `postrider-http-client`.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use postrider::webhook::{Client, EndpointSettings, Guard, Signing};
use postrider_http_client::{Resolve, Resolving};

use crate::webhooks::receiver::Receiver;
use crate::webhooks::{Stage, endpoints_of};

/// A name with a public address beside the loopback.
struct Mixed;

impl Resolve for Mixed {
    fn resolve(&self, _: String) -> Resolving {
        let addresses = ["93.184.216.34", "::1"].map(|text| text.parse::<IpAddr>().unwrap());
        Box::pin(async move { io::Result::Ok(addresses.to_vec()) })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_form_of_an_inner_address_is_registered_or_dialled_and_the_failure_is_final() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let port = receiver.url().split(':').nth(2).unwrap().trim_end_matches("/hooks").to_owned();
    let created = stage.endpoint(&receiver).await;
    // The instance that delivers allows nothing private, and its resolver answers with a mixture.
    stage.webhooks = webhooks_like(&stage);
    let strict = endpoints_of(&stage.fixture, &stage.webhooks).await;
    for host in [
        "[::ffff:127.0.0.1]",
        "[::ffff:7f00:1]",
        "0x7f000001",
        "2130706433",
        "127.1",
        "0.0.0.0",
        "[::]",
        "[64:ff9b::7f00:1]",
        "169.254.169.254",
        "127.0.0.1.",
        "user@127.0.0.1",
        "localhost",
    ] {
        let url = format!("http://{host}:{port}/hooks");
        let settings = EndpointSettings::new(url, ["**"]).unwrap();
        let refused = strict.create("", &settings, Signing::Hmac, None).await.unwrap_err();
        assert_eq!(refused.field(), Some("url"), "{host}");
    }
    let named = EndpointSettings::new(format!("http://mixed.example:{port}/"), ["**"]).unwrap();
    strict.create("", &named, Signing::Hmac, None).await.unwrap();
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let errors =
        "select string_agg(distinct last_error, '|') || count(*) from postrider.job_history
        where key is not null and state = 'discarded' and attempt = 1";
    assert_eq!(
        stage.fixture.texts(errors).await,
        ["the URL points to an address that is not allowed2"]
    );
    assert!(receiver.seen().is_empty(), "{created:?}");
}

fn webhooks_like(stage: &Stage) -> postrider::webhook::Webhooks {
    stage.webhooks.clone().client(Client::with(Guard::default(), Arc::new(Mixed), &[]))
}
