//! The command line on a fleet: across all of its databases, and in one of them.

mod whole_plan;

use std::path::{Path, PathBuf};

use nix::sys::signal::Signal;
use postrider::webhook::MasterKeys;
use postrider_testkit::{Proxy, wait_until};
use serde_json::{Value, json};

use crate::program::{Ended, PATIENCE, Program, Running, end};

const MAIL: &str = "[types.order]\nexposure = 'external'\n\
    [subscriptions.mail]\nglobs = ['order']\n[kinds.report]\n";
const ENDPOINT: &str = "[endpoints.billing]\nurl = 'http://127.0.0.1/hook'\ntypes = ['order']\n";
const SECRET: &str = "secret = { env = 'SECRET' }\n";
const WATCH: &str = "[[watches]]\ntable = 'orders'\ntype = 'order'\nsubject = 'order:{id}'\n";
const ORDERS: &str = "create table public.orders (id int primary key, due_on date)";
const JOINED: &str = "select count(*) from postrider.fleet_join";
const HAS_MAIL: &str = "select count(*) from postrider.subscription where name = 'mail'";

/// A main database and two listed ones, with a working directory.
struct Fleet {
    main: Program,
    acme: Program,
    bolt: Program,
    directory: PathBuf,
    keys: String,
}

impl Fleet {
    async fn new() -> Self {
        let one = async || Program::migrated().await.with_owner();
        let main = one().await;
        let acme = one().await;
        let bolt = one().await;
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(main.db.name());
        std::fs::create_dir_all(&directory).unwrap();
        let fleet = Self { main, acme, bolt, directory, keys: MasterKeys::generate().to_string() };
        fleet.list_also("");
        fleet.write("plan.toml", MAIL);
        fleet
    }

    fn write(&self, file: &str, text: &str) {
        std::fs::write(self.directory.join(file), text).unwrap();
    }

    fn list_also(&self, lines: &str) {
        let acme = self.acme.db.url();
        let bolt = self.bolt.db.url();
        self.write("fleet.txt", &format!("acme {acme}\nbolt {bolt}\n{lines}"));
    }

    fn command(&self, line: &str) -> tokio::process::Command {
        let mut command = self.main.command(&Vec::from_iter(line.split(' ')));
        command.current_dir(&self.directory).envs([
            ("POSTRIDER_FLEET", "fleet.txt"),
            ("POSTRIDER_MASTER_KEY", &self.keys),
            ("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1"),
            ("SECRET", &format!("whsec_{}", "abcd".repeat(8))),
        ]);
        command
    }

