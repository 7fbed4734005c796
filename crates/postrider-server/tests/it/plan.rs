//! `plan` and `apply` make the database match a file, idempotently.

use crate::program::{Ended, Program, end};

const FILE: &str = r#"
[types."order.placed"]
description = "An order was placed."
exposure = "external"

[subscriptions.mail]
globs = ["order.*"]
policy = { queue = "slow", max_attempts = 5 }

[[watches]]
table = "public.orders"
type = "order.placed"
subject = "order:{id}"
"#;

/// A file of its own in the directory of temporary files.
pub(crate) struct Written(std::path::PathBuf);

impl Written {
    pub(crate) fn new(program: &Program, text: &str) -> Self {
        Self::named(program, "file", text)
    }

    fn named(program: &Program, name: &str, text: &str) -> Self {
        let path = std::env::temp_dir().join(format!("{}.{name}.toml", program.db.name()));
        std::fs::write(&path, text).unwrap();
        Self(path)
    }

    pub(crate) fn path(&self) -> &str {
        self.0.to_str().unwrap()
    }
}

impl Drop for Written {
    fn drop(&mut self) {
        // A test that panics leaves nothing behind either.
        let _ = std::fs::remove_file(&self.0);
    }
}

#[tokio::test]
async fn apply_says_which_internal_types_a_subscription_does_not_receive() {
    let program = Program::migrated().await;
    let text = "[types.'order.paid']\n[subscriptions.ledger]\nglobs = ['order.*']\nsink = 'pull'";
    let applied = program.ok(&["apply", Written::new(&program, text).path()]).await;
    applied.complains("`ledger` does not receive these internal types: order.paid");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_is_planned_applied_and_then_nothing_differs() {
    let program = Program::migrated().await;
    let table = "create table public.orders (id int primary key)";
    program.client.batch_execute(table).await.unwrap();
    let file = Written::new(&program, FILE);
    program.ok(&["plan", file.path()]).await.says("+ types order.placed").says("nothing was chang");
    program.run(&["plan", file.path(), "--check"]).await.code(1);
    assert_eq!(program.count("select count(*) from postrider.event_type").await, 0);
    program.ok(&["types", "declare", "--file", file.path()]).await.says("applied");
    assert_eq!(program.count("select count(*) from postrider.subscription").await, 0);
    let refused = program.run(&["apply", file.path()]).await.code(2);
    refused.complains("watches.public.orders order.placed: only the owner");
    assert_eq!(program.count("select count(*) from postrider.subscription").await, 0);
    let mut as_owner = program.command(&["apply", file.path()]);
    as_owner.env("DATABASE_URL", program.db.url());
    end(as_owner).await.code(0).says("+ watches public.orders").says("applied");
    program.ok(&["plan", file.path(), "--check"]).await.says("matches the file");

    let changed = Written::new(&program, &FILE.replace("attempts = 5", "attempts = 6"));
    program.ok(&["plan", changed.path()]).await.says("policy.max_attempts  5 -> 6");
    program.ok(&["apply", changed.path()]).await.says("~ subscriptions mail");
    let sql = "select max_attempts::bigint from postrider.subscription where queue = 'slow'";
    assert_eq!(program.count(sql).await, 6);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_file_is_rejected_with_the_error_location_and_changes_nothing() {
    let program = Program::migrated().await;
    for (text, part) in [
        ("[types.'a b']", "types.a b: type: segment"),
        ("[subscriptions.mail]\nglobs = ['order.*']", "`order.*` matches no type"),
        ("[subscriptions.mail]\nglobs = ['**']\npolicy = { tries = 2 }", "unknown field `tries`"),
        ("[periodic.a]\nkind = 'a'\ncron = '@daily'\nzone = 'UTC'", "unknown field `zone`"),
        ("[endpoints.a]\nsecret = 'abc'", "endpoints.a: secret: expected { env"),
        ("[types.a]\nversion = 0", "version 0 is below 1"),
        ("[[watches]]\ntable = 'x'\ntype = 'b'\nsubject = 'x'", "watches.x: there is no table"),
        ("[types.a", "is invalid: TOML parse error at line 1"),
    ] {
        let text = format!("{text}\n[types.b]");
        let file = Written::new(&program, &text);
        program.run(&["apply", file.path()]).await.code(2).complains(part);
    }
    assert_eq!(program.count("select count(*) from postrider.event_type").await, 0);
}

const SHOP: &str = r#"
name = "shop"

[types."order.placed"]
exposure = "external"

[subscriptions.mail]
globs = ["order.*"]

[kinds."report.build"]
policy = { max_attempts = 3 }

[periodic."report.nightly"]
kind = "report.build"
cron = "30 2 * * *"
time_zone = "Europe/Berlin"
arguments = { pages = 3 }

[endpoints.billing]
url = "https://example.com"
types = ["order.**"]
headers = { Authorization = { env = "BILLING_TOKEN" } }

[[watches]]
table = "public.orders"
type = "order.placed"
subject = "order:{id}"
"#;

/// Runs with a master key and the variables that the file names.
async fn run(program: &Program, token: &str, arguments: &[&str]) -> Ended {
    let mut command = program.command(arguments);
    command.env("POSTRIDER_MASTER_KEY", "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=");
    command.env("BILLING_TOKEN", token);
    end(command).await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_objects_removed_from_the_file_are_deleted_and_only_on_request() {
    let program = Program::migrated().await.with_owner();
    program.client.batch_execute("create table public.orders (id int primary key)").await.unwrap();
    let file = Written::new(&program, SHOP);
    program.run(&["apply", file.path()]).await.code(2).complains("BILLING_TOKEN is unset");
    let applied =
        run(&program, "first-token", &["apply", file.path(), "--json"]).await.code(0).json();
    let secret = applied["secrets"]["billing"].as_str().unwrap();
    assert!(
        secret.starts_with("whsec_") && !applied.to_string().contains("first-token"),
        "{applied}"
    );
    let plan = run(&program, "first-token", &["plan", file.path(), "--check"]).await;
    plan.code(0).says("matches the file");
    let plan = run(&program, "second-token", &["plan", file.path()]).await.code(0);
    plan.says("headers.authorization  \"(a value)\" -> \"(another value)\"");

    // What others make is not of the file, whatever it is called.
    program.ok(&["subscriptions", "create", "audit", "--type", "order.*"]).await;
    program.ok(&["subscriptions", "delete", "mail"]).await;
    program.ok(&["subscriptions", "create", "mail", "--type", "order.*"]).await;
    let bare =
        Written::new(&program, "name = 'shop'\n[types.'order.placed']\nexposure = 'external'");
    let kept = run(&program, "", &["apply", bare.path()]).await.code(0);
    let kept = kept.says("- endpoints billing").says("- watches public.orders order.placed");
    let kept = kept.says("- periodic report.nightly").says("- kinds report.build").says("--delete");
    assert!(!kept.out.contains("subscriptions") && !kept.out.contains("applied"), "{kept:?}");
    let everything = "select (select count(*) from postrider.endpoint)
        + (select count(*) from postrider.periodic) + (select count(*) from postrider.watch)
        + (select count(*) from postrider.subscription
           where deleted_at is null and name in ('mail', 'audit', 'report.build'))";
    assert_eq!(program.count(everything).await, 6);
    let empty = Written::named(&program, "empty", "# to do");
    run(&program, "", &["plan", empty.path()]).await.code(0).complains("declares nothing");
    // Another file did not make them either.
    let other = Written::named(&program, "other", "name = 'other'");
    run(&program, "", &["apply", other.path(), "--delete"]).await.code(0).says("matches the file");
    run(&program, "", &["apply", bare.path(), "--delete"]).await.code(0).says("applied");
    assert_eq!(program.count(everything).await, 2);
    run(&program, "", &["plan", bare.path(), "--check"]).await.code(0);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_a_file_changes_is_changed_in_place() {
    let program = Program::migrated().await.with_owner();
    program.client.batch_execute("create table public.orders (id int primary key)").await.unwrap();
    let file = Written::new(&program, SHOP);
    run(&program, "first-token", &["apply", file.path()]).await.code(0).says("not be shown again");
    let ids = "select (select id from postrider.endpoint) * 100
        + (select id from postrider.periodic) * 10 + (select id from postrider.watch)";
    let before = program.count(ids).await;
    let changed = SHOP
        .replace("30 2 * * *", "30 3 * * *")
        .replace("\"https://example.com\"", "\"https://example.com/v2\"")
        .replace("order:{id}", "orders/{id}");
    let file = Written::new(&program, &changed);
    let told = run(&program, "first-token", &["apply", file.path()]).await.code(0);
    let told = told.says("~ periodic report.nightly").says("~ endpoints billing");
    told.says("~ watches public.orders order.placed");
    assert_eq!(program.count(ids).await, before);
    let by_tenant = "update postrider.endpoint set label = 'Mine', tenant_description = 'Mine'";
    program.client.batch_execute(by_tenant).await.unwrap();
    run(&program, "first-token", &["plan", file.path(), "--check"]).await.code(0);
    // The watch that was replaced is still the file's.
    let bare = Written::new(&program, &changed[..changed.find("[[watches]]").unwrap()]);
    run(&program, "first-token", &["plan", bare.path()])
        .await
        .code(0)
        .says("- watches public.orders");
    for (from, to, says) in [
        ("types = [\"order.**\"]", "types = [\"order.**\"]\ntenant = \"a\"", "cannot be changed"),
        ("kind = \"report.build\"", "kind = \"x\"", "job kind x is not declared"),
        ("30 3 * * *", "0 0 30 2 *", "matches no future time"),
        ("https://example.com/v2", "http://10.0.0.1/", "endpoints.billing: url"),
    ] {
        let odd = Written::new(&program, &changed.replace(from, to));
        run(&program, "first-token", &["apply", odd.path()]).await.code(2).complains(says);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn sink_settings_are_stored_and_compared_in_one_spelling() {
    let program = Program::migrated().await;
    let text = "[types.a]\nexposure = 'external'\n\
        [subscriptions.out]\nglobs = ['a']\nsink = 'mqtt'\n\
        settings = { url = ' mqtt://broker.invalid', topic = 'a', subscriber_needed = 'yes' }";
    let file = Written::new(&program, text);
    program.ok(&["apply", file.path()]).await;
    program.ok(&["plan", file.path(), "--check"]).await;
    let create = "subscriptions create other --type a --sink mqtt \
        --set url=mqtt://broker.invalid --set topic=a --set subscriber_needed=ON";
    program.ok(&create.split(' ').collect::<Vec<_>>()).await;
    let canonical = r#"select count(*) from postrider.subscription where settings
        = '{"url": "mqtt://broker.invalid", "topic": "a", "subscriber_needed": "true"}'"#;
    assert_eq!(program.count(canonical).await, 2);
    // Rows that were stored as typed are no difference either.
    let as_typed = r#"update postrider.subscription
        set settings = settings || '{"subscriber_needed": "yes"}'"#;
    program.client.batch_execute(as_typed).await.unwrap();
    program.ok(&["plan", file.path(), "--check"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn applying_moves_a_watch_to_the_table_that_replaced_its_own() {
    let program = Program::migrated().await.with_owner();
    let sql = async |sql: &str| program.client.batch_execute(sql).await.unwrap();
    sql("create table public.orders (id int primary key)").await;
    let listed = Written::named(&program, "listed", &format!("{FILE}columns = ['id']"));
    program.ok(&["apply", listed.path()]).await;
    // All columns are more than those that the table has today.
    let file = Written::new(&program, FILE);
    program.ok(&["apply", file.path()]).await.says("~ watches public.orders");
    sql("alter table public.orders rename to retired;
         create table public.orders (like public.retired including all)")
    .await;
    program.run(&["plan", file.path(), "--check"]).await.code(1);
    program.ok(&["apply", file.path()]).await;
    program.ok(&["plan", file.path(), "--check"]).await;
    sql("insert into public.orders values (1); insert into public.retired values (2)").await;
    assert_eq!(program.count("select count(*) from postrider.event").await, 1);
    program.ok(&["watch", "list"]).await.says("all: id");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_takes_over_what_an_app_drops_and_follows_a_rename() {
    let program = Program::migrated().await;
    let text = "[kinds.purge]\n[periodic.purge]\nkind = 'purge'\ncron = '@daily'";
    let file = Written::new(&program, text);
    program.ok(&["apply", file.path()]).await;

    // As if the app had created both, and then dropped them.
    let drops = "delete from postrider.applied;
        select postrider.declare_app('shop', '{subscription purge,periodic purge}', '{}', true);
        select postrider.declare_app('shop', '{}', '{}', true), postrider.pause_dropped()";
    program.client.batch_execute(drops).await.unwrap();
    let paused = "select count(paused_at) from postrider.periodic";
    assert_eq!(program.count(paused).await, 1);

    program.ok(&["apply", file.path()]).await.says("matches the file");
    assert_eq!(program.count(paused).await, 0);
    assert_eq!(program.count("select count(*) from postrider.app_declaration").await, 0);

    program.ok(&["subscriptions", "rename", "purge", "clean"]).await.says("renamed purge to clean");
    program.run(&["apply", file.path()]).await.code(2).complains("has been renamed to `clean`");
    let renamed = Written::new(&program, &text.replace("purge", "clean"));
    program.ok(&["plan", renamed.path(), "--check"]).await;
}
