//! Messages about a master key that differs between processes.

use postrider::MasterKeys;

use crate::http::Served;
use crate::program::Program;

#[tokio::test]
async fn a_server_that_cannot_decrypt_a_secret_is_reported_at_creation_and_at_startup() {
    let program = Program::migrated().await;
    let keyless = program.start(&["serve"]);
    keyless.wait_for("ready").await;
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, key) = (receiver.local_addr().unwrap(), MasterKeys::generate());
    let line = format!(
        "endpoints create http://{address}/ --type ** --webhook-allow 127.0.0.1 --master-key {}",
        *key
    );
    let create: Vec<&str> = line.split(' ').collect();
    program.ok(&create).await.complains("no running server has the master key");
    Served::serve(program, &[]).await.running.wait_for("which this process lacks").await;
}
