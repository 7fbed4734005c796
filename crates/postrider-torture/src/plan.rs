//! The plan of a run: its load, and which fault begins when.
//!
//! A plan follows from the seed and the options alone. The timing of real processes does not, so a
//! finding may take several runs of its plan to appear again.

use std::fmt;
use std::path::Path;

use clap::ValueEnum as _;
use serde::{Deserialize, Serialize};

use crate::Result;
use crate::kinds::{Broker, Kind, Load, Point, Target};
use crate::random::Random;

/// The longest run. It is shorter than the day for which completed jobs are kept.
pub(crate) const SECONDS_MAX: u32 = 12 * 3600;
/// The highest rate, in events per second.
pub(crate) const RATE_MAX: u32 = 10_000;

/// Everything that a run does.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Plan {
    pub(crate) seed: u64,
    /// The duration of the load, which also continues until the last fault has ended.
    pub(crate) seconds: u32,
    pub(crate) rate: u32,
    pub(crate) loads: Vec<Load>,
    #[serde(default)]
    pub(crate) brokers: Vec<Broker>,
    pub(crate) faults: Vec<Fault>,
}

/// One planned fault.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Fault {
    /// The earliest start, in seconds since the load began.
    pub(crate) at: u32,
    pub(crate) kind: Kind,
    #[serde(default)]
    pub(crate) seconds: u32,
    /// The only client affected. Without one, all are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) target: Option<Target>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) point: Option<Point>,
    /// Selects details, such as the direction of a clock step or the program to deploy.
    #[serde(default)]
    pub(crate) variant: u32,
}

impl Plan {
    pub(crate) fn has(&self, load: Load) -> bool {
        self.loads.contains(&load)
    }

    pub(crate) fn has_fleet(&self) -> bool {
        self.loads.iter().any(|load| load.needs_fleet())
    }

    pub(crate) fn has_endpoints(&self) -> bool {
        self.has(Load::Webhooks) || self.has(Load::Logins) || self.has(Load::Moves)
    }

    /// Returns the processes that the loads need.
    pub(crate) fn processes(&self) -> Vec<Target> {
        let mut processes = vec![Target::ServeA, Target::ServeB];
        if self.loads.iter().any(|load| load.needs_workers()) {
            processes.extend([Target::WorkerA, Target::WorkerB]);
        }
        if self.has(Load::Commands) {
            processes.extend([Target::TailA, Target::TailB]);
        }

        processes
    }

    /// Returns whether the loads give the fault something to act on.
    pub(crate) fn allows(&self, fault: &Fault) -> bool {
        match (fault.kind, fault.target) {
            (Kind::LateAck, _) => self.has(Load::Pull),
            (Kind::ReceiverOutage, _) => self.has_endpoints() || self.has(Load::Brokers),
            // What a fleet's handlers have seen cannot be set back with its databases.
            (kind, _) if kind.rewinds() && self.has_fleet() => false,
            (Kind::SchemaChange, _) => self.has(Load::Watches) || self.has(Load::Adoptions),
            (Kind::Deploy, _) if !self.has(Load::Deploys) => false,
            (kind, Some(Target::Producers)) => kind == Kind::CutCommit,
            (kind, Some(target)) => kind.takes_target() && self.processes().contains(&target),
            (kind, None) => !kind.needs_target(),
        }
    }

    /// Fills the plan with faults, alone and in pairs. Every kind occurs before any repeats. If
    /// `points` is not empty, faults that can wait for a point always wait for one of these.
    pub(crate) fn add_faults(&mut self, kinds: &[Kind], points: &[Point]) {
        let mut random = Random::new(self.seed, "faults");
        let mut at = 3;
        let mut unused = Vec::new();

        while at < self.seconds && !kinds.is_empty() {
            let mut end = at;
            for _ in 0..random.between(1, 2) {
                if unused.is_empty() {
                    unused = kinds.to_vec();
                }
                let kind = unused.swap_remove(random.index(unused.len()));

                // The second of a pair begins during the first, or during the recovery from it.
                let start = random.between(at, end + 2).min(self.seconds - 1);
                let fault = self.draw(kind, start, points, &mut random);
                let is_running =
                    |other: &Fault| other.kind == kind && other.at + other.seconds > start;
                let overlaps = fault.target.is_none() && self.faults.iter().any(is_running);
                if self.allows(&fault) && !overlaps {
                    // The next faults begin while a harmless one is still in force.
                    end = end.max(start + fault.seconds / if kind.is_harmless() { 4 } else { 1 });
                    self.faults.push(fault);
                }
            }

            at = end + random.between(3, 15);
        }

        self.add_deploys();
        self.faults.sort_by_key(|fault| fault.at);
    }

    fn add_deploys(&mut self) {
        let mut random = Random::new(self.seed, "deploys");
        let mut at = random.between(5, 30);
        while at < self.seconds && self.has(Load::Deploys) {
            self.faults.push(self.draw(Kind::Deploy, at, &[], &mut random));
            at += random.between(15, 60);
        }
    }

