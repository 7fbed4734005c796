//! Least privileges, backup and restore, retention, replay, troubleshooting.

use postrider_embedded::PrivateServer;
use postrider_testkit::TestServer;
use serde_json::Value;

use super::{Shell, blocks, page, receiver};
use crate::http::Served;
use crate::program::{Program, Running};

/// Returns the URL with which a role from [`server_with_roles`] logs in.
pub(super) fn url_of(server: &PrivateServer, role: &str) -> String {
    format!("postgres://{role}:secret@127.0.0.1:{}/shop", server.port())
}

/// Follows the page on privileges as an administrator who, as on a managed service, is not a
/// superuser. Roles belong to a whole server, so this starts a private one.
pub(super) async fn server_with_roles() -> PrivateServer {
    let server = TestServer::own().await;
    let prepare = r#"psql "$DATABASE_URL" \
        -c "create role admin login createrole password 'secret'" \
        -c 'create database shop owner admin'"#;
    Shell::on(&server.url()).ok(prepare).await;
    let [create, _] = blocks(&page("docs/operating/database.md"), "sh");
    let admin = Shell::on(&url_of(&server, "admin"));
    admin.ok(&create).await;
    let passwords = r#"
        for role in postrider_owner postrider_server shop_worker shop_web shop_billing; do
            echo "alter role $role password 'secret';"
        done | psql "$DATABASE_URL" -v ON_ERROR_STOP=1 -f - -c 'create table orders ()'"#;
    admin.ok(passwords).await;
    server
}

