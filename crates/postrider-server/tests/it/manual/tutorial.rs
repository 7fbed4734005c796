//! Follows the tutorial in each language, with the files, commands and output of its page.
//!
//! No Rust is compiled, which would take minutes: the program under test stands in for the
//! installed one, and this binary for the Rust shop. `cargo xtask test-install` builds both.

mod reader;
mod shop;

use nix::sys::signal::Signal;
use postrider_testkit::wait_until;

use self::reader::Reader;
use super::{ROOT, Shell, blocks, page};
use crate::program::{PATIENCE, Running};

/// Stands in for Cargo. The real one resolves the manifest, and this binary runs the code.
const CARGO: &str = r#"#!/bin/sh -eu
cp ../postrider/Cargo.lock .
"$CARGO" tree --offline --depth=1 --format='{p} {f}' | grep ',engine' >&2
case $1 in
    run) AS_SHOP=1 exec "$TESTS" --quiet --ignored --nocapture --exact \
        manual::tutorial::the_rust_shop_sends_a_webhook "$@" ;;
    test) exec "$TESTS" manual::tutorial::shop:: ;;
    *) exit 2 ;;
esac"#;

/// Stands in for Maven. Other tests use the installed library, so its script installs it, once.
const MAVEN: &str = r#"#!/bin/sh -eu
case $* in
    '-q -f ../postrider/clients/java install '*) exec ../postrider/clients/java/install.sh ;;
    *) PATH=${PATH#*:} exec mvn "$@" ;;
esac"#;

fn section(title: &str) -> String {
    let page = page("docs/start/tutorial.md");
    page.split("\n## ").find(|text| text.starts_with(title)).unwrap().to_owned()
}

/// Leaves out the tabs of the other languages.
fn in_language(text: &str, language: &str) -> String {
    let title = format!("<summary>{language}</summary>");
    let parts = text.split("</details>").map(|part| match part.split_once("<details") {
        Some((shared, tab)) if !tab.contains(&title) => shared,
        _ => part,
    });
    parts.collect()
}

fn shell() -> Shell {
    Shell::new().inheriting().with("ROOT", ROOT).with("POSTRIDER_LISTEN", "127.0.0.1:0")
}

/// Creates a shell whose `postrider` has the client libraries as they are in a new checkout.
async fn shell_with_clients() -> Shell {
    let shell = shell();
    let copy = r#"mkdir -p postrider/clients/node; cd postrider/clients
        ln -s "$ROOT/clients/python" .
        cp -R "$ROOT"/clients/node/src "$ROOT"/clients/node/*.json node"#;
    shell.ok(copy).await;
    shell
}

/// Creates a shell beside the checkout, in which `script` stands in for the program `name`.
async fn shell_with_stand_in(name: &str, script: &str) -> Shell {
    let shell = shell();
    let (_, path) = shell.variables.iter().rfind(|(name, _)| name == "PATH").unwrap();
    let path = format!("{}:{path}", shell.directory.join("bin").display());
    let shell = shell.with("PATH", &path).with("SCRIPT", script);

    shell.ok(&format!(r#"mkdir bin; printf %s "$SCRIPT" >bin/{name}; chmod +x bin/{name}"#)).await;
    shell.ok(r#"ln -s "$ROOT" postrider"#).await;
    shell
}

/// Returns the page from the installation to the webhook, as the reader of a language sees it.
fn steps(language: &str) -> String {
    let page = page("docs/start/tutorial.md");
    let (_, from_start) = page.split_once("\n## Install from a checkout").unwrap();
    let (steps, _) = from_start.split_once("\n## Look at the panel").unwrap();
    in_language(steps, language)
}

async fn follow(language: &str, shell: Shell) {
    let mut reader = Reader::new(shell);
    reader.follow(&steps(language)).await;

    let _ = postrider_tls::provider().install_default();
    let event = format!("{}/events/2", reader.printed("http://127.0.0.1:"));
    wait_until("the panel shows both recipients", PATIENCE, async || {
        let html = reqwest::get(&event).await.unwrap().text().await.unwrap();
        let shown = ["order:2", "receipts", ">completed<", ">pending<"];
        shown.iter().all(|text| html.contains(text)).then_some(()).ok_or(html)
    })
    .await;
    reader.stop().await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_python_shop_sends_a_webhook() {
    // In a terminal, Python would flush each line.
    follow("Python", shell_with_clients().await.with("PYTHONUNBUFFERED", "1")).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_typescript_shop_sends_a_webhook() {
    follow("TypeScript", shell_with_clients().await).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_java_shop_sends_a_webhook() {
    let shell = shell_with_stand_in("mvn", MAVEN).await;
    follow("Java", shell.with("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1")).await;
}

#[test]
#[ignore = "long tier: starts two PostgreSQL servers"]
fn the_rust_shop_sends_a_webhook() {
    if std::env::var_os("AS_SHOP").is_some() {
        return shop::run();
    }
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let shell = shell_with_stand_in("cargo", CARGO)
            .await
            .with("CARGO", env!("CARGO"))
            .with("TESTS", std::env::current_exe().unwrap().to_str().unwrap());
        follow("Rust", shell).await;
    });
}

#[test]
fn the_compiled_shop_is_the_one_on_the_page() {
    let (_, compiled) = include_str!("tutorial/shop.rs").split_once("the tutorial:\n").unwrap();
    assert_eq!(blocks::<2>(&steps("Rust"), "rust").join("\n"), compiled);
}

/// Returns the commands of a `console` block.
#[track_caller]
fn commands<const N: usize>(block: &str) -> [&str; N] {
    block.lines().filter_map(|line| line.strip_prefix("$ ")).collect::<Vec<_>>().try_into().unwrap()
}

#[tokio::test]
async fn a_shell_command_handles_events_without_exports() {
    let text = section("Without a library");
    let [first, second, third] = blocks(&text, "console");
    let [up] = commands(&first);
    let [declare, tail] = commands(&second);
    let [record, list, repair, retry] = commands(&third);
    let shell = Shell::new();
    let mut up = Running::spawn(shell.command(&format!("exec {up}")));
    let ready = up.wait_for("DATABASE_URL=").await;
    let url = ready.split_once("DATABASE_URL=").unwrap().1.split([';', ' ']).next().unwrap();
    let client = postrider::Database::without_environment(url).unwrap().connect().await.unwrap();
    let wait_for_row = async |sql: &str| {
        wait_until(sql, PATIENCE, async || {
            let rows = client.execute(sql, &[]).await.unwrap();
            (rows == 1).then_some(()).ok_or(format!("{rows} rows"))
        })
        .await;
    };

    shell.ok(declare).await;
    let mut tail = Running::spawn(shell.command(&format!("exec {tail}")));
    wait_for_row("select from postrider.subscription where name = 'receipts'").await;
    shell.ok(record).await;
    // From here on, only `jobs retry` runs the job.
    let postpone = "update postrider.job set due_at = now() + interval '1 hour'
        where state = 'pending' and attempt > 0";
    wait_for_row(postpone).await;
    shell.ok(list).await.says("receipts/all.ndjson");
    shell.ok(repair).await;
    shell.ok(retry).await;
    wait_for_row("select from postrider.job_history where state = 'completed'").await;
    assert_eq!(shell.ok("cat receipts/all.ndjson").await.json()["subject"], "order:42");

    let [sql] = blocks(&text, "sql");
    client.batch_execute(&sql).await.unwrap();
    wait_for_row("select from postrider.job_completed having count(*) = 2").await;
    for process in [&mut tail, &mut up] {
        process.signal(Signal::SIGINT);
        assert_eq!(process.exit_code().await, 0);
    }
}
