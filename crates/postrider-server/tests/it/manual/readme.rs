//! The README's Rust program, walk-through and links.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;
use postrider_testkit::wait_until;
use tokio::process::Command;

use super::{ROOT, Shell, blocks, page, quickstart};
use crate::program::{PATIENCE, Program, Running, end};

/// Makes this binary run the README's program.
const AS_PROGRAM: &str = "POSTRIDER_TEST_README_PROGRAM";

fn section(title: &str) -> String {
    page("README.md").split("\n## ").find(|text| text.starts_with(title)).unwrap().to_owned()
}

/// Returns the commands of a `console` block.
#[track_caller]
fn commands<const N: usize>(block: &str) -> [&str; N] {
    block.lines().filter_map(|line| line.strip_prefix("$ ")).collect::<Vec<_>>().try_into().unwrap()
}

#[test]
fn the_program_runs_on_an_empty_database_and_again() {
    if std::env::var_os(AS_PROGRAM).is_some() {
        return quickstart::run();
    }
    let text = section("In a Rust service");
    let (_, compiled) = include_str!("quickstart.rs").split_once("// From the README:\n").unwrap();
    assert_eq!(blocks::<1>(&text, "rust"), [compiled]);
    let [run] = blocks(&text, "console");
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let program = Program::empty().await;
        for expected in [run.lines().last().unwrap(), "receipt for order:2"] {
            let test = "manual::readme::the_program_runs_on_an_empty_database_and_again";
            let mut child = Command::new(std::env::current_exe().unwrap());
            child.args(["--exact", test, "--nocapture"]);
            child.env(AS_PROGRAM, "1").env("DATABASE_URL", program.db.url());
            end(child).await.code(0).says(expected);
        }
    });
}

#[tokio::test]
async fn the_dependencies_resolve() {
    let [dependencies] = blocks(&section("In a Rust service"), "toml");
    let shell = Shell::new();
    std::os::unix::fs::symlink(ROOT, shell.directory.join("postrider")).unwrap();
    shell.ok("mkdir -p shop/src; touch shop/src/main.rs; cp postrider/Cargo.lock shop").await;
    let manifest = shell.directory.join("shop/Cargo.toml");
    let package = "[package]\nname = \"shop\"\nedition = \"2024\"\n";
    fs::write(&manifest, format!("{package}{dependencies}")).unwrap();
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["tree", "--offline", "--depth=1", "--format={p} {f}", "--manifest-path"]);
    cargo.arg(manifest);
    end(cargo).await.code(0).says(",engine").says("serde_json v1").says("rt-multi-thread");
}

#[tokio::test]
async fn the_walk_through_works_without_exports() {
    let text = section("Try it");
    let [first, second, third] = blocks(&text, "console");
    let ([up], [declare, tail]) = (commands(&first), commands(&second));
    let [record, list, repair, retry] = commands(&third);
    let shell = Shell::new();
    // The only addition: the default directory belongs to the developer's own server.
    let mut up = Running::spawn(shell.command(&format!("exec {up} --data-dir \"$PWD/data\"")));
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

/// Returns whether a page has a heading with this anchor.
fn has_anchor(text: &str, anchor: &str) -> bool {
    text.lines().filter(|line| line.starts_with('#')).any(|line| {
        let mut heading = line.trim_start_matches(['#', ' ']).to_lowercase().replace(' ', "-");
        heading.retain(|letter| letter.is_alphanumeric() || "-_".contains(letter));
        heading == anchor
    })
}

#[test]
fn the_readme_lists_every_page_and_no_link_is_broken() {
    let docs = fs::read_dir(Path::new(ROOT).join("docs")).unwrap();
    let docs = docs.map(|entry| format!("docs/{}", entry.unwrap().file_name().display()));
    let pages: Vec<String> = docs.filter(|path| path.ends_with(".md")).collect();
    let readme = page("README.md");
    let unlisted = pages.iter().filter(|path| !readme.contains(path.as_str()));
    let mut problems: Vec<_> = unlisted.map(|path| format!("README.md lacks {path}")).collect();
    let published = ["clients/python/README.md", "clients/node/README.md"];
    let others = ["README.md", "CONTRIBUTING.md", "ARCHITECTURE.md", "CHANGELOG.md"];
    for path in pages.iter().map(String::as_str).chain(others).chain(published) {
        let (mut text, file) = (page(path), Path::new(ROOT).join(path));
        if published.contains(&path) {
            assert!(!text.contains("](../"), "{path}: a registry cannot resolve relative links");
            text = text.replace(concat!(env!("CARGO_PKG_REPOSITORY"), "/blob/main"), "../..");
        }
        let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            let (target, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if target.is_empty() { file.clone() } else { file.with_file_name(target) };
            let is_valid = match anchor {
                "" => target.exists(),
                _ => fs::read_to_string(target).is_ok_and(|text| has_anchor(&text, anchor)),
            };
            if !is_valid {
                problems.push(format!("{path} has a broken link: {link}"));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}
