//! The Rust libraries break no program that was written against a release, whatever their version
//! number says.
//!
//! A release's `items.txt` has a line for each public item that is new or changed in it: its path
//! and its facts. cargo-semver-checks cannot replace this: it does not compare types, and compiling
//! it would take a large part of the time of CI.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;
use tokio::process::Command;

use crate::contract::Contract;
use crate::items::Items;
use crate::programs::run_to_end;
use crate::recorded::Recorded;
use crate::release::{RELEASES, ROOT};

/// The crates whose public items are promised, each after those whose items it re-exports.
const LIBRARIES: [&str; 7] = [
    "postrider_core",
    "postrider_webhook",
    "postrider_http_client",
    "postrider_sinks",
    "postrider_embedded",
    "postrider_testkit",
    "postrider",
];

/// The futures that were never `Send` for the compiler.
const NEVER_SEND: [&str; 3] = [
    "postrider_testkit::Pooler::restart",
    "postrider_testkit::Pooler::start",
    "postrider_testkit::Proxy::wait_holding",
];

/// Types that have a new name, with the old one. The constant below shows that it is an alias.
const RENAMED: [(&str, &str); 1] = [("Told", "ReceiptStatus")];
const _: fn(postrider::admin::Told) -> postrider::admin::ReceiptStatus = |same| same;

/// What the comparison cannot see, because it now follows from a type parameter's default or from
/// a blanket implementation. The constant below shows that it holds.
const IMPLIED: [&str; 6] = [
    "postrider::Delivery: no longer impl Clone",
    "postrider::Delivery: no longer impl Debug",
    "postrider::Delivery: no longer impl Send",
    "postrider::Delivery: no longer impl Sync",
    "postrider::Delivery: no longer impl Unpin",
    "postrider::StepFailed: no longer impl From<StepFailed> for HandlerError",
];
const _: fn(postrider::Delivery, postrider::StepFailed) = |delivery, failure| {
    fn is_plain(_: &(impl Clone + std::fmt::Debug + Send + Sync + Unpin)) {}
    fn is_send(_: impl Send) {}

    is_plain(&delivery);
    is_send(delivery.stop_requested());
    drop(postrider::HandlerError::from(failure));
};

/// Stands between the path and the facts of an item.
const SEPARATOR: &str = " | ";

/// Recognizes the one break that stays. `SinkKind as u8` compiled with schema 26, but schema 43
/// promises the variant `Custom(SinkName)`, and Rust casts only enums without fields.
fn is_cast_of_sink_kind(broken: &str) -> bool {
    broken.starts_with("postrider_core::SinkKind::") && broken.contains(": no longer casts to ")
}

/// Runs a rustdoc command for the crate `name`, and returns the JSON that it wrote to `directory`.
async fn describe(mut rustdoc: Command, name: &str, directory: &Path) -> Value {
    // JSON output is unstable.
    rustdoc.env("RUSTC_BOOTSTRAP", "1").args(["-Zunstable-options", "--output-format=json"]);
    rustdoc.args(["--cfg=all_paths", "--cap-lints=allow", "--out-dir"]).arg(directory);
    run_to_end(rustdoc).await.code(0);
    let json = std::fs::read(directory.join(name).with_extension("json")).unwrap();
    serde_json::from_slice(&json).unwrap()
}

/// Writes the lines of `items.txt` for the items that `is_wanted`.
fn lines(items: &Items, is_wanted: impl Fn(&String) -> bool) -> impl Iterator<Item = String> {
    items.facts.iter().filter(move |(path, _)| is_wanted(path)).map(|(path, facts)| {
        [path].into_iter().chain(facts).map(String::as_str).collect::<Vec<_>>().join(SEPARATOR)
    })
}

fn contract(lines: impl IntoIterator<Item = impl AsRef<str>>) -> Contract {
    let mut contract = Contract::default();
    for line in lines {
        let renamed = |line: String, (old, new): &(&str, &str)| line.replace(old, new);
        let line = RENAMED.iter().fold(line.as_ref().to_owned(), renamed);
        let (item, facts) = line.split_once(SEPARATOR).unwrap();
        for fact in facts.split(SEPARATOR) {
            match fact.starts_with("needs ") {
                true => contract.requires(item, fact),
                false => contract.provides(item, fact),
            }
        }
    }
    contract
}

