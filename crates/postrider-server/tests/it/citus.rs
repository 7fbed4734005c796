//! Postrider on Citus. Most tests need a PostgreSQL with that extension, and are otherwise skipped.

mod cluster;

use nix::sys::signal::Signal;
use postrider::{Fleet, Schema, migrate};
use postrider_testkit::wait_until;
use serde_json::json;

use self::cluster::Cluster;
use crate::program::{PATIENCE, Program, Running, end};
use crate::tenant_moves::load::{ENTRIES, Load};

const PAGE: &str = include_str!("../../../../docs/operating/citus.md");
const EVENTS: &str = "select count(*) from postrider.event";

/// Returns all the page's code blocks in one language.
fn blocks<const N: usize>(language: &str) -> [&'static str; N] {
    let fenced = PAGE.split("```").skip(1).step_by(2);
    let code = fenced.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n'));
    Vec::from_iter(code).try_into().unwrap()
}

async fn wait_for(cluster: &Cluster, node: usize, query: &str, expected: &str) {
    wait_until(query, PATIENCE, async || {
        let found = cluster.sql(node, query).await;
        (found == expected).then_some(()).ok_or(found)
    })
    .await;
}

#[tokio::test]
async fn the_installation_refuses_a_database_without_citus() {
    let program = Program::empty().await;
    program.run(&["citus", "install"]).await.code(2).complains("not a Citus coordinator");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs Citus"]
async fn the_page_on_citus_works_as_written() {
    let Some(mut cluster) = Cluster::start(2).await else { return };
    let [tables, write, find] = blocks("sql");
    let [plan] = blocks("toml");
    let [set_up, grow] = blocks("sh");
    let directory = cluster.0[0].data_dir();
    std::fs::write(directory.join("postrider.toml"), plan).unwrap();
    let [export, ref steps @ .., serve] = Vec::from_iter(set_up.lines())[..] else { panic!() };
    let command = |cluster: &Cluster, line: &str| {
        let mut command = cluster.command(line.strip_prefix("postrider ").unwrap());
        command.envs(export["export ".len()..].split_once('=')).current_dir(&directory);
        command
    };
    cluster.sql(0, tables).await;
    for step in steps {
        end(command(&cluster, step)).await.code(0);
    }
    cluster.run("doctor").await.says("nodes that no process serves");
    let _served = Running::spawn(command(&cluster, serve));
    cluster.sql(0, "grant insert on orders to shop").await;
    cluster.sql(0, &format!("set role shop; {write}")).await;
    let node = cluster.node_of("acme").await;
    let jobs = "select count(*) from postrider.job";
    wait_for(&cluster, node, jobs, "1").await;
    let together = format!("{EVENTS} where xmin::text = '{}'", {
        cluster.sql(0, "select xmin from orders where tenant = 'acme'").await
    });
    assert_eq!(cluster.sql(node, &together).await, "1");

    cluster.add_node().await;
    for step in grow.lines() {
        end(command(&cluster, step)).await.code(0);
    }
    assert_eq!(cluster.sql(0, find).await, "node-3");
    for node in 0..4 {
        cluster.sql(node, "update postrider.function_set set revision = 1").await;
    }
    end(command(&cluster, "postrider migrate")).await.code(0);
    cluster.sql(0, &format!("set role shop; {}", write.replace("42", "43"))).await;
    wait_for(&cluster, 3, jobs, "2").await;
    assert_eq!(cluster.sql(0, EVENTS).await, "0");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs Citus"]
async fn the_layout_that_loses_events_is_refused_until_calls_are_routed() {
    let Some(mut cluster) = Cluster::start(0).await else { return };
    // Older programs let Citus copy their functions.
    let script = migrate::print(&Schema::default());
    cluster.sql(0, &script.replace("where propagates", "where false")).await;
    cluster.add_node().await;
    cluster.add_node().await;
    assert!(!cluster.run("doctor").await.code(0).out.contains("citus install"));
    cluster.run("citus install").await.complains("create_distributed_table");
    let orders = "create table orders (id bigint primary key, type text, payload jsonb)";
    cluster.sql(0, &format!("{orders}; select create_distributed_table('orders', 'id')")).await;
    cluster.run("doctor").await.code(1).says("postrider citus install");
    cluster.run("serve").await.code(2).complains("postrider citus install");
    cluster.run("types declare a.b").await.code(0);
    cluster.run("jobs declare k").await.code(0);
    for capture in ["watch orders a.b {id}", "adopt outbox orders", "adopt outbox orders --apply"] {
        cluster.run(capture).await.complains("distributed by Citus").complains("call record");
    }
    cluster.run("citus install --table missing").await.complains("missing is not distributed");
    cluster.run("citus install").await.code(0);
    cluster.run("doctor").await.code(0);

    // As while a relay sleeps. A notification would keep the node from preparing its commit.
    let relay = cluster.client(1).await;
    relay.batch_execute("select pg_advisory_lock(bell) from postrider.wake_keys()").await.unwrap();
    let events = "select postrider.record_many(jsonb_agg(jsonb_build_object('type', 'a.b',
            'subject', 's', 'tenant', n::text, 'id', id))) = array_agg(id)
        from (select n, gen_random_uuid() as id from generate_series(1, 20) n) batch";
    assert_eq!(cluster.sql(0, events).await, "t");
    let jobs = "select count(*) from postrider.enqueue_many((
          select jsonb_agg(jsonb_build_object('kind', 'k', 'tenant', n::text, 'group', 'g'))
          from generate_series(1, 20) n)) j, postrider.job_status(j.job_id, j.batch_place::text)
        where postrider.cancel_job(j.job_id, j.batch_place::text) = 'cancelled'";
    assert_eq!(cluster.sql(0, jobs).await, "20");
    let group = "select postrider.close_group('g', 'a.b', '7');
        select state || cancelled from postrider.group_status('g', '7')";
    assert_eq!(cluster.sql(0, group).await, "closed1");
    assert_eq!(cluster.sql(0, "select postrider.cancel_group('g', '7')").await, "cancelled");
    cluster.refuses("select postrider.record('a.b', 's')", "tenant: is missing").await;
    cluster.refuses("select postrider.record('a.c', 's', tenant => '1')", "PR001").await;
    cluster.refuses("select postrider.record_many('{}')", "must be an array").await;
    let stop = format!("select stop_metadata_sync_to_node('127.0.0.1', {})", cluster.0[1].port());
    cluster.sql(0, &stop).await;
    cluster.refuses(events, "did not send the call").await;
    assert_eq!(cluster.sql(0, EVENTS).await, "0");
}

