//! Runs every interleaving of small schedules of the real statements.
//!
//! Each world is a file in `worlds/`, whose format `worlds/spec.rs` describes.
//! `POSTRIDER_IT_WORLDS=large` adds the actors that the suite leaves out, and
//! `POSTRIDER_IT_SCHEDULE=TEXT` runs only the schedules whose name contains the text.
//! `cargo xtask mutants` sets `POSTRIDER_IT_WORLDS=mutant`, which leaves out the broken variants:
//! a patch that no longer applies must not count as catching the mutant.

mod connection;
mod explore;
mod interleaving;
mod spec;
mod text;

use explore::World;

/// Checks that a world's invariants hold, and that they catch each of its broken variants.
async fn check(name: &str) {
    let (is_large, is_mutant) = match std::env::var("POSTRIDER_IT_WORLDS").as_deref() {
        Ok("large") => (true, false),
        Ok("mutant") => (false, true),
        Ok("") | Err(_) => (false, false),
        Ok(other) => panic!("POSTRIDER_IT_WORLDS is `{other}`; set it to `large` or unset it"),
    };
    let only = std::env::var("POSTRIDER_IT_SCHEDULE").unwrap_or_default();
    let read = |name| std::fs::read_to_string(format!("tests/it/worlds/{name}.world")).unwrap();
    let schedules = spec::parse(&(read("common") + &read(name)), is_large);
    assert!(schedules.iter().any(|one| !one.broken.is_empty()), "{name} has no broken variant");
    let mut world = World::new(&schedules[0]).await;
    let mut problems = Vec::new();
    for schedule in schedules.iter().filter(|schedule| schedule.name.contains(&only)) {
        let title = format!("{name}: {}", schedule.name);
        match world.explore(schedule, None).await {
            Ok(summary) => println!("{title}: {summary}"),
            Err(finding) => problems.push(format!("{title}\n{finding}")),
        }
        for broken in schedule.broken.iter().filter(|_| !is_mutant) {
            let title = format!("{title}: the broken `{}`", broken.target);
            match world.explore(schedule, Some(broken)).await {
                Err(finding) if finding.problem.contains(&broken.caught_by) => {
                    println!("{title} was caught\n{finding}");
                }
                Err(finding) => problems.push(format!("{title} failed differently\n{finding}")),
                Ok(_) => problems.push(format!("{title} was not caught")),
            }
        }
    }
    world.close().await;
    assert!(problems.is_empty(), "\n{}", problems.join("\n\n"));
}

#[tokio::test]
async fn a_job_is_claimed_once() {
    check("claim").await;
}

#[tokio::test]
async fn an_event_is_fanned_out_once() {
    check("fanout").await;
}

#[tokio::test]
async fn only_the_holder_of_a_lease_settles() {
    check("settle").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_jobs_of_a_lost_session_run_again() {
    check("rescue").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_jobs_of_a_key_start_in_sequence() {
    check("order").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_unique_job_is_enqueued_once() {
    check("unique").await;
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn a_change_beside_the_start_of_a_timers_job_loses_no_run() {
    check("timer").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn retention_keeps_needed_events() {
    check("retention").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_split_loses_and_doubles_no_job_of_a_batch() {
    check("batch").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_wait_loses_no_event() {
    check("wait").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_wait_for_a_condition_misses_no_change() {
    check("condition").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_parent_is_woken_with_the_results_of_its_children() {
    check("children").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_group_finishes_once_and_after_all_its_jobs() {
    check("group").await;
}

#[tokio::test]
async fn a_migration_is_applied_once() {
    check("migration").await;
}

const OF_THE_DRIVER: &str = "
schedule independent steps
actor a
  select 1
  select 2 | select 3
actor b
  select 1
  select 2

schedule one lock
script locker
  begin; select pg_advisory_xact_lock(1)
  commit
actor a runs locker
actor b runs locker

schedule two locks
actor a
  begin; select pg_advisory_xact_lock(1)
  select pg_advisory_xact_lock(2); commit
actor b
  begin; select pg_advisory_xact_lock(2)
  select pg_advisory_xact_lock(1); commit
";

#[tokio::test]
async fn the_driver_runs_each_interleaving_once_and_reports_waits_and_deadlocks() {
    let schedules = spec::parse(OF_THE_DRIVER, false);
    let mut world = World::new(&schedules[0]).await;
    for (schedule, expected) in schedules.iter().zip([(12, 0, 0), (4, 2, 0)]) {
        let summary = world.explore(schedule, None).await.unwrap();
        assert_eq!((summary.interleavings, summary.with_waits, summary.unrepeatable), expected);
    }
    let finding = world.explore(&schedules[2], None).await.unwrap_err().to_string();
    assert!(finding.contains("waits for") && finding.contains("deadlock detected"), "{finding}");
    world.close().await;
}