/// Compiles a program that needs the future of each of these `async fn`s to be `Send`, which
/// rustdoc does not tell.
async fn assert_futures_are_send<'a>(
    futures: impl Iterator<Item = (&'a String, &'a usize)>,
    recorded: &Recorded,
    directory: &Path,
) {
    let mut program = "fn send(_: impl Send) {}\nfn any<T>() -> T { loop {} }\n".to_owned();
    for (path, parameters) in futures.filter(|(path, _)| !NEVER_SEND.contains(&path.as_str())) {
        let arguments = vec!["any()"; *parameters].join(", ");
        program += &format!("const _: fn() = || send({path}({arguments}));\n");
    }
    assert!(program.contains("postrider::admin::Admin::connect("), "{program}");
    let file = directory.join("futures.rs");
    std::fs::write(&file, program).unwrap();
    let mut rustc = recorded.rustc(|name| LIBRARIES.contains(&name));
    rustc.args(["--crate-type=lib", "--emit=metadata", "--cap-lints=allow", "--out-dir"]);
    rustc.arg(directory).arg(file);
    let compiled = run_to_end(rustc).await;
    assert_eq!(compiled.code, 0, "{}", compiled.err);
}

#[tokio::test]
async fn every_public_item_of_a_release_can_be_used_as_before() {
    let Some(recorded) = Recorded::of_this_test() else { return };
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("items");
    let mut crates = Vec::new();
    for name in LIBRARIES {
        crates.push((name, describe(recorded.rustdoc(name), name, &directory).await));
    }
    let items = Items::of(&crates);
    let now = contract(lines(&items, |_| true));
    let mut released = BTreeSet::new();
    let mut broken = BTreeSet::new();
    for release in RELEASES {
        let file = release.file("items.txt");
        if !file.exists() {
            let all = lines(&items, |path| !items.repeated.contains(path));
            let new = all.filter(|line| !released.contains(line));
            std::fs::write(&file, new.map(|line| line + "\n").collect::<String>()).unwrap();
            panic!("{} was missing, and now lists today's items: commit it", file.display());
        }
        let text = std::fs::read_to_string(file).unwrap();
        broken.extend(contract(text.lines()).broken_by(&now));
        released.extend(text.lines().map(str::to_owned));
    }
    let is_allowed = |one: &String| is_cast_of_sink_kind(one) || IMPLIED.contains(&one.as_str());
    let broken: Vec<_> = broken.into_iter().filter(|one| !is_allowed(one)).collect();
    assert!(broken.is_empty(), "users of a release rely on this:\n{}", broken.join("\n"));

    let paths: BTreeSet<_> =
        released.iter().flat_map(|line| line.split(SEPARATOR).next()).collect();
    let futures = items.futures.iter().filter(|(path, _)| paths.contains(path.as_str()));
    assert_futures_are_send(futures, &recorded, &directory).await;
}

#[tokio::test]
async fn the_libraries_keep_their_cargo_features() {
    for release in RELEASES {
        let Some(source) = release.prepared("source") else { return };
        let features = async |root: &Path| {
            let mut cargo = Command::new(env!("CARGO"));
            cargo.args(["metadata", "--no-deps", "--format-version=1"]).current_dir(root);
            let mut contract = Contract::default();
            for package in run_to_end(cargo).await.code(0).json()["packages"].as_array().unwrap() {
                let name = package["name"].as_str().unwrap().replace('-', "_");
                let features = package["features"].as_object().unwrap();
                let is_public = |one: &&str| features.contains_key(*one) && !one.starts_with('_');
                for feature in features.keys().map(String::as_str).filter(is_public) {
                    let implied = features[feature].as_array().unwrap().iter();
                    let implied = implied.filter_map(|one| one.as_str()).filter(is_public);
                    for fact in
                        implied.chain([feature]).filter(|_| LIBRARIES.contains(&name.as_str()))
                    {
                        contract.provides(format!("{name}/{feature}"), format!("enables {fact}"));
                    }
                }
            }
            contract
        };
        let then = features(&source).await;
        then.assert_kept_by(&features(Path::new(ROOT)).await, "postrider/engine");
    }
}

