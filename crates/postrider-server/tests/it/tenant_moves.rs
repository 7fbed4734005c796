//! `postrider tenants move` between ordinary databases. `citus` tests it between nodes.

mod carrying;
mod ending;
mod guards;
pub(crate) mod load;
mod releasing;
mod twins;
mod workflows;

use std::path::PathBuf;
use std::time::Duration;

use axum::http::HeaderMap;
use nix::sys::signal::Signal;
use postrider::{Database, Engine, Fleet, HandlerError, Job, Kind, Wait};
use tokio::process::Command;

use self::load::{ENTRIES, Load};
use crate::program::{Ended, PATIENCE, Program, Running, end};

const MASTER_KEY: &str = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
const MOVE: &str = "tenants move acme --to new";
const RECORD: &str = "select postrider.record('a.b', 's', tenant => 'acme')";
const JOBS: &str = "select count(*) from postrider.job";

/// A fleet of the databases `main` and `new`.
struct Pair {
    main: Program,
    new: Program,
    file: PathBuf,
}

impl Pair {
    async fn new() -> Self {
        let main = Program::migrated().await.with_owner();
        let new = Program::migrated().await;
        let file = std::env::temp_dir().join(format!("fleet-{}", uuid::Uuid::new_v4()));
        std::fs::write(&file, format!("new {}", new.db.url())).unwrap();
        let pair = Self { main, new, file };
        pair.ok("types declare a.b --external --in main").await;
        pair.ok("jobs declare later --in main").await;
        pair.ok("migrate").await;
        pair
    }

    fn command(&self, line: &str) -> Command {
        let mut command = self.main.command(&Vec::from_iter(line.split(' ')));
        command.env("POSTRIDER_FLEET", &self.file).env("POSTRIDER_MASTER_KEY", MASTER_KEY);
        command.env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1");
        command
    }

    async fn ok(&self, line: &str) -> Ended {
        end(self.command(line)).await.code(0)
    }

    async fn move_with(&self, flags: &str) -> Ended {
        end(self.command(&format!("{MOVE} {flags}"))).await
    }
}

impl Drop for Pair {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.file);
    }
}

