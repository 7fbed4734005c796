//! `postrider torture`: runs a plan, and after a finding repeats and shrinks it.

use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use serde::Serialize;
use tokio::signal::unix::{SignalKind, signal};

use crate::machine::Machine;
use crate::plan::Plan;
use crate::report::Report;
use crate::run::run;
use crate::shrink::Shrinker;
use crate::{Args, Result, describe};

/// How often a plan is repeated before its finding counts as too rare to shrink.
const REPEATS: u32 = 3;

/// The results so far. They are printed even after an error or a signal.
#[derive(Default, Serialize)]
struct Results {
    run: Option<Report>,
    /// The run of the smallest plan that violated the same rule.
    smallest: Option<Report>,
    directory: Option<PathBuf>,
}

/// Runs the command. `own` is the running program, which must have the command `torture-worker`.
pub fn main(args: &Args, own: PathBuf, json: bool) -> ExitCode {
    let mut results = Results::default();
    let ended = until_signal(args, own, json, &mut results);
    let has_findings = results.run.as_ref().is_some_and(|run| !run.findings.is_empty());

    if let Some(directory) = &results.directory {
        // Leftovers are harmless.
        let _ = fs::remove_dir_all(directory.join("trial"));
        if ended.is_ok() && !has_findings && args.output.is_none() {
            let _ = fs::remove_dir_all(directory);
            results.directory = None;
        }
    }

    if let Err(error) = &ended {
        eprintln!("error: {}", describe(&**error));
    }
    if !json {
        print(&results.conclusion());
    } else if results.run.is_some() {
        print(&(serde_json::to_string(&results).unwrap_or_default() + "\n"));
    }

    ExitCode::from(match ended {
        _ if has_findings => 1,
        Ok(true) => 0,
        Ok(false) => 130,
        Err(_) => 2,
    })
}

/// Does the work, and returns false if a signal interrupted it.
fn until_signal(args: &Args, own: PathBuf, json: bool, results: &mut Results) -> Result<bool> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;

    let ended = runtime.block_on(async {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        tokio::select! {
            biased;
            _ = interrupt.recv() => Ok(false),
            _ = terminate.recv() => Ok(false),
            ended = Box::pin(search(args, own, json, results)) => ended.map(|()| true),
        }
    });

    // Give a server that is still being created the time to remove its files.
    runtime.shutdown_timeout(Duration::from_secs(30));
    ended
}

async fn search(args: &Args, own: PathBuf, json: bool, results: &mut Results) -> Result {
    let mut machine = Machine::inspect(own, &args.programs).await?;
    for path in &args.workers {
        let found = path.canonicalize().map_err(|error| format!("--worker {path:?}: {error}"))?;
        machine.workers.push(found);
    }

    let (plan, left_out) = args.plan(&machine)?;
    for reason in &left_out {
        eprintln!("note: {reason}");
    }

    if args.dry_run {
        print(&plan.to_json());
        return Ok(());
    }

    let directory = results.directory.insert(create_directory(args, plan.seed)?);
    let report = results.run.insert(run(&plan, &machine, directory).await?);
    report.not_checked.extend(left_out);

    if !json {
        print(&format!("\n{report}"));
    }

    if let Some(reason) = report.why_inconclusive() {
        Err(reason)?;
    }

    let limit = Duration::from_secs(u64::from(args.shrink_minutes) * 60);
    shrink(report, &machine, directory, Instant::now() + limit, &mut results.smallest).await
}

async fn shrink(
    first: &Report,
    machine: &Machine,
    directory: &Path,
    deadline: Instant,
    smallest: &mut Option<Report>,
) -> Result {
    let Some(finding) = first.findings.first() else { return Ok(()) };

    let trial = directory.join("trial");
    let kept = directory.join("smallest");
    let mut shrinker = Shrinker::new(until(&first.plan, first.seconds));

    for round in 0.. {
        let plan = match smallest {
            None => (round < REPEATS).then(|| shrinker.smallest.clone()),
            Some(_) => shrinker.propose(),
        };
        let Some(plan) = plan.filter(|_| Instant::now() < deadline) else { break };

        eprintln!("\n{}", if smallest.is_none() { "repeating the run" } else { "trying less" });
        let report = run(&plan, machine, &trial).await?;
        if report.findings.iter().any(|again| again.rule == finding.rule) {
            eprintln!("`{}` occurred again", finding.rule);
            if smallest.replace(report).is_some() {
                fs::remove_dir_all(&kept)?;
            }
            fs::rename(&trial, &kept)?;
            shrinker.smallest = plan;
        } else {
            eprintln!("`{}` did not occur", finding.rule);
            fs::remove_dir_all(&trial)?;
        }
    }

    Ok(())
}

/// Returns the part of a plan that ran before it was stopped.
fn until(plan: &Plan, seconds: i64) -> Plan {
    let mut plan = plan.clone();
    plan.seconds = seconds.clamp(1, plan.seconds.into()) as u32;
    plan.faults.retain(|fault| fault.at <= plan.seconds);
    plan
}

/// Creates the output directory. It must be new, because parts of it are deleted later.
fn create_directory(args: &Args, seed: u64) -> Result<PathBuf> {
    let name = format!("postrider-torture-{seed}");
    let mut path = args.output.clone().unwrap_or(name.as_str().into());
    let mut number = 1;

    while let Err(error) = fs::create_dir(&path) {
        if args.output.is_some() || error.kind() != ErrorKind::AlreadyExists {
            Err(format!("cannot create {path:?}: {error}; name a new directory with --output"))?;
        }
        number += 1;
        path = format!("{name}-{number}").into();
    }

    Ok(path)
}

impl Results {
    fn conclusion(&self) -> String {
        let Some(directory) = self.directory.as_deref().map(Path::display) else {
            return String::new();
        };

        let mut text = String::new();
        if let Some(Report { plan, findings, .. }) = &self.smallest {
            text += &format!("\nthe smallest plan found: {plan}\n");
            text.extend(plan.faults.iter().map(|fault| format!("  at {} s: {fault}\n", fault.at)));
            text.extend(findings.first().map(|finding| format!("\n{finding}")));
            text += &format!("\nrun it with --plan {directory}/smallest/plan.json\n");
        }

        text + &format!("the plan, history and logs are in {directory}\n")
    }
}

fn print(text: &str) {
    // A failed write is ignored, because the exit code also reports the verdict.
    let _ = std::io::stdout().write_all(text.as_bytes());
}
