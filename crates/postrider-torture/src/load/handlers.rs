//! The driver's side of handlers and of `tail --exec`: records attempts and decides outcomes.
//!
//! Lines are timed as they arrive. That keeps their order across processes, because a job can move
//! to another process only through the proxies, which run on this thread.

use std::collections::BTreeMap;
use std::rc::Rc;

use postrider_checker::{Delivery, Fact, now};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::Mutex;

use super::{neighbours, observations, programs};
use crate::journal::SECOND;
use crate::kinds::{Load, Point, Target};
use crate::names::{GUILTY, HEALTHY, PROGRAMS, TWIN_WAITER};
use crate::random::Random;
use crate::recipients::Recipient;
use crate::world::World;
use crate::{Result, pause, spawn};

/// The length of the attempts that outlast both a lease and the drain of a stopping process.
const LONG_SECONDS: u32 = 22;

/// The command of `tail --exec`, which prints the same lines as `torture-worker`.
const COMMAND: &str = r#"printf '{"call":%s,"subscription":"command","event":"%s","attempt":%s}\n' \
    $$ "$POSTRIDER_EVENT_ID" "$POSTRIDER_EVENT_ATTEMPT"
sleep 2
kill -0 $PPID 2>/dev/null || { sleep 10; echo '{"orphan":true}'; exit; }
printf '{"call":%s,"end":"done"}\n' $$"#;

/// The refused deliveries in the open calls of one process's pipelined batch handlers.
///
/// The engine sends nothing after a refusal in its key, whatever the handler says. A worker
/// only repeats the driver's decisions, so the driver must refuse those deliveries too.
#[derive(Default)]
struct Refusals {
    /// The recipient and key of each, by its call number.
    keys: BTreeMap<u64, String>,
}

impl Refusals {
    /// Returns the outcome of the attempt that `line` starts, which is `decided` unless it follows
    /// a refusal.
    fn hold_back(
        &mut self,
        world: &World,
        call: u64,
        line: &Value,
        decided: &'static str,
    ) -> &'static str {
        let name = line["subscription"].as_str().unwrap_or_default();
        let is_pipelined = |known: &Recipient| known.name == name && known.is_pipelined();
        if line["together"].is_null() || !world.recipients.iter().any(is_pipelined) {
            return decided;
        }

        // Only the lines of a fleet have a key.
        let account = world.ledger.account_of(line["event"].as_str().unwrap_or_default());
        let key = format!("{name} {account:?} {} {}", line["tenant"], line["key"]);
        if self.keys.values().any(|refused| *refused == key) {
            world.journal.count("held back", name, 1);
            return "retry";
        }

        if matches!(decided, "retry" | "snooze") {
            self.keys.insert(call, key);
        }
        decided
    }

    fn end(&mut self, call: u64) {
        self.keys.remove(&call);
    }
}

/// Returns the command line of a worker or a `tail`.
pub(crate) fn arguments(world: &World, target: Target) -> Vec<&str> {
    if !target.is_worker() {
        return vec!["tail", "--subscription", "command", "--concurrency", "20", "--exec", COMMAND];
    }

    let program = &world.machine.programs[world.process(target).program.get()];
    let mut words = vec!["torture-worker"];
    words.extend(world.plan.has(Load::Steps).then_some("--steps"));

    for recipient in world.recipients.iter().filter(|recipient| recipient.runs_in_workers()) {
        let name = recipient.name.as_str();
        words.push(name);
        if recipient.is_transactional() {
            words.extend(["--in-transaction", name]);
        }
        match name {
            PROGRAMS => words.extend(["--interpreter", name]),
            TWIN_WAITER => words.extend(["--waiter", name]),
            GUILTY => words.extend(["--guilty", name]),
            _ => {}
        }
        // An older program handles the same deliveries one by one.
        if recipient.has_batch_handler() && program.has_batches {
            words.extend(["--batch-handler", name]);
        }
    }

    words
}

/// Returns the arguments of a `--worker`: for each recipient, its name and the flags that declare
/// it.
pub(crate) fn declarations(world: &World) -> Vec<String> {
    let handled = world.recipients.iter().filter(|recipient| recipient.runs_in_workers());
    handled.map(|recipient| format!("{} {}", recipient.name, recipient.flags())).collect()
}

