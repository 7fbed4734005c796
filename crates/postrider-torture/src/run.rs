//! One run of a plan: setup, load with faults, rest, and the verdict.

use std::path::Path;
use std::rc::Rc;

use postrider_checker::now;
use tokio::task::LocalSet;

use crate::journal::SECOND;
use crate::kinds::Load;
use crate::load::{self, brokers, operators};
use crate::machine::Machine;
use crate::monitor::Monitor;
use crate::plan::Plan;
use crate::postgres::{MAIN, value};
use crate::report::Report;
use crate::supervisor;
use crate::world::World;
use crate::{Result, describe, fault, pause, verdict};

/// How long to wait for the remaining work to shrink. A failing endpoint is not retried for 300 s.
const REST_SECONDS: i64 = 330;
/// The same if only suspended and held jobs remain. It outlasts the slowest takeover in a fleet.
const SUSPENDED_SECONDS: i64 = 90;

/// Counts the jobs that wait for an event, or for the end of a move.
const SUSPENDED: &str = "select count(*) from postrider.job where due_at > now() + '12 hours'";

/// Runs a plan and keeps its files in `output`. Dropping the future stops all that it started.
pub(crate) async fn run(plan: &Plan, machine: &Machine, output: &Path) -> Result<Report> {
    std::fs::create_dir_all(output)?;
    std::fs::write(output.join("plan.json"), plan.to_json())?;

    let report = LocalSet::new().run_until(Box::pin(conduct(plan, machine, output))).await?;
    std::fs::write(output.join("report.txt"), format!("{plan}\n\n{report}"))?;
    Ok(report)
}

async fn conduct(plan: &Plan, machine: &Machine, output: &Path) -> Result<Report> {
    let world = World::create(plan, machine, output).await?;
    let journal = &world.journal;
    journal.say(&format!("PostgreSQL {}, {plan}", machine.postgres.version()));

    Box::pin(load::set_up(&world)).await?;
    Box::pin(world.witness.read(&world.postgres, &world.journal)).await?;

    let mut monitor = Monitor::default();
    let has_ended = tokio::select! {
        () = Box::pin(monitor.watch(&world)) => false,
        ended = Box::pin(exercise(&world)) => ended.map(|()| true)?,
    };

    // The log is briefly absent while the server restarts.
    let log = world.postgres.data.with_file_name("postgres.log");
    let _ = std::fs::copy(log, output.join("postgres.log"));

    let not_checked = if has_ended {
        Box::pin(verdict::judge(&world)).await?
    } else {
        vec!["the history, because the run stopped at its first finding".into()]
    };
    if let Some(failure) = journal.failure.take() {
        Err(failure)?;
    }

    Ok(Report {
        plan: plan.clone(),
        seconds: (now() - journal.began) / SECOND,
        counts: journal.counts.take(),
        peak_memory_mib: monitor.peaks(),
        not_checked,
        findings: journal.findings.take(),
    })
}

async fn exercise(world: &Rc<World>) -> Result {
    start_processes(world).await?;

    world.journal.say("the load begins");
    world.planned_end.set(now() + i64::from(world.plan.seconds) * SECOND);
    let mut clients = load::start(world);
    clients.push(crate::spawn(keep_reading_log(Rc::clone(world))));

    let mut faults = Vec::new();
    for fault in &world.plan.faults {
        faults.push(world.start(fault.to_string(), Box::pin(fault::run(Rc::clone(world), *fault))));
    }

    pause(world.plan.seconds * 1000).await;
    for fault in faults {
        fault.await?;
    }

    world.has_load.set(false);
    world.journal.say("load and faults are over; waiting for the remaining work");
    for client in clients {
        client.await?;
    }

    operators::finish(world).await?;
    wait_for_rest(world).await?;
    brokers::catch_up(world).await;
    Ok(())
}

async fn start_processes(world: &Rc<World>) -> Result {
    let targets = world.plan.processes();
    let began = now();

    for target in &targets {
        world.start(target.to_string(), Box::pin(supervisor::supervise(Rc::clone(world), *target)));
    }

    for database in world.databases() {
        // In a fleet, one server and one worker own each of the other databases.
        let (sql, expected) = match database {
            MAIN => ("select count(*) from postrider.session", targets.len()),
            _ => ("select count(*) from postrider.fleet_lease", 2),
        };

        let client = world.postgres.connect_to(database).await?;
        while value(&client, sql).await?.parse::<usize>()? < expected {
            if now() - began > 120 * SECOND {
                Err("the processes did not start within two minutes")?;
            }
            pause(100).await;
        }
    }

    Ok(())
}

/// Waits until no work is left, or it stops shrinking. The checker reports what remains.
async fn wait_for_rest(world: &World) -> Result {
    let mut clients = Vec::new();
    for database in world.databases() {
        clients.push(world.postgres.connect_to(database).await?);
    }

    // An owed event counts for more than its jobs, so that a fan-out shrinks the total.
    let mut sql = "select 100 * (select count(*) from postrider.owed)
        + 100 * (select count(*) from postrider.fanout_failure)"
        .to_owned();
    sql += if world.plan.has(Load::Batches) {
        " + (select count(*) + coalesce(sum(batch_size - 1), 0) from postrider.job)"
    } else {
        " + (select count(*) from postrider.job)"
    };
    if world.plan.has(Load::Replays) {
        sql += " + (select count(*) from postrider.replay where finished_at is null)";
    }

    let mut least = u64::MAX;
    let mut shrank_at = now();
    for round in 1_u32.. {
        let mut left = 0;
        let mut suspended = 0;
        for client in &clients {
            left += value(client, &sql).await?.parse::<u64>()?;
            suspended += value(client, SUSPENDED).await?.parse::<u64>()?;
        }

        if left < least {
            least = left;
            shrank_at = now();
        }
        let patience = if left == suspended { SUSPENDED_SECONDS } else { REST_SECONDS };
        if left == 0 || now() - shrank_at > patience * SECOND {
            break;
        }

        if round % 20 == 10 && world.plan.has_endpoints() {
            operators::retry_endpoints(world).await?;
        }
        pause(500).await;
    }

    Ok(())
}

/// Reads the log for as long as the load runs.
async fn keep_reading_log(world: Rc<World>) {
    while world.has_load.get() {
        match Box::pin(world.witness.read(&world.postgres, &world.journal)).await {
            Ok(true) => continue,
            Ok(false) => {}
            // Faults may make a read fail. Only the last one, after the faults, must succeed.
            Err(error) => world.journal.log("witness", &describe(&*error)),
        }
        pause(2000).await;
    }
}