    fn draw(&self, kind: Kind, at: u32, points: &[Point], random: &mut Random) -> Fault {
        // Short durations are likelier: each doubling is as likely as the next.
        let (low, high) = kind.seconds();
        let doubled = low.max(1) << random.between(0, (high / low.max(1)).max(1).ilog2());
        let seconds = random.between(doubled - 1, doubled * 2).clamp(low, high);

        let mut targets = self.processes();
        if kind == Kind::CutCommit {
            targets.extend([Target::Producers; 2]);
        }
        let is_aimed = kind.needs_target() || kind.takes_target() && random.one_in(3);
        let target = is_aimed.then(|| random.pick(&targets));

        let point = self.draw_point(kind, target, points, random);
        let seconds = seconds.min((self.seconds - at).max(low));
        Fault { at, kind, seconds, target, point, variant: random.between(0, 59) }
    }

    /// Chooses the point at which a fault begins, if any.
    fn draw_point(
        &self,
        kind: Kind,
        target: Option<Target>,
        points: &[Point],
        random: &mut Random,
    ) -> Option<Point> {
        let mut choices = match kind {
            Kind::Deploy | Kind::Pooler | Kind::Slow => Vec::new(),
            _ if !kind.takes_target() && kind != Kind::ServerKill => Vec::new(),
            _ if !points.is_empty() => points.to_vec(),
            // Most of the engine's statements commit by themselves.
            Kind::CutCommit => {
                vec![Point::AfterCommit, Point::AfterClaim, Point::AfterSettle, Point::AfterFanOut]
            }
            Kind::Silence if random.one_in(2) => vec![Point::MidPayload],
            _ if random.one_in(4) => Vec::new(),
            _ => Point::value_variants().to_vec(),
        };

        choices.retain(|point| target.is_none_or(|target| point.occurs_in(target)));
        choices.retain(|point| *point != Point::MidPayload || self.has(Load::Large));
        choices.retain(|point| *point != Point::AfterTick || self.has(Load::Schedules));
        (!choices.is_empty()).then(|| random.pick(&choices))
    }

    /// Reads a saved plan.
    pub(crate) fn read(path: &Path) -> Result<Self> {
        let read = || Self::parse(&std::fs::read_to_string(path)?);
        read().map_err(|error| format!("cannot use the plan {}: {error}", path.display()).into())
    }

    fn parse(text: &str) -> Result<Self> {
        let mut plan: Self = serde_json::from_str(text)?;

        if !(1..=SECONDS_MAX).contains(&plan.seconds) || !(1..=RATE_MAX).contains(&plan.rate) {
            Err(format!("`seconds` must be 1 to {SECONDS_MAX}, and `rate` 1 to {RATE_MAX}"))?;
        }

        for fault in &plan.faults {
            if fault.at > plan.seconds || fault.seconds > 3600 {
                Err(format!("`{fault}` must begin within the run and last at most an hour"))?;
            }
            if !plan.allows(fault) {
                Err(format!("`{fault}` has nothing to act on; check its `target` and `loads`"))?;
            }
        }

        plan.faults.sort_by_key(|fault| fault.at);
        Ok(plan)
    }

    /// Returns the plan as JSON, with a line for each fault.
    pub(crate) fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default().replace("{\"at\"", "\n  {\"at\"") + "\n"
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let loads: Vec<String> = self.loads.iter().map(Load::to_string).collect();
        let Self { seed, seconds, rate, .. } = self;
        write!(out, "seed {seed}, {seconds} s, {rate} events/s, faults: {}", self.faults.len())?;
        write!(out, ", loads: {}", if loads.is_empty() { "none".into() } else { loads.join(" ") })
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}", self.kind)?;
        if let Some(target) = self.target {
            write!(out, " {target}")?;
        }
        if let Some(point) = self.point {
            write!(out, " {point}")?;
        }
        if self.seconds > 0 {
            write!(out, " for {} s", self.seconds)?;
        }
        Ok(())
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn an_hour(seed: u64) -> Plan {
        let mut loads = Load::value_variants().to_vec();
        loads.retain(|load| !load.needs_fleet());
        let mut plan =
            Plan { seed, seconds: 3600, rate: 50, loads, brokers: vec![], faults: vec![] };
        plan.add_faults(Kind::value_variants(), &[]);
        plan
    }

    #[test]
    fn a_seed_gives_one_plan_that_has_every_fault_and_survives_saving() {
        for seed in 0..20 {
            let plan = an_hour(seed);
            assert_eq!(Plan::parse(&plan.to_json()).unwrap(), an_hour(seed));
            assert_ne!(plan.faults, an_hour(seed + 1).faults);
            for kind in Kind::value_variants() {
                assert!(plan.faults.iter().any(|fault| fault.kind == *kind), "{kind}");
            }
        }
    }

    #[test]
    fn a_plan_that_cannot_run_is_rejected() {
        for (fault, expected) in [
            (r#""at": 1, "kind": "kill""#, "nothing to act on"),
            (r#""at": 1, "kind": "kill", "target": "worker-a""#, "nothing to act on"),
            (r#""at": 10, "kind": "outage""#, "within the run"),
            (r#""at": 1, "kind": "flood""#, "unknown variant"),
        ] {
            let text =
                format!(r#"{{"seed":1,"seconds":9,"rate":1,"loads":[],"faults":[{{{fault}}}]}}"#);
            let error = Plan::parse(&text).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