async fn sql(program: &Program, statements: &str) {
    program.client.batch_execute(statements).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn keys_stay_in_order_through_a_cancelled_move_a_move_with_a_backlog_and_a_move_back() {
    let pair = Pair::new().await;
    let urls = [pair.main.db.url(), pair.new.db.url()];
    tokio::join!(sql(&pair.main, ENTRIES), sql(&pair.new, ENTRIES));
    let writers: [(&str, &[&str]); 2] = [(&urls[0], &["acme"]), (&urls[0], &["other"])];
    let load = Load::start(&urls[0], Fleet::file(&pair.file), &writers).await;
    for is_cancelled in [true, false] {
        sql(&pair.main, "update postrider.subscription set paused_at = now()").await;
        load.continues().await;
        pair.move_with("--allow-differences").await.code(0).says("is held");
        sql(&pair.main, "update postrider.subscription set paused_at = null").await;
        load.continues().await;
        let last = pair.main.count("select last_value from postrider.job_id_seq").await;
        let others = format!("{JOBS} where tenant = 'other' and id <= {last}");
        pair.main.wait_for_count("other tenants continue", &others, 0).await;
        if is_cancelled {
            pair.move_with("--cancel").await.code(0).says("stays in main");
        }
    }
    for (name, url) in [("new", &urls[1]), ("main", &urls[0])] {
        pair.ok(&format!("tenants move acme --to {name}")).await;
        load.switch(url).await;
        load.continues().await;
        pair.ok(&format!("tenants move acme --to {name} --switched")).await.says("moved from");
        load.continues().await;
    }
    load.check(&urls).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_move_is_reported_and_continues_without_doubling_anything() {
    let pair = Pair::new().await;
    let jobs = "select postrider.enqueue('later', 'null', '2100-01-01Z', tenant => 'acme')
        from generate_series(1, 501)";
    sql(&pair.main, &format!("{RECORD}; {jobs}")).await;
    pair.ok(MOVE).await;
    end(pair.command("events requeue main:1")).await.code(1);
    end(pair.command("events skip main:1")).await.code(1);
    sql(&pair.main, "select postrider.limit_backlog('type', 'a.b', 1)").await;
    assert_eq!(pair.main.count("select backlog from postrider.backlog_limit").await, 0);
    sql(&pair.main, "select postrider.limit_backlog('type', 'a.b', null)").await;
    // A lock stops the last step in each database.
    for (name, program) in [("main", &pair.main), ("new", &pair.new)] {
        let reader = program.db.client().await;
        reader.batch_execute("begin; lock postrider.record_key in share mode").await.unwrap();
        let mut moving = Running::spawn(pair.command(&format!("{MOVE} --switched")));
        let blocked = "from pg_stat_activity
            where datname = current_database() and wait_event = 'relation'";
        program.wait_for_count("the step waits", &format!("select count(*) {blocked}"), 1).await;
        if name == "main" {
            moving.wait_for("copied 502 rows").await;
        }
        moving.signal(Signal::SIGKILL);
        moving.exit_code().await;
        // Its statement would go on, and keep the jobs locked.
        sql(program, &format!("select pg_terminate_backend(pid) {blocked}")).await;
        if name == "main" {
            let refused = program.client.batch_execute(RECORD).await.unwrap_err();
            assert!(format!("{refused:?}").contains("has moved to the database new"));
        }
        assert_eq!(pair.main.count(JOBS).await, 0, "the source has ended its jobs");
        reader.batch_execute("commit").await.unwrap();
        program.run(&["doctor"]).await.says("unfinished move of \"acme\" from main to new");
        pair.move_with("--cancel").await.code(1).complains("already switched");
    }
    let backup = pair.new.db.client().await;
    backup.batch_execute(&format!("begin; {JOBS}")).await.unwrap();
    pair.move_with("--run false").await.code(0).says("moved from main to new");
    pair.move_with("--run false").await.code(0).says("already in new");
    let same = format!("{JOBS} where due_at = '2100-01-01Z' and arguments = 'null'");
    assert_eq!(pair.new.count(&same).await, 501);
    for (program, owed) in [(&pair.main, 0), (&pair.new, 1)] {
        assert_eq!(program.count("select count(*) from postrider.owed").await, owed);
        let triggers =
            "select count(*) from pg_trigger where tgname ~ '^tenant_' and tgenabled <> 'D'";
        assert_eq!(program.count(triggers).await, 0);
    }
    end(pair.command("jobs retry main:1")).await.code(1);
    pair.ok("tenants move acme --to main").await;
    sql(&pair.new, RECORD).await;
    assert_eq!(pair.new.count("select count(*) from postrider.owed").await, 0, "held again");
    sql(&pair.new, "select postrider.tenant_cancel(to_jsonb(postrider.tenant_moving()))").await;
    assert_eq!(pair.new.count("select count(*) from postrider.owed").await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_endpoint_moves_with_its_secrets_and_its_failed_delivery() {
    let pair = Pair::new().await;
    let (sender, mut requests) = tokio::sync::mpsc::channel(100);
    let receive = async move |headers: HeaderMap| {
        sender.send(headers).await.unwrap();
        axum::http::StatusCode::INTERNAL_SERVER_ERROR
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let create = format!("endpoints create http://{}/", listener.local_addr().unwrap());
    let routes = axum::Router::new().fallback(receive);
    tokio::spawn(async move { axum::serve(listener, routes).await });
    pair.ok(&format!("{create} --type a.b --tenant other --in main")).await;
    pair.ok(&format!("{create} --type a.* --tenant acme --header x-word:open --in main")).await;
    sql(&pair.main, RECORD).await;
    let _served = Running::spawn(pair.command("serve"));
    let first = tokio::time::timeout(PATIENCE, requests.recv()).await.unwrap().unwrap();

    let mut without_key = pair.command(MOVE);
    without_key.env_remove("POSTRIDER_MASTER_KEY");
    end(without_key).await.code(2).complains("master key");
    pair.ok(MOVE).await;
    while requests.try_recv().is_ok() {}
    pair.move_with("--switched").await.code(0);
    let due =
        "update postrider.job set due_at = now(); update postrider.lane_call set due_at = now()";
    sql(&pair.new, due).await;
    let next = tokio::time::timeout(PATIENCE, requests.recv()).await.unwrap().unwrap();
    assert_eq!(next["webhook-id"], first["webhook-id"]);
    assert_eq!(next["x-word"], "open");
    sql(&pair.new, RECORD).await;
    pair.new.wait_for_count("new events reach it", &format!("{JOBS} where key = '1'"), 2).await;
    assert_eq!(pair.main.count("select count(*) from postrider.endpoint").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_waiting_job_moves_with_its_steps_and_its_group() {
    let pair = Pair::new().await;
    let engine = Engine::builder(Database::new(&pair.main.db.url()).unwrap())
        .fleet(Fleet::file(&pair.file))
        .handle(Kind::named("later").unwrap(), async |job: Job<bool>| {
            if job.arguments {
                job.steps().wait("it", Wait::new("a.b", "s", Duration::from_secs(3600))).await?;
            }
            Ok::<_, HandlerError>(())
        });
    let engine = engine.start().await.unwrap();
    let group = "select postrider.enqueue_many(jsonb_agg(jsonb_build_object(
            'kind', 'later', 'tenant', 'acme', 'group', 'g', 'arguments', n = 1)))
        from generate_series(1, 2) n; select postrider.close_group('g', 'a.b', 'acme')";
    sql(&pair.main, group).await;
    let waits = "select count(*) from postrider.job_step where name = 'it'";
    pair.main.wait_for_count("one waits", waits, 1).await;
    pair.main.wait_for_count("the other has ended", JOBS, 1).await;
    pair.ok(MOVE).await;
    sql(&pair.main, RECORD).await;
    pair.move_with("--switched").await.code(0);
    let finished = "select count(*) from postrider.event where data ->> 'completed' = '2'";
    pair.new.wait_for_count("the group finishes", finished, 1).await;
    assert_eq!(pair.main.count("select count(*) from postrider.job_group").await, 0);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_and_deliveries_keep_their_headers_and_idempotency_keys() {
    let pair = Pair::new().await;
    for name in ["main", "new"] {
        pair.ok(&format!("subscriptions create s --type a.b --in {name}")).await;
    }
    // The second job is as an older program made it. The target gives all of them other ids.
    let jobs = r#"select postrider.enqueue('later', tenant => 'acme', headers => '{"a": "b"}');
        select postrider.enqueue('later', tenant => 'acme');
        update postrider.job set idempotency_key = null where id = 2"#;
    sql(&pair.main, &format!("{jobs}; {RECORD}")).await;
    sql(&pair.new, "select setval('postrider.job_id_seq', 10)").await;
    Engine::builder(Database::new(&pair.main.db.url()).unwrap()).run_due().await.unwrap();

    let contexts = async |jobs: [&str; 3]| {
        let mut contexts = Vec::new();
        for job in jobs {
            let shown = pair.ok(&format!("jobs show {job} --json")).await.json();
            let key = shown["idempotency_key"].as_str().unwrap().to_owned();
            contexts.push((key, shown["headers"].to_string()));
        }
        contexts
    };
    let before = contexts(["main:1", "main:2", "main:3"]).await;
    pair.move_with("--run true").await.code(0);
    assert_eq!(contexts(["new:11", "new:12", "new:13"]).await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_that_cannot_work_says_why() {
    let pair = Pair::new().await;
    pair.move_with("--run true").await.code(1).complains("--from");
    pair.move_with("--from old").await.code(1).complains("not a database of the fleet");
    sql(&pair.main, RECORD).await;
    pair.move_with("--switched").await.code(2).complains("has not begun");
    pair.ok("jobs declare local --in-order park --in main").await;
    pair.move_with("--run true").await.code(1).complains("job kinds: local");
    pair.ok("jobs declare local --in-order park --in new").await;
    pair.move_with("--run false").await.code(1).complains("still held");
    let second = pair.command("tenants move other --to new --from main");
    end(second).await.code(1).complains("one move at a time");
    sql(&pair.new, RECORD).await;
    pair.move_with("--cancel").await.code(1).complains("already switched");
}

#[tokio::test(flavor = "multi_thread")]
async fn held_work_is_shown_as_waiting_for_the_move_and_not_as_failing() {
    let pair = Pair::new().await;
    sql(&pair.main, &format!("{RECORD}; select postrider.enqueue('later', tenant => 'acme')"))
        .await;
    pair.ok(MOVE).await;

    pair.main.run(&["doctor"]).await.says("unfinished move").says("no fan-out is failing");
    for line in ["jobs list", "jobs show 1"] {
        let shown = pair.ok(line).await.says("held until its tenant has moved to new");
        assert!(!shown.out.contains("due "), "{}", shown.out);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_doctor_reports_writes_in_the_database_that_a_tenant_has_left() {
    let pair = Pair::new().await;
    let is_reported =
        async |program: &Program| program.run(&["doctor"]).await.out.contains("have moved away");
    sql(&pair.main, RECORD).await;
    pair.move_with("--run true").await.code(0);
    sql(&pair.new, RECORD).await;
    sql(&pair.main, &RECORD.replace("acme", "other")).await;
    assert!(!is_reported(&pair.main).await && !is_reported(&pair.new).await);

    // The writer has been switched, and a day passes.
    let a_day_later = "update postrider.tenant_move
          set started_at = started_at - interval '25h', finished_at = finished_at - interval '25h';
        delete from postrider.owed; delete from postrider.event;
        update postrider.job set created_at = created_at - interval '25h'";
    for write in [RECORD, "select postrider.enqueue('later', tenant => 'acme')"] {
        sql(&pair.main, write).await;
        pair.main.run(&["doctor"]).await.says("have moved away").says("\"acme\" to new");
        sql(&pair.main, a_day_later).await;
        assert!(!is_reported(&pair.main).await);
    }

    pair.ok("tenants move acme --from new --to main --run true").await;
    sql(&pair.main, RECORD).await;
    assert!(!is_reported(&pair.main).await, "the tenant is back");
}
