//! The contents of a URL or event cannot leak into other parts of the request.

use postrider::webhook::BodyFormat;

use super::Stage;
use super::receiver::Receiver;

#[tokio::test(flavor = "multi_thread")]
async fn a_path_of_2000_characters_arrives_whole_and_no_text_of_an_event_makes_a_header() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let path = format!("/{}/a%20b?to=%C3%A4&from=%2F", "x".repeat(2_000));
    let url = receiver.url().replace("/hooks", &path);
    let odd = stage.endpoint_with(&receiver, |settings| {
        settings.url = url;
        settings.format = BodyFormat::Binary;
    });
    odd.await;
    let engine = stage.engine().await;
    // Line breaks of ASCII are refused when an event is recorded.
    stage.fixture.record("a.b", "x\u{2028}x-evil: 1").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let [request] = receiver.seen().try_into().unwrap();
    assert_eq!(request.path, path);
    assert_eq!(request.header("ce-subject"), "x%E2%80%A8x-evil:%201");
    assert_eq!(request.header("x-evil"), "");
}