/// Starts two writers on one worker, and one whose transactions span both workers.
async fn load(cluster: &Cluster) -> Load {
    let table = format!("{ENTRIES}; select create_distributed_table('entries', 'tenant')");
    cluster.sql(0, &table).await;
    cluster.run("citus install").await.code(0);
    assert_ne!(cluster.node_of("1").await, cluster.node_of("3").await);
    let url = &cluster.0[0].url();
    Load::start(url, Fleet::citus(), &[(url, &["a"]), (url, &["b"]), (url, &["1", "3"])]).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs Citus"]
async fn the_guarantees_hold_through_crashes_of_the_coordinator_and_a_node() {
    let Some(mut cluster) = Cluster::start(2).await else { return };
    let load = load(&cluster).await;
    // The crash comes while the worker is committing or preparing.
    let gate = "set citus.enable_ddl_propagation = off;
        create function gate() returns trigger language plpgsql
          as 'begin perform pg_advisory_xact_lock_shared(7); return null; end';
        create constraint trigger gate after insert on postrider.owed initially deferred
          for each row execute function gate()";
    let worker = cluster.node_of("a").await;
    cluster.sql(worker, gate).await;
    for node in [0, worker] {
        load.continues().await;
        let gate = cluster.client(worker).await;
        gate.batch_execute("select pg_advisory_lock(7)").await.unwrap();
        let waiting = "select count(*) from pg_locks where objid = 7 and not granted";
        wait_for(&cluster, worker, waiting, "3").await;
        load.note("fault_began", &json!({"id": node, "name": "kill", "effect": "server_crash"}));
        cluster.0[node].kill_hard().await;
        drop(gate);
        cluster.0[node].restart().await.unwrap();
        load.continues().await;
        load.note("fault_ended", &json!({"id": node}));
    }
    load.check(&cluster.urls()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs Citus"]
async fn the_guarantees_hold_through_moves_of_a_shard_under_load() {
    let Some(cluster) = Cluster::start(2).await else { return };
    let load = load(&cluster).await;
    for flags in ["", " --block-writes"] {
        let from = cluster.node_of("a").await;
        cluster.sql(from, "update postrider.subscription set paused_at = now()").await;
        load.continues().await;
        let line = format!("tenants move a --to node-{} --fleet-query citus{flags}", 3 - from);

        // The backlog is paused only in the source, and is meant to run in the target.
        cluster.run(&line).await.code(1).complains("paused, but would run in");
        let line = format!("{line} --allow-differences");
        let killed = Running::spawn(cluster.command(&line));
        killed.wait_for("moving shard").await;
        killed.signal(Signal::SIGKILL);
        load.continues().await;
        cluster.run(&line).await.code(0);
        assert_eq!(cluster.node_of("a").await, 3 - from);
        load.continues().await;
        cluster.sql(from, "update postrider.subscription set paused_at = null").await;
    }
    load.check(&cluster.urls()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs Citus"]
async fn a_shard_that_citus_has_moved_without_its_work_is_reported_until_the_work_follows() {
    let Some(cluster) = Cluster::start(2).await else { return };
    let table = format!("{ENTRIES}; select create_distributed_table('entries', 'tenant')");
    cluster.sql(0, &table).await;
    cluster.run("citus install").await.code(0);
    for name in ["main", "node-1", "node-2"] {
        cluster.run(&format!("jobs declare k --in {name} --fleet-query citus")).await.code(0);
    }
    cluster.sql(0, "select postrider.enqueue('k', tenant => 'acme')").await;
    let doctor = async || cluster.run("doctor --fleet-query citus").await;
    let stray = "their shard is on another node";
    assert!(!doctor().await.out.contains(stray));

    let home = cluster.node_of("acme").await;
    let other = 3 - home;
    let shard = cluster.sql(0, "select postrider.citus_shard('acme')").await;
    let move_shard = async |from: usize, to: usize| {
        let [from, to] = [from, to].map(|node| format!("'127.0.0.1', {}", cluster.0[node].port()));
        let call = format!("citus_move_shard_placement({shard}, {from}, {to}, 'block_writes')");
        cluster.sql(0, &format!("select {call}")).await;
        cluster.sql(0, "call citus_cleanup_orphaned_resources()").await;
    };
    move_shard(home, other).await;
    cluster.sql(0, "select postrider.enqueue('k', tenant => 'acme')").await;
    doctor().await.says(stray).says("\"acme\"").says("citus_move_shard_placement");

    move_shard(other, home).await;
    let line = format!("tenants move acme --to node-{other} --block-writes --fleet-query citus");
    cluster.run(&line).await.code(0);
    assert!(!doctor().await.out.contains(stray));
    assert_eq!(cluster.sql(other, "select count(*) from postrider.job").await, "2");
}
