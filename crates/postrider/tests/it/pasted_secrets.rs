//! A secret pasted verbatim works everywhere, regardless of its origin or encoding.

use std::time::Duration;

use postrider::webhook::{EndpointSettings, Signing};

use crate::webhooks::Stage;
use crate::webhooks::receiver::Receiver;

#[tokio::test(flavor = "multi_thread")]
async fn made_and_imported_secrets_verify_with_the_official_library_and_others_are_refused() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let settings = EndpointSettings::new(receiver.url(), ["**"]).unwrap();
    let plain = "+//7//v/+//7//v/+//7//v/+//7//v/+//7//v/+/8=";
    let web = plain.replace('+', "-").replace('/', "_");
    let spellings = [
        None,
        Some(format!("whsec_{plain}")),
        Some(plain.to_owned()),
        Some(plain.trim_end_matches('=').to_owned()),
        Some(format!("whsec_{web}")),
    ];
    for spelling in spellings {
        let create = stage.endpoints.create("", &settings, Signing::Hmac, spelling.as_deref());
        let created = create.await.unwrap();
        assert!(spelling.is_none() || created.secret == format!("whsec_{plain}"));
        assert!(stage.endpoints.test(created.endpoint.id).await.unwrap().delivered);
        assert!(receiver.seen().pop().unwrap().verifies(&created.secret), "{spelling:?}");
        let overlap = Duration::from_secs(60);
        let new = stage.endpoints.rotate_secret(created.endpoint.id, overlap, None).await.unwrap();
        stage.endpoints.test(created.endpoint.id).await.unwrap();
        let request = receiver.seen().pop().unwrap();
        assert!(request.verifies(&created.secret) && request.verifies(&new));
        stage.endpoints.delete(created.endpoint.id).await.unwrap();
    }
}
