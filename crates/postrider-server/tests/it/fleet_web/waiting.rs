//! Requests that wait in a listed database get their results, and hold up no others.

use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{Stage, order, success};

/// Sends more requests at once than a server has turns.
fn many(stage: &Stage, path: &str, body: &Value) -> JoinSet<Value> {
    let request = || stage.served.client.post(format!("{}{path}", stage.served.url)).json(body);
    let requests = std::iter::repeat_with(request).take(12);
    requests.map(|request| async { success(request.send().await.unwrap()).await }).collect()
}

#[tokio::test]
async fn waiting_pulls_leave_room_for_the_requests_that_they_wait_for() {
    let stage = Stage::new(&[]).await;
    for (pull, path, body, field) in [
        ("subscriptions/out", "events?handled_by=out", order("o:1"), "handled"),
        ("kinds/mail", "jobs?wait=30", json!({ "kind": "mail" }), "ended"),
    ] {
        let pull = format!("/db/acme/v1/{pull}/pull");
        let path = format!("/db/acme/v1/{path}");
        let mut pulls = many(&stage, &pull, &json!({ "wait_ms": 30_000 }));
        assert_eq!(stage.post(&pull, json!({ "wait_ms": 300 })).await, json!([]));
        let consume = async {
            let receipt = &pulls.join_next().await.unwrap().unwrap()[0]["receipt"];
            stage.post("/db/acme/v1/pull/acknowledge", json!({ "receipts": [receipt] })).await;
        };
        let (result, ()) = tokio::join!(stage.post(&path, body), consume);
        assert_eq!(result[field], "completed", "{result}");
    }
}

#[tokio::test]
async fn a_database_that_hangs_takes_two_connections_and_holds_up_no_other() {
    let stage = Stage::new(&[]).await;
    let holder = stage.acme.db.client().await;
    holder.batch_execute("begin; lock table postrider.audit").await.unwrap();
    let stuck = many(&stage, "/db/acme/v1/portal/links", &json!({}));
    let waiting = "select count(*) from pg_stat_activity where datname = current_database()
        and wait_event_type = 'Lock' and query like '%insert into%.audit%'";
    stage.acme.wait_for_count("its requests hang", waiting, 2).await;
    many(&stage, "/db/bolt/v1/portal/links", &json!({})).join_all().await;
    assert_eq!(stage.acme.count(waiting).await, 2);
    holder.batch_execute("commit").await.unwrap();
    stuck.join_all().await;
}

#[tokio::test]
async fn slow_uploads_take_no_turns() {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    let stage = Stage::new(&[]).await;
    let address = stage.served.url.trim_start_matches("http://");
    let mut uploads = Vec::new();
    let head = format!(
        "POST /db/acme/v1/events HTTP/1.1\r\nhost: {address}\r\ncontent-length: 9\r\n\
         content-type: application/json\r\nexpect: 100-continue\r\n\r\n"
    );
    for _ in 0..4 {
        let mut upload = tokio::net::TcpStream::connect(address).await.unwrap();
        let mut status = [0; 12];
        upload.write_all(head.as_bytes()).await.unwrap();
        upload.read_exact(&mut status).await.unwrap();
        assert_eq!(&status, b"HTTP/1.1 100");
        uploads.push(upload);
    }
    stage.get("/db/acme/v1/jobs").await;
}