/// Code before and after a change, and what must be reported about it; nothing, if it is harmless.
const CHANGES: [(&str, &str, &str); 30] = [
    ("pub fn f() {}", "", "f: is gone"),
    ("pub fn f() {}", "#[doc(hidden)] pub fn f() {}", "f: is gone"),
    ("pub fn f(_: u8) {}", "pub fn f(_: u16) {}", "f: no longer fn(u8)"),
    ("pub fn f(_: &u8) {}", "pub fn f(_: &mut u8) {}", "f: no longer fn(&u8)"),
    ("pub fn f() -> Vec<u8> {}", "pub fn f() -> Vec<i8> {}", "f: no longer fn() -> Vec<u8>"),
    ("pub fn f() {}", "pub async fn f() {}", "f: no longer fn()"),
    ("pub const fn f() {}", "pub fn f() {}", "f: no longer const"),
    ("pub fn f<T>() {}", "pub fn f<T>() where T: Copy {}", "f: now needs T: Copy"),
    ("pub fn f<T: ?Sized>() {}", "pub fn f<T>() {}", "f: no longer T: ?Sized"),
    ("pub const C: u8 = 1;", "pub const C: i8 = 1;", "C: no longer const u8"),
    ("pub use std::time::Duration as D;", "pub struct D;", "D: no longer is Duration"),
    ("pub struct S { pub a: u8 }", "pub struct S { pub a: i8 }", "S::a: no longer field u8"),
    ("pub struct S {}", "pub struct S { pub a: u8 }", "S: now needs a"),
    ("pub struct S {}", "pub struct S { a: u8 }", "S: no longer exhaustive plain"),
    ("#[derive(Clone)] pub struct S;", "pub struct S;", "S: no longer impl Clone"),
    ("pub struct S(u8);", "pub struct S(std::cell::Cell<u8>);", "S: no longer impl Sync"),
    ("pub struct S; impl S { pub fn f() {} }", "pub struct S;", "S::f: is gone"),
    ("pub enum E { A }", "pub enum E { A, B }", "E: now needs B"),
    ("pub enum E { A }", "#[non_exhaustive] pub enum E { A }", "E: no longer exhaustive"),
    ("pub enum E { A }", "pub enum E { A = 1 }", "E::A: no longer casts to 0"),
    ("pub enum E { A(u8) }", "pub enum E { A(i8) }", "E::A::0: no longer field u8"),
    ("pub trait T {}", "pub trait T { fn f(&self); }", "T: now needs f"),
    ("pub trait T {}", "pub trait T: Send {}", "T: now needs Self: Send"),
    ("pub trait T {}", "pub trait T { fn f() {} }", "T: no longer dyn"),
    ("pub trait T {} impl T for u8 {}", "pub trait T {}", "T: no longer impl T for u8"),
    ("pub fn f<T: Copy>(a: T) {}", "pub const fn f<T>(b: T) {} pub fn g() {}", ""),
    ("pub struct S(u8);", "mod m { #[derive(Debug)] pub struct S(i8); } pub use m::S;", ""),
    ("#[non_exhaustive] pub struct S {}", "#[non_exhaustive] pub struct S { pub a: u8 }", ""),
    ("#[non_exhaustive] pub enum E { A }", "#[non_exhaustive] pub enum E { A, B }", ""),
    ("pub trait T {}", "pub trait T { fn f(&self) {} }", ""),
];

#[tokio::test]
async fn each_kind_of_break_is_reported_and_additions_pass() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("changes");
    std::fs::create_dir_all(&directory).unwrap();
    let inspect = async |modules: [&str; CHANGES.len()]| {
        let module = |(number, code)| format!("pub mod m{number} {{ {code} }}\n");
        let file = directory.join("postrider.rs");
        std::fs::write(&file, modules.iter().enumerate().map(module).collect::<String>()).unwrap();
        let mut rustdoc = Command::new("rustdoc");
        rustdoc.arg("--edition=2024").arg(file);
        let json = describe(rustdoc, "postrider", &directory).await;
        contract(lines(&Items::of(&[("postrider", json)]), |_| true))
    };
    let then = inspect(CHANGES.map(|(before, ..)| before)).await;
    let broken = then.broken_by(&inspect(CHANGES.map(|(_, after, _)| after)).await);
    for (number, (before, after, expected)) in CHANGES.iter().enumerate() {
        let module = format!("postrider::m{number}::");
        let found: Vec<_> = broken.iter().filter_map(|one| one.strip_prefix(&module)).collect();
        assert_eq!(found.join("\n"), *expected, "from `{before}` to `{after}`");
    }
}