/// Tails a subscription up to the event about `last`, and returns the events.
async fn tail(shell: &Shell, subscription: &str, last: &str) -> Vec<Value> {
    let tail = Running::spawn(shell.command(&format!("exec postrider tail -s {subscription}")));
    tail.wait_for(last).await;
    tail.out().iter().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_role_can_do_its_work_and_no_more() {
    let server = server_with_roles().await;
    let shell = |role: &str| Shell::on(&url_of(&server, role));
    let psql = async |role: &str, sql: &str| {
        shell(role).with("SQL", sql).run(r#"psql "$DATABASE_URL" -c "$SQL""#).await
    };
    let declare = "postrider types declare order.placed
        postrider subscriptions create mail --type 'order.*'";
    shell("postrider_server").ok(declare).await;
    let record = "select postrider.record('order.placed', 'order:42')";
    psql("shop_web", record).await.code(0);
    tail(&shell("shop_worker"), "mail", "order:42").await;
    let first_time = "select postrider.first_time('billing', gen_random_uuid(), now())";
    psql("shop_billing", first_time).await.code(0);
    for (role, sql) in [
        ("shop_web", "table postrider.event"),
        ("shop_billing", "table postrider.inbox"),
        ("shop_billing", record),
        ("shop_worker", "table postrider.access_token"),
        ("shop_worker", record),
        ("postrider_server", "create table postrider.extra ()"),
        ("postrider_server", "delete from postrider.audit"),
        ("postrider_owner", "table orders"),
    ] {
        psql(role, sql).await.code(1).complains("permission denied");
    }
    let [_, combine] = blocks(&page("docs/operating/database.md"), "sh");
    shell("admin").ok(&combine).await;
    psql("shop_worker", record).await.code(0);

    // The scripts work with the roles that their pages name.
    let [_, erase, _] = blocks(&page("docs/operating/erasure.md"), "sh");
    shell("postrider_server").ok(&erase).await.says("receipt: entry");
    let [_, replay, _] = blocks(&page("docs/operating/replay.md"), "sh");
    shell("postrider_server").ok(&replay).await.says("started replay");
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_restored_database_delivers_what_was_waiting_and_keeps_its_secrets() {
    let source = Program::migrated().await;
    let target = Program::empty().await;
    let shell = Shell::on(&source.db.url())
        .with("RESTORE_URL", &target.db.url())
        .with("RECEIVER", &receiver().await);
    let fill = r#"postrider types declare order.changed --external
        postrider subscriptions create mail --type '**'
        postrider endpoints create "$RECEIVER" --type 'order.*'
        psql "$DATABASE_URL" -c 'create table public.orders (id integer primary key)'
        postrider watch orders order.changed 'order:{id}'
        psql "$DATABASE_URL" -c 'insert into orders values (1)'"#;
    shell.ok(fill).await;
    let sent = "select count(*) from postrider.job_completed where key is not null";
    let mut source = Served::serve(source, &[]).await;
    let token = source.token("me", "viewer").await;
    source.program.wait_for_count("the first webhook is sent", sent, 1).await;
    source.running.signal(nix::sys::signal::Signal::SIGKILL);
    source.running.exit_code().await;
    source.program.client.batch_execute("insert into orders values (2)").await.unwrap();

    for script in blocks::<2>(&page("docs/operating/backup.md"), "sh") {
        assert!(!shell.ok(&script).await.err.contains("ERROR"));
    }
    assert_eq!(target.count("select count(*) from postrider.event").await, 2);
    target.client.batch_execute("insert into orders values (3)").await.unwrap();
    let target = Served::serve(target, &[]).await;
    assert_eq!(target.get("/v1/me", &token).await.status(), 200);
    let tail = target.program.start(&["tail", "--subscription", "mail"]);
    for subject in ["order:1", "order:2", "order:3"] {
        tail.wait_for(subject).await;
    }
    target.program.wait_for_count("all is done", "select count(*) from postrider.job", 0).await;
    assert_eq!((tail.out().len(), target.program.count(sent).await), (3, 3));
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn the_retention_defaults_are_as_documented_and_can_be_changed() {
    let program = Program::migrated().await;
    let text = page("docs/operating/retention.md");
    let defaults = "select key, extract(day from justify_hours(value::interval))::text
        from postrider.setting s, jsonb_each_text(to_jsonb(s)) where key ~ '_(retention|window)$'";
    for row in program.client.query(defaults, &[]).await.unwrap() {
        let column: &str = row.get(0);
        let days: &str = row.get(1);
        let line = text.lines().find(|line| line.ends_with(&format!("`{column}` |")));
        assert!(line.is_some_and(|line| line.contains(&format!("| {days} day"))), "{column}");
    }
    let [change] = blocks(&text, "sh");
    Shell::on(&program.db.url()).ok(&change).await.says("UPDATE 1");
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_late_subscriber_gets_past_events_once_and_in_order() {
    let served = Served::start().await;
    let program = &served.program;
    let shell = Shell::on(&served.program.db.url());
    let declare = "postrider types declare order.placed user.created
        postrider subscriptions create mail --type '**'";
    shell.ok(declare).await;
    let record = "select postrider.record('user.created', 'user:1');
        select postrider.record('order.placed', 'order:' || n, to_jsonb(n), 'one key', 'acme')
        from generate_series(1, 3) n";
    program.client.batch_execute(record).await.unwrap();
    program.wait_for_count("the fan-out", "select count(*) from postrider.fanout", 4).await;
    let [subscribe, replay, _] = blocks(&page("docs/operating/replay.md"), "sh");
    shell.ok(&subscribe).await;
    let events = tail(&shell, "billing", "order:3").await;
    assert_eq!(events.iter().map(|event| &event["data"]).collect::<Vec<_>>(), [1, 2, 3]);

    assert_eq!(events[0]["replay_id"], 1);
    shell.ok(&replay).await.says("would replay 4 events");
    program.feed(&["record", "--ndjson"], &events[0].to_string()).await.code(0);

    // Users still have copies of the script that earlier releases shipped.
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/manual/released_replay.sql");
    let run = r#"postrider subscriptions create big --type 'order.*' --filter '$.data > 2'
        psql "$DATABASE_URL" -f "$SCRIPT" -v subscription=big -v since=yesterday"#;
    shell.with("SCRIPT", script).ok(run).await.says("created jobs: 1");
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_troubleshooting_commands_run() {
    let served = Served::start().await;
    let text = page("docs/operating/troubleshooting.md");
    let shell = Shell::on(&served.program.db.url()).with("RECEIVER", &receiver().await);
    let fill = r#"postrider types declare order.placed --external
        psql "$DATABASE_URL" -c "create function public.handle(jsonb) returns int return 1"
        postrider subscriptions create NAME --type '**' --sink sql --set function=public.handle
        postrider endpoints create "$RECEIVER" --type '**'
        postrider record order.placed order:42"#;
    shell.ok(fill).await;
    served.program.wait_for_count("the fan-out", "select count(*) from postrider.fanout", 1).await;
    let [first] = blocks(&text, "sh");
    // The doctor's verdict depends on the other tests that share this server.
    let first = first.replace("doctor", "doctor || test $? = 1");
    let in_tables = text.split('`').filter(|code| code.starts_with("postrider "));
    for script in in_tables.chain([first.as_str()]) {
        shell.ok(&script.replace("ENDPOINT", "1").replace("EVENT", "1").replace("JOB", "1")).await;
    }
    let [_, _, redeliver] = blocks(&page("docs/operating/replay.md"), "sh");
    shell.ok(&redeliver.replace("--endpoint 7", "--endpoint 1")).await;
}