/// Serves one process until its output ends.
pub(crate) async fn serve(
    world: Rc<World>,
    target: Target,
    name: String,
    input: ChildStdin,
    output: ChildStdout,
) -> Result {
    let writer = world.journal.writer(&name)?;
    let input = Rc::new(Mutex::new(input));
    let mut random = Random::new(world.plan.seed, &name);
    let mut lines = BufReader::new(output).lines();
    let mut running = BTreeMap::new();
    let mut observed = BTreeMap::new();
    let mut refusals = Refusals::default();

    while let Some(line) = lines.next_line().await? {
        let line: Value = serde_json::from_str(&line)?;
        judge_line(&world, &name, &line)?;
        let Some(call) = line["call"].as_u64() else { continue };

        if let Some(end) = line["end"].as_str() {
            refusals.end(call);
            if let Some(attempt) = observed.remove(&call).filter(|_| end == "done") {
                observations::succeed(&world, attempt);
            }
            let delivery = running.remove(&call).ok_or("an attempt ended without a start")?;
            let Some(delivery) = delivery else { continue };
            let fact = if end == "done" { Fact::Succeeded } else { Fact::Failed };
            world.journal.write(&writer, fact(delivery));
            continue;
        }

        world.process(target).has_started.set(true);
        let delivery = delivery_of(&line);
        if line["together"].as_u64() > Some(1) {
            world.journal.count("shared a call", &delivery.recipient, 1);
        }
        let (work_ms, outcome) = if line["program"].is_null() {
            decide(&world, &delivery.recipient, &mut random)
        } else {
            (random.between(0, 30), "done")
        };
        let outcome = refusals.hold_back(&world, call, &line, outcome);
        observed.extend(observations::start(&world, target, &line).map(|attempt| (call, attempt)));

        // The history is that of the main database. Steps and healthy jobs are judged by their
        // effects.
        let is_recorded = line["database"].is_null()
            && line["step"].is_null()
            && line["check"].is_null()
            && delivery.recipient != HEALTHY;
        let delivery = is_recorded.then_some(delivery);
        running.insert(call, delivery.clone());
        if let Some(delivery) = delivery {
            world.journal.write(&writer, Fact::Started(delivery));
        }

        let world = Rc::clone(&world);
        let input = Rc::clone(&input);
        spawn(async move {
            world.process(target).proxy.pass(Point::InHandler).await;
            if target.is_worker() {
                // The pause comes after a check, so that changes can commit before the suspension.
                let outcome = match line["check"].as_str() {
                    Some(subject) => programs::check(&world, subject).await,
                    None => outcome,
                };
                pause(work_ms).await;
                let answer = format!("{call} {outcome}\n");
                // The worker may have been killed.
                let _ = input.lock().await.write_all(answer.as_bytes()).await;
            }
        });
    }

    for delivery in running.into_values().flatten() {
        world.journal.write(&writer, Fact::Failed(delivery));
    }

    Ok(())
}

/// Judges whatever a line reports besides the start or end of a call.
fn judge_line(world: &Rc<World>, by: &str, line: &Value) -> Result {
    if line["orphan"] == true {
        let summary = format!("a command was still running 10 s after {by} had ended");
        world.journal.find("shutdown", summary, now(), now(), Vec::new());
    } else if let Some(misdeed) = line["misdeed"].as_str() {
        neighbours::note(world, by, misdeed)?;
    } else if let Some(number) = line["program"].as_u64() {
        programs::judge_line(world, by, number, line);
    } else if !line["call"].is_u64() {
        Err("a line has no call number")?;
    }
    Ok(())
}

fn delivery_of(line: &Value) -> Delivery {
    let arguments = line["arguments"].as_str().unwrap_or("null");
    let arguments: Value = serde_json::from_str(arguments).unwrap_or_default();
    let item = line["event"].as_str().or(arguments["item"].as_str());
    Delivery {
        item: item.map_or_else(|| format!("job:{}", line["job"]), Into::into),
        recipient: line["subscription"].as_str().unwrap_or_default().into(),
        job: line["job"].as_i64(),
        attempt: line["attempt"].as_u64().map(|attempt| attempt as u32),
        replay: None,
    }
}

/// Returns how many milliseconds an attempt takes, and how it ends.
fn decide(world: &World, recipient: &str, random: &mut Random) -> (u32, &'static str) {
    let seconds_left = (world.planned_end.get() - now()) / SECOND;
    let work_ms = match recipient {
        "one-attempt" | "one-attempt-in-lane" => {
            let is_long = random.one_in(10) && seconds_left > LONG_SECONDS.into();
            return (if is_long { LONG_SECONDS * 1000 } else { random.between(500, 3000) }, "done");
        }
        HEALTHY => return (random.between(200, 2500), "done"),
        "limited" | "queued" => random.between(20, 150),
        "transactional" => 0,
        // Fast enough for the busiest key, and failing in the middle of most long series.
        _ if recipient.contains("pipelined") => {
            return match random.between(1, 400) {
                1..=6 => (0, "retry"),
                7..=8 => (0, "snooze"),
                9 => (0, "fail-call"),
                10 => (random.between(100, 1000), "done"),
                _ => (random.between(0, 5), "done"),
            };
        }
        // Slow and failing, so that a move finds jobs in every state.
        _ if recipient.starts_with("twin") => {
            return (random.between(0, 100), if random.one_in(8) { "retry" } else { "done" });
        }
        // Failures are rarer here, so that some batches are never split.
        _ if recipient.starts_with("batch") => {
            return match random.between(1, 400) {
                1..=3 => (0, "retry"),
                4..=5 => (0, "snooze"),
                6 => (0, "fail-call"),
                7 => (random.between(100, 1000), "done"),
                _ => (random.between(0, 5), "done"),
            };
        }
        _ if random.one_in(50) => random.between(100, 1000),
        _ => random.between(0, 5),
    };

    match random.between(1, 40) {
        1 => (work_ms, "retry"),
        2 => (work_ms, "snooze"),
        _ => (work_ms, "done"),
    }
}