    async fn run(&self, line: &str) -> Ended {
        end(self.command(line)).await
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// Returns one value of each database of a JSON report.
fn column(ended: &Ended, pointer: &str) -> Value {
    let all = ended.json()["databases"].take();
    all.as_array().unwrap().iter().map(|one| one.pointer(pointer).cloned()).collect()
}

#[tokio::test]
async fn a_skipped_database_or_entry_blocks_no_other_and_fails_the_command() {
    let fleet = Fleet::new().await;
    let proxy = Proxy::to_database(&fleet.acme.db.url()).await;
    proxy.cut();
    let [one, two] = [&fleet.acme, &fleet.bolt].map(|one| proxy.url_through(&one.db.url()));
    fleet.list_also(&format!("a1 {one}\na2 {two}"));
    let applied = fleet.run("apply plan.toml").await.code(3).says("a1, a2:\n  error: ");
    let applied = applied.complains("not finished in 2 of 5 databases: a1, a2");
    assert_eq!(applied.out.matches("+ subscriptions mail").count(), 1, "{applied:?}");
    assert_eq!(fleet.bolt.count(HAS_MAIL).await, 1);
    let checked = fleet.run("check --json").await.code(3);
    assert_eq!(column(&checked, "/exit_code"), json!([0, 3, 3, 0, 0]));
    assert_eq!(checked.json()["ok"], false);

    fleet.list_also("postgres://user:hunter2@host/nameless");
    let planned = fleet.run("plan plan.toml --check").await.code(2).says("fleet.txt, line 3");
    let planned = planned.says("all 3 databases:\n  the database matches the file");
    assert!(!format!("{planned:?}").contains("hunter2"));
}

#[tokio::test]
async fn a_run_that_is_killed_or_interrupted_at_a_locked_database_is_resumed_by_repeating_it() {
    let fleet = Fleet::new().await;
    fleet.run("migrate").await.code(0);
    fleet.acme.client.batch_execute("begin; lock postrider.subscription").await.unwrap();
    for signal in [Signal::SIGKILL, Signal::SIGINT] {
        let mut running = Running::spawn(fleet.command("apply plan.toml"));
        running.wait_for("working on 3 databases").await;
        fleet.bolt.wait_for_count("the database behind the locked one", HAS_MAIL, 1).await;
        running.signal(signal);
        assert_ne!(running.exit_code().await, 0);
        if signal == Signal::SIGINT {
            assert!(running.wait_for("not finished in").await.contains("acme"));
        }
    }
    fleet.acme.client.batch_execute("rollback").await.unwrap();
    fleet.run("plan plan.toml --check").await.code(1).says("acme:\n  + types order");
    fleet.run("apply plan.toml").await.code(0);
    fleet.run("plan plan.toml --check").await.code(0);
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_new_database_joins_once_it_has_the_plans_endpoints_and_watches() {
    let fleet = Fleet::new().await;
    let new = Program::empty().await;
    for one in [&fleet.main, &fleet.acme, &fleet.bolt, &new] {
        one.client.batch_execute(ORDERS).await.unwrap();
    }
    fleet.write("plan.toml", &[MAIL, ENDPOINT].concat());
    let refused = fleet.run("apply plan.toml").await.code(2).says("a different secret");
    refused.says("acme, bolt:\n  error: not tried");
    assert_eq!(fleet.main.count(HAS_MAIL).await, 0);
    fleet.write("plan.toml", &[MAIL, ENDPOINT, SECRET, WATCH].concat());
    fleet.run("apply plan.toml").await.code(0);

    fleet.list_also(&format!("new {}", new.db.url()));
    fleet.run("migrate --status").await.code(1).says("new:\n  Postrider is not installed");
    fleet.run("migrate").await.code(0).says("not served yet");
    assert_eq!((new.count(HAS_MAIL).await, new.count(JOINED).await), (1, 0));
    fleet.run("tail -s mail --in new").await.code(1).complains("postrider apply");
    fleet.run("watch orders order order:{id} --in new").await.code(0);
    fleet.run("apply plan.toml").await.code(0).says("new:\n  + endpoints billing");
    assert_eq!(new.count(JOINED).await, 1);
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn doctor_names_the_databases_whose_declarations_differ() {
    let fleet = Fleet::new().await;
    for one in [&fleet.acme, &fleet.bolt] {
        one.client.batch_execute(ORDERS).await.unwrap();
    }
    fleet.write("plan.toml", &[MAIL, WATCH].concat());
    fleet.run("apply plan.toml").await.code(0).says("not watched in the main database");
    for line in ["unwatch orders order", "retention set ** 99d", "types declare extra"] {
        fleet.run(&format!("{line} --in bolt")).await.code(0);
    }
    let out = fleet.run("doctor").await.out;
    let of_bolt = out.split("\n\n").find(|block| block.starts_with("bolt:")).expect(&out);
    for found in [
        "lacks watch `public.orders order`",
        "for retention rule `**`",
        "for setting `inbox_retention`",
        "also has type `extra`",
    ] {
        assert!(of_bolt.contains(found), "{out}");
    }
    assert_eq!(out.matches("  declarations").count(), 4, "{out}");
    assert_eq!(out.matches("no engine is running").count(), 1, "{out}");

    let differing = "[types.extra]\n[retention]\n'**' = '7d'\n";
    fleet.write("plan.toml", &[MAIL, WATCH, differing].concat());
    fleet.run("apply plan.toml").await.code(0);
    let copied = "update postrider.setting set inbox_retention = '30 days'";
    fleet.bolt.client.batch_execute(copied).await.unwrap();
    let out = fleet.run("doctor").await.out;
    assert!(!out.contains("  declarations"), "{out}");
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn roles_rewrap_and_erase_reach_every_database() {
    let mut fleet = Fleet::new().await;
    let role = format!("web_{}", fleet.main.db.name());
    fleet.run(&format!("roles producer {role} --make")).await.code(0).says("all 3 databases");
    let may = format!("select has_schema_privilege('{role}', 'postrider', 'usage')::int::bigint");
    for one in [&fleet.main, &fleet.acme, &fleet.bolt] {
        assert_eq!(one.count(&may).await, 1);
        one.client.batch_execute(&format!("drop owned by {role}")).await.unwrap();
    }
    fleet.main.client.batch_execute(&format!("drop role {role}")).await.unwrap();

    fleet.write("plan.toml", &[MAIL, ENDPOINT, SECRET].concat());
    fleet.run("apply plan.toml").await.code(0);
    fleet.keys = format!("{},{}", MasterKeys::generate().as_str(), fleet.keys);
    fleet.run("endpoints rewrap --in acme").await.code(0).complains("keep the old key");
    let rewrapped = fleet.run("endpoints rewrap --json").await.code(0);
    assert_eq!(column(&rewrapped, "/result/rewrapped"), json!([1, 0, 1]));
    let lost = "update postrider.endpoint_secret set key_id = '0badc0de'";
    fleet.bolt.client.batch_execute(lost).await.unwrap();
    let out = fleet.run("doctor").await.code(1).out;
    let blocks = Vec::from_iter(out.split("\n\n").filter(|block| block.contains("0badc0de")));
    assert!(matches!(blocks[..], [only] if only.starts_with("bolt:")), "{out}");

    fleet.run(r#"record order customer:7 --data {"a":1} --in bolt"#).await.code(0);
    fleet.run("erase --subject customer:7").await.code(2).complains("--yes");
    fleet.run("erase --subject customer:7 --check").await.code(1).says("bolt:\n  not erased");
    let erased = fleet.run("erase --subject customer:7 --yes").await.code(0);
    erased.says("main, acme:\n  found nothing").says("bolt:\n  cleared 1 event");
    fleet.run("erase --subject customer:7 --check").await.code(0);
}

#[tokio::test]
async fn other_commands_work_in_the_database_that_is_named_or_say_that_it_is_the_main_one() {
    let fleet = Fleet::new().await;
    fleet.run("apply plan.toml").await.code(0);
    fleet.run("jobs enqueue report --in acme").await.code(0);
    fleet.run("record order order:7 --in bolt").await.code(0);
    fleet.run("events show bolt:1").await.code(0).says("order:7");
    assert_eq!(fleet.run("jobs show acme:1").await.code(0).err, "");
    fleet.run("jobs show 1").await.code(1).complains("`main` only");
    assert_eq!(fleet.run("jobs list --in main").await.code(0).err, "");
    for named in ["--id acme:1", "--id 1 --in-database acme"] {
        let moved = fleet.run(&format!("jobs bulk move --in 2h {named} --json")).await.code(0);
        assert_eq!(moved.json()["jobs"], 1);
    }
    fleet.write("settings.toml", "fleet_query = 'citus'");
    for (line, complaint) in [
        ("jobs cancel acme:1 --in bolt", "several databases: acme, bolt"),
        ("jobs bulk cancel --id acme:1,bolt:1", "several databases"),
        ("jobs show acne:1", "it has main, acme, bolt"),
        ("tokens list --in acme", "through the main database"),
        ("testing clear --in acme", "does not work on your fleet"),
        ("check --wal 1s", "--in NAME"),
        ("migrate --print --from current", "--in NAME"),
        ("tail -s mail --from beginning", "--in NAME"),
        ("migrate --config settings.toml", "both a fleet file and a fleet query"),
    ] {
        fleet.run(line).await.code(2).complains(complaint);
    }
    fleet.acme.run(&["jobs", "cancel", "bolt:1"]).await.code(2).complains("needs a fleet");
    let query = format!("select 'shop' as name, '{}' as dbname", fleet.acme.db.name());
    fleet.main.ok(&["jobs", "cancel", "shop:1", "--fleet-query", &query]).await;
}

#[tokio::test]
async fn tail_serves_the_fleet_and_the_status_shows_it() {
    let fleet = Fleet::new().await;
    fleet.run("apply plan.toml").await.code(0);
    let status = fleet.run("fleet status --json").await.code(1).json();
    assert_eq!(status["unreported"], json!(["acme", "bolt"]));
    for name in ["main", "bolt"] {
        fleet.run(&format!("record order of:{name} --in {name}")).await.code(0);
    }
    let tail = Running::spawn(fleet.command("tail -s mail"));
    for name in ["main", "bolt"] {
        let line = tail.wait_for(&format!("of:{name}")).await;
        assert_eq!(serde_json::from_str::<Value>(&line).unwrap()["database"], name);
    }
    fleet.acme.feed(&["record", "--ndjson", "-"], &tail.out().join("\n")).await.code(0);
    let reports = "select count(distinct r -> 'name') \
        from postrider.fleet_process, jsonb_array_elements(reports) r";
    fleet.main.wait_for_count("both databases are reported", reports, 2).await;
    wait_until("the fleet is served", PATIENCE, async || {
        let status = fleet.run("fleet status").await;
        (status.code == 0).then_some(()).ok_or(status.out)
    })
    .await;
}

#[tokio::test]
#[ignore = "full tier: starts a server"]
async fn the_development_server_leaves_a_configured_fleet_alone() {
    let fleet = Fleet::new().await;
    let data = std::env::temp_dir().join(fleet.main.db.name());
    let mut up = Running::spawn(fleet.command(&format!("up --data-dir {}/up", data.display())));
    up.wait_for("ready: ").await;
    let beside = |line| {
        let mut command = fleet.command(line);
        command.env_remove("DATABASE_URL");
        end(command)
    };
    beside("apply plan.toml").await.code(0).complains("the development server only");
    beside("jobs list --in acme").await.code(2);
    beside("fleet status").await.code(2).complains("no fleet");
    up.signal(Signal::SIGTERM);
    assert_eq!(up.exit_code().await, 0);
    std::fs::remove_dir_all(data).unwrap();
    assert_eq!(fleet.acme.count(JOINED).await, 0);
}

#[tokio::test]
async fn commands_that_promise_that_nothing_is_left_omit_no_database() {
    let fleet = Fleet::new().await;
    let reported = r#"insert into postrider.fleet_process
        values (gen_random_uuid(), '', '', now(), 0, null, '[{"name": "bolt"}]', '{}')"#;
    fleet.main.client.batch_execute(reported).await.unwrap();
    fleet.run("erase --subject a --check").await.code(0);
    fleet.run("queues drain").await.code(2).complains("--in NAME");
    fleet.main.run(&["erase", "--subject", "a", "--check"]).await.code(2).complains("fleet: bolt");
    fleet.write("fleet.txt", "");
    fleet.run("endpoints rewrap").await.code(2).complains("fleet: bolt");
}

#[tokio::test]
async fn a_database_joins_only_with_the_sources_of_the_plan() {
    let fleet = Fleet::new().await;
    fleet.write("plan.toml", &format!("[sources.stripe]\npreset = 'stripe'\n{SECRET}"));
    fleet.run("apply plan.toml --in main").await.code(0);
    for (line, joined) in [("migrate", 0), ("apply plan.toml", 1)] {
        fleet.run(line).await.code(0);
        assert_eq!(fleet.acme.count(JOINED).await, joined);
    }
}

#[tokio::test]
async fn apply_warns_of_a_watch_that_new_databases_will_lack_until_main_has_the_table() {
    let fleet = Fleet::new().await;
    for one in [&fleet.acme, &fleet.bolt] {
        one.client.batch_execute(ORDERS).await.unwrap();
    }
    fleet.write("plan.toml", &[MAIL, WATCH].concat());
    let warning = "warning: not watched in the main database";
    fleet.run("apply plan.toml").await.code(0).says(warning).says("create the table in `main`");

    fleet.main.client.batch_execute(ORDERS).await.unwrap();
    assert!(!fleet.run("apply plan.toml").await.code(0).out.contains(warning));
}

#[tokio::test]
async fn joining_names_the_processes_that_do_not_know_the_name_of_their_database() {
    let fleet = Fleet::new().await;
    let serve = fleet.acme.start(&["serve"]);
    serve.wait_for("ready: ").await;

    let joined =
        fleet.run("migrate").await.code(0).complains("`acme` has joined the fleet; restart");
    assert!(!joined.err.contains("`bolt`"), "{}", joined.err);
    assert!(!fleet.run("migrate").await.code(0).err.contains("restart"));
}

#[tokio::test]
async fn a_script_of_tail_gets_the_url_of_the_database_of_its_event_or_job() {
    let fleet = Fleet::new().await;
    fleet.run("apply plan.toml").await.code(0);
    fleet.run("record order s --in bolt").await.code(0);
    fleet.run("jobs enqueue report --in main").await.code(0);

    for (line, variable, program) in [
        ("tail -s mail", "POSTRIDER_EVENT_DATABASE_URL", &fleet.bolt),
        ("tail --kind report", "POSTRIDER_JOB_DATABASE_URL", &fleet.main),
    ] {
        let mut command = fleet.command(line);
        command.args(["--exec", &format!("echo url: ${variable}")]);
        let printed = Running::spawn(command).wait_for("url:").await;
        assert_eq!(printed, format!("url: {}", program.db.url()));
    }
}
