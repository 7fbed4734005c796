//! The guides that move jobs from another queue, with that queue's real package where possible.

use std::os::unix::fs::symlink;
use std::path::Path;

use nix::sys::signal::Signal;

use super::{Shell, blocks, page};
use crate::http::Served;
use crate::program::{Program, Running};

const COMPLETED: &str = "select count(*) from postrider.job_completed";
const DUE_TOMORROW: &str = "select count(*) from postrider.job
    where arguments ->> 'order_id' = '2' and due_at - now() between '23 hours' and '24 hours'";

const INSTALL_NODE_CLIENT: &str = "node clients/node/node_modules/typescript/bin/tsc --noCheck \
        --project clients/node/tsconfig.build.json --outDir node_modules/postrider-client/dist
    cp clients/node/package.json node_modules/postrider-client";

/// Returns a shell that has our client packages, and in the long tier those of the other systems.
pub(super) fn shell(served: &Served) -> Shell {
    let root = Path::new("../..").canonicalize().unwrap();
    let tools = root.join("target/ci-tools");
    assert!(tools.is_dir(), "run `cargo xtask setup`");
    let shell = Shell::on(&served.program.db.url());
    let modules = shell.directory.join("node_modules");
    std::fs::create_dir(&modules).unwrap();
    for name in ["pg", "pg-boss", "graphile-worker"] {
        symlink(tools.join("node_modules").join(name), modules.join(name)).unwrap();
    }
    symlink(root.join("clients"), shell.directory.join("clients")).unwrap();
    let (_, path) = shell.variables.iter().find(|(name, _)| name == "PATH").unwrap();
    let path = format!("{0}/bin:{0}/node_modules/.bin:{path}", tools.display());
    let shell = shell.with("PATH", &path).with("PYTHONPATH", ".:clients/python/src");
    shell.with("PYTHONUNBUFFERED", "1").with("POSTRIDER_URL", &served.url)
}

/// Follows a guide whose programs are `files`: the old producer, the new worker and the new
/// producer, after any others. `install` prepares what the guide takes for granted.
async fn follow(text: &str, files: &[(&str, String)], install: &str, old_worker: &str) {
    let served = Served::start().await;
    let shell = shell(&served);
    for (name, code) in files {
        let path = shell.directory.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, code).unwrap();
    }
    let [old_producer, worker, producer] = [3, 2, 1].map(|from_end| {
        let name = files[files.len() - from_end].0;
        format!("exec {} {name}", if name.ends_with(".py") { "python3" } else { "node" })
    });
    let [move_jobs, remaining] = blocks(text, "sql");
    let program = &served.program;
    shell.ok(&format!("{install}\n{old_producer}")).await;

    let mut old_worker = Running::spawn(shell.command(&format!("exec {old_worker}")));
    let worker = Running::spawn(shell.command(&worker));
    let declared = "select count(*) from postrider.subscription where name = 'mail.receipt'";
    program.wait_for_count("the worker's declaration", declared, 1).await;
    shell.ok(&producer).await;
    old_worker.wait_for("receipt for order 1").await;
    worker.wait_for("receipt for order 3").await;
    program.wait_for_count("the old worker's result", &remaining, 1).await;
    assert_eq!(program.count(&move_jobs).await, 1);

    // A producer that has not changed is still served once the old worker is gone.
    old_worker.signal(Signal::SIGKILL);
    old_worker.exit_code().await;
    shell.ok(&old_producer).await;
    assert_eq!(program.count(&move_jobs).await, 2);
    worker.wait_for("receipt for order 1").await;
    program.wait_for_count("the new worker's results", COMPLETED, 2).await;
    assert_eq!(program.count(DUE_TOMORROW).await, 2);
    assert_eq!(program.count(&remaining).await, 0);
}

#[tokio::test]
#[ignore = "long tier: needs the other queue"]
async fn jobs_move_over_from_pg_boss() {
    let text = page("docs/start/migrating/pg-boss.md");
    let old = include_str!("old_queues/pg_boss.mjs").to_owned();
    let [worker, new] = blocks(&text, "js");
    let files = [("old.mjs", old), ("worker.mjs", worker), ("new.mjs", new)];
    follow(&text, &files, INSTALL_NODE_CLIENT, "node old.mjs work").await;
}

#[tokio::test]
#[ignore = "long tier: needs the other queue"]
async fn jobs_move_over_from_graphile_worker() {
    let text = page("docs/start/migrating/graphile-worker.md");
    let task = include_str!("old_queues/graphile_task.mjs").to_owned();
    let old = include_str!("old_queues/graphile_producer.mjs").to_owned();
    let [worker] = blocks(&text, "js");
    let [_, new] = blocks(&page("docs/start/migrating/pg-boss.md"), "js");
    let files =
        [("tasks/receipt.mjs", task), ("old.mjs", old), ("worker.mjs", worker), ("new.mjs", new)];
    follow(&text, &files, INSTALL_NODE_CLIENT, "graphile-worker").await;
}

#[tokio::test]
#[ignore = "long tier: needs the other queue"]
async fn jobs_move_over_from_procrastinate() {
    let text = page("docs/start/migrating/procrastinate.md");
    let old = include_str!("old_queues/procrastinate_app.py").to_owned();
    let [worker, new] = blocks(&text, "python");
    let files = [("old.py", old), ("worker.py", worker), ("new.py", new)];
    follow(&text, &files, "procrastinate --app old.app schema --apply", "python3 old.py work")
        .await;
}

/// The columns of River and Oban that the guides use, with a running and a scheduled job.
const TABLES: &str = "set timezone = 'Asia/Tokyo';
    create table river_job as
    select id, 'receipt' as kind, state, null::timestamptz as finalized_at,
      jsonb_build_object('order_id', id) as args, now() + '1 day' as scheduled_at
    from (values (1, 'running'), (2, 'scheduled')) job(id, state);
    create table oban_jobs as select id, 'Shop.Receipt' as worker, args,
      replace(state, 'running', 'executing') as state,
      scheduled_at at time zone 'UTC' as scheduled_at from river_job";

#[tokio::test]
async fn the_commands_and_sql_for_river_oban_and_sidekiq_run() {
    let program = Program::migrated().await;
    program.client.batch_execute(TABLES).await.unwrap();
    let shell = Shell::on(&program.db.url());
    shell.ok("echo cat > send-receipt; chmod +x send-receipt").await;
    // Each call is made twice, and the one that passes on a Sidekiq job enqueues only once.
    for (name, completed) in [("river", 2), ("oban", 4), ("sidekiq", 7)] {
        let text = page(&format!("docs/start/migrating/{name}.md"));
        let [commands] = blocks(&text, "sh");
        let (declare, work) = commands.split_once('\n').unwrap();
        shell.ok(declare).await;
        let arguments = serde_json::json!({"order_id": 3, "jid": "a"});
        for call in text.split('"').filter(|part| part.starts_with("select ")) {
            program.client.execute(call, &[&arguments]).await.unwrap();
            program.client.execute(call, &[&arguments]).await.unwrap();
        }
        if name != "sidekiq" {
            let [move_jobs, remaining] = blocks(&text, "sql");
            assert_eq!((program.count(&move_jobs).await, program.count(&remaining).await), (1, 1));
        }
        let mut worker = Running::spawn(shell.command(&format!("exec {work}")));
        program.wait_for_count(name, COMPLETED, completed).await;
        worker.signal(Signal::SIGTERM);
        assert_eq!(worker.exit_code().await, 0);
    }
    assert_eq!(program.count(DUE_TOMORROW).await, 2);
}
