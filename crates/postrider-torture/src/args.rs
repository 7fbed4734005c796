//! The options of `postrider torture`, and the plan that follows from them.

use std::fmt::Display;
use std::path::PathBuf;

use clap::{ValueEnum as _, value_parser};

use crate::Result;
use crate::kinds::{Broker, Kind, Load, Point};
use crate::machine::Machine;
use crate::plan::{Plan, RATE_MAX, SECONDS_MAX};

const AFTER_HELP: &str = "\
It starts its own PostgreSQL, brokers and processes, and touches no others;
DATABASE_URL is ignored. After a finding it repeats the run, shrinks the plan,
and keeps the plans, histories and logs.

Exit codes: 0 no findings, 1 findings, 2 the run could not be carried out,
130 interrupted.

Examples:
  postrider torture --minutes 10 --seed 7
  postrider torture --faults kill,silence --points after-claim --loads workers
  postrider torture --program ./postrider-new --program ./postrider-old
  postrider torture --plan postrider-torture-7/smallest/plan.json";

/// Arguments of `torture`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub struct Args {
    /// How long load and faults last, up to 720.
    #[arg(long = "minutes", value_name = "M", default_value = "2", value_parser = seconds)]
    seconds: u32,
    /// The number from which the plan follows. [default: random]
    #[arg(long, value_name = "S")]
    seed: Option<u64>,
    /// Events per second. Some loads add a few of their own.
    #[arg(long, value_name = "N", default_value_t = 20)]
    #[arg(value_parser = value_parser!(u32).range(1..=i64::from(RATE_MAX)))]
    rate: u32,
    /// Only these loads, separated by commas. [default: the usual ones that this machine can run]
    #[arg(long, value_name = "LOADS", value_delimiter = ',')]
    loads: Option<Vec<Load>>,
    /// Only these faults, or none without a value. [default: all that this machine can run]
    #[arg(long, value_name = "FAULTS", value_delimiter = ',', num_args = 0..=1)]
    faults: Option<Vec<Kind>>,
    /// Leave out these faults.
    #[arg(long, value_name = "FAULTS", value_delimiter = ',', hide_possible_values = true)]
    without: Vec<Kind>,
    /// Begin faults of processes and connections only at these points.
    #[arg(long, value_name = "POINTS", value_delimiter = ',')]
    points: Vec<Point>,
    /// The brokers to start. [default: mqtt, nats and redis, if installed]
    #[arg(long, value_name = "BROKERS", value_delimiter = ',')]
    brokers: Option<Vec<Broker>>,
    /// The build to test. Repeat it to let deploys mix versions. [default: this program]
    #[arg(long = "program", value_name = "PATH")]
    pub(crate) programs: Vec<PathBuf>,
    /// A program that runs the handlers instead of Rust. Repeat it to let several take turns.
    #[arg(long = "worker", value_name = "PATH")]
    pub(crate) workers: Vec<PathBuf>,
    /// Run a saved plan.
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["seconds", "seed", "rate", "loads", "faults", "without"])]
    #[arg(conflicts_with_all = ["points", "brokers"])]
    plan: Option<PathBuf>,
    /// Print the plan as JSON instead of running it.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Start runs that repeat and shrink a finding for this long; 0 turns that off.
    #[arg(long, value_name = "M", default_value_t = 20)]
    pub(crate) shrink_minutes: u16,
    /// A new directory for plans, histories and logs. [default: postrider-torture-SEED, kept only
    /// if something went wrong]
    #[arg(long, value_name = "DIRECTORY")]
    pub(crate) output: Option<PathBuf>,
}

fn seconds(minutes: &str) -> std::result::Result<u32, &'static str> {
    let seconds = minutes.parse::<f64>().map_or(0, |minutes| (minutes * 60.0).round() as u32);
    let is_valid = (6..=SECONDS_MAX).contains(&seconds);
    is_valid.then_some(seconds).ok_or("expected a number from 0.1 to 720")
}

impl Args {
    /// Returns the plan, and the default parts that this machine cannot run.
    pub(crate) fn plan(&self, machine: &Machine) -> Result<(Plan, Vec<String>)> {
        let saved = self.plan.as_deref().map(Plan::read).transpose()?;
        let (loads, brokers, kinds) = match saved.clone() {
            None => (self.loads.clone(), self.brokers.clone(), self.faults.clone()),
            Some(Plan { loads, brokers, faults, .. }) => {
                (Some(loads), Some(brokers), Some(faults.iter().map(|fault| fault.kind).collect()))
            }
        };

        let mut left_out = LeftOut(Vec::new());
        let mut usual = Load::value_variants().to_vec();
        usual.retain(|load| load.is_usual());
        let loads = left_out.select(loads, &usual, &|load| machine.lacks_for_load(load))?;

        let light = [Broker::Mqtt, Broker::Nats, Broker::Redis];
        let brokers = if loads.contains(&Load::Brokers) {
            left_out.select(brokers, &light, &|broker| machine.lacks_for_broker(broker))?
        } else {
            Vec::new()
        };

        let all = Kind::value_variants();
        let mut kinds = left_out.select(kinds, all, &|kind| machine.lacks_for_fault(kind))?;

        if let Some(plan) = saved {
            return Ok((Plan { loads, brokers, ..plan }, left_out.0));
        }

        kinds.retain(|kind| *kind != Kind::Deploy && !self.without.contains(kind));
        let seed = self.seed.unwrap_or_else(|| crate::random::unseeded() % 1_000_000);
        let seconds = self.seconds;
        let rate = self.rate;
        let mut plan = Plan { seed, seconds, rate, loads, brokers, faults: Vec::new() };
        plan.add_faults(&kinds, &self.points);

        if plan.has_fleet() && kinds.iter().any(|kind| kind.rewinds()) {
            kinds.retain(|kind| !kind.rewinds());
            left_out.0.push("a run with a fleet has no `failover`, `restore` or `move`".into());
        }

        kinds.retain(|kind| plan.faults.iter().all(|fault| fault.kind != *kind));
        if !kinds.is_empty() {
            let names = kinds.iter().map(Kind::to_string).collect::<Vec<_>>().join(", ");
            left_out.0.push(format!("the run is too short, or lacks the load, for: {names}"));
        }

        Ok((plan, left_out.0))
    }
}

/// The reasons why parts were left out.
struct LeftOut(Vec<String>);

impl LeftOut {
    /// Returns the parts that were asked for, or else the defaults that lack nothing.
    fn select<T: Copy + Display + PartialEq>(
        &mut self,
        asked: Option<Vec<T>>,
        defaults: &[T],
        lacks: &dyn Fn(T) -> Option<String>,
    ) -> Result<Vec<T>> {
        let mut selected = Vec::new();
        for part in asked.as_deref().unwrap_or(defaults) {
            match lacks(*part).map(|need| format!("`{part}` needs {need}")) {
                Some(reason) if asked.is_some() => Err(reason)?,
                Some(reason) => self.0.push(reason),
                None if selected.contains(part) => {}
                None => selected.push(*part),
            }
        }

        Ok(selected)
    }
}
