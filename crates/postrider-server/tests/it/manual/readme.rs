//! The README's example.

use std::fs;

use nix::sys::signal::Signal;

use super::{ROOT, Shell, blocks, page};
use crate::program::{Program, Running};

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_ten_lines_send_a_receipt() {
    let readme = page("README.md");
    let [code] = blocks(&readme, "python");
    assert_eq!(code.lines().filter(|line| !line.is_empty()).count(), 10);
    let start = readme.split('`').find(|code| code.starts_with("python -m")).unwrap();

    let program = Program::migrated().await;
    program.client.batch_execute("create table orders (id int)").await.unwrap();
    let shell = Shell::on(&program.db.url())
        .with("TOOLS", &format!("{ROOT}/target/ci-tools/bin"))
        .with("PYTHONPATH", &format!("{ROOT}/clients/python/src"))
        .with("PYTHONUNBUFFERED", "1");
    fs::write(shell.directory.join("shop.py"), code).unwrap();
    let mut worker = Running::spawn(shell.command(&format!(r#"exec "$TOOLS"/{start}"#)));
    let subscribed = "select count(*) from postrider.subscription where name = 'receipts'";
    program.wait_for_count("the worker has subscribed", subscribed, 1).await;
    let order = "import psycopg, shop; shop.place_order(psycopg.connect('$DATABASE_URL'), 42)";
    shell.ok(&format!(r#""$TOOLS"/python -c "{order}""#)).await;
    worker.wait_for("receipt for order:42").await;
    worker.signal(Signal::SIGINT);
    assert_eq!(worker.exit_code().await, 0);
    assert_eq!(program.count("select count(*) from orders").await, 1);
}
