//! Jobs whose arguments are a random program, which must do what it would do without faults.
//!
//! A worker reports the start of each step with its input, and on every run each value that it is
//! given. No fault excuses a wrong input or value. A step may only start again after a fault.

use std::rc::Rc;

use postrider_checker::now;
use serde_json::Value;
use tokio_postgres::Client;

use super::writes::write_once;
use crate::names::PROGRAMS;
use crate::postgres::rows;
use crate::program::Program;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause, values};

pub(super) async fn set_up(world: &World) -> Result {
    world.operate("types declare program.awaited").await?;
    world.operate("types declare program.decoy").await?;
    world.postgres.run(include_str!("../sql/programs_setup.sql")).await.map(drop)
}

/// Starts one to five programs a second.
pub(super) async fn keep_starting(world: Rc<World>) {
    let mut random = Random::new(world.plan.seed, PROGRAMS);
    let mut client = None;
    let gap_ms = 20_000 / world.plan.rate.clamp(20, 100);

    for number in (1..).take_while(|_| world.has_load.get()) {
        let Program { arguments, values, waits, .. } = Program::new(world.plan.seed, number);
        let event = |name: &String| (format!("program:{number}:{name}"), values[name].as_str());
        let events = Value::from_iter(waits.iter().map(event));

        let sql = format!("select torture.start_program($j${arguments}$j$, $j${events}$j$)");
        write_once(&world, &mut client, &sql).await;
        pause(random.between(0, 2 * gap_ms)).await;
    }
}

/// Records the remaining events, so that every program can end.
pub(super) async fn finish(world: &World) -> Result {
    world.postgres.run("select torture.record_awaited(1)").await.map(drop)
}

/// Checks the condition about a subject for a worker, and returns the outcome of its call.
pub(super) async fn check(world: &World, subject: &str) -> &'static str {
    let sql = format!("select 1 from torture.awaited where subject = $s${subject}$s$");
    world.journal.count("checked", "condition", 1);
    match world.postgres.run(&sql).await {
        Ok(rows) if rows.is_empty() => "done",
        Ok(_) => "snooze",
        Err(_) => "retry",
    }
}

/// Judges a worker's line about a program: a value that it got, or the start of a step.
pub(super) fn judge_line(world: &World, by: &str, number: u64, line: &Value) {
    let program = Program::new(world.plan.seed, number);
    if let Some(name) = line["got"].as_str() {
        let value = line["value"].as_str().unwrap_or_default();
        return judge_value(world, &program, &format!("program {number} in {by}"), name, value);
    }

    let Some(name) = line["step"].as_str() else { return };
    let input = &line["input"];
    let step = format!("step `{name}` of program {number}");
    let earlier = world.starts.0.borrow_mut().insert((number, name.into()), now());
    world.journal.count("checked", "program", 1);

    let summary = match (program.inputs.get(name), earlier) {
        (None, _) => format!("{step} started in {by}, but the program does not lead there"),
        (Some(due), _) if input != due => format!("{step} got {input} in {by}, instead of {due}"),
        (_, Some(at)) if !world.was_disturbed_since(at) => {
            format!("{step} started again in {by}, although nothing had cut it")
        }
        _ => return,
    };
    world.journal.find("program", summary, earlier.unwrap_or(now()), now(), Vec::new());
}

fn judge_value(world: &World, program: &Program, location: &str, name: &str, value: &str) {
    let sent = program.values.get(name).map_or("nothing", String::as_str);
    world.journal.count("checked", "value", 1);
    if !values::are_equal(sent, value) {
        let summary = format!("`{name}` of {location} is {value} instead of {sent}");
        world.journal.find("value", summary, now(), now(), Vec::new());
    }
}

/// Checks that each program has run all its steps and stored its values, once the run is at rest.
pub(crate) async fn judge(world: &World, client: &Client) -> Result {
    let journal = &world.journal;
    for row in rows(client, include_str!("../sql/programs_ends.sql")).await? {
        let number = row[0].parse()?;
        let state = &row[1];
        let error = &row[4];
        let program = Program::new(world.plan.seed, number);
        let location = format!("program {number}");
        let find = |summary| journal.find("program", summary, journal.began, now(), Vec::new());
        if state != "completed" {
            find(format!("{location} is {state}: {error}"));
            continue;
        }

        journal.count("effects", PROGRAMS, 1);
        judge_value(world, &program, &location, "output", &row[2]);
        judge_value(world, &program, &location, "progress", &row[3]);
        for name in program.inputs.keys() {
            if !world.starts.0.borrow().contains_key(&(number, name.clone())) {
                find(format!("{location} completed without its step `{name}`"));
            }
        }
    }

    Ok(())
}
