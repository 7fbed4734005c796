//! The page on leaving, whose export reads the tables and decrypts secrets without the program.

use nix::sys::signal::Signal;
use serde_json::{Value, json};

use super::old_queues::shell;
use super::{blocks, page, receiver};
use crate::http::Served;

const FILL: &str = r#"postrider types declare order.changed
    postrider subscriptions create search --type 'order.*' --batch 10
    postrider jobs declare mail
    postrider jobs enqueue mail --arguments '{"to": "a\\b"}' --delay 1d
    psql "$DATABASE_URL" -c 'create table public.orders (id integer primary key)'
    postrider watch orders order.changed 'order:{id}'
    psql "$DATABASE_URL" -c 'insert into public.orders values (1), (2)'
    postrider types declare invoice.paid --external
    postrider endpoints create "$RECEIVER" --type 'invoice.*' --tenant acme \
        --secret "$SECRET" --header 'x-key: open'"#;
const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

#[tokio::test]
#[ignore = "full tier: needs Python"]
async fn the_export_has_the_unfinished_work_and_the_secrets() {
    let text = page("docs/operating/leaving.md");
    let [export] = blocks(&text, "sh");
    let [decrypt] = blocks(&text, "python");
    let [remove] = blocks(&text, "sql");

    let mut served = Served::start().await;
    let shell = shell(&served).with("RECEIVER", &receiver().await).with("SECRET", SECRET);
    shell.ok(FILL).await;
    served.program.wait_for_count("the fan-out", "select count(*) from postrider.owed", 0).await;
    served.running.signal(Signal::SIGTERM);
    assert_eq!(served.running.exit_code().await, 0);
    let client = &served.program.client;
    client.batch_execute("insert into public.orders values (3)").await.unwrap();

    std::fs::write(shell.directory.join("decrypt.py"), decrypt).unwrap();
    shell.ok(&format!("{export}python3 decrypt.py > secrets.ndjson")).await;
    let column = |file: &str, field: &str| -> Value {
        let rows = std::fs::read_to_string(shell.directory.join(format!("{file}.ndjson"))).unwrap();
        rows.lines().map(|row| serde_json::from_str::<Value>(row).unwrap()[field].take()).collect()
    };

    assert_eq!(column("events", "is_fanned_out"), json!([true, true, false]));
    assert_eq!(column("jobs", "event_seq"), json!([null, 1, 2]));
    assert_eq!(column("jobs", "arguments")[0], json!({"to": "a\\b"}));
    assert_eq!(column("secrets", "secrets"), json!([[SECRET]]));
    assert_eq!(column("secrets", "headers"), json!([{"x-key": "open"}]));

    // No trigger of the watch is left to fail a write.
    client.batch_execute(&remove).await.unwrap();
    client.batch_execute("insert into public.orders values (4)").await.unwrap();
}
