//! Kills commands that promise to continue when they are repeated.

use std::time::{Duration, Instant};

use postrider_checker::now;

use crate::journal::SECOND;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause};

/// Runs the commands of one load.
pub(crate) struct Killer {
    /// The rule that a command violates if it fails without a fault.
    rule: &'static str,
    random: Random,
    /// The approximate duration of recent commands. Kills are timed within it, so that they hit
    /// every stage on a machine of any speed.
    duration: Duration,
}

impl Killer {
    pub(crate) fn new(world: &World, rule: &'static str) -> Self {
        let random = Random::new(world.plan.seed, &format!("kills for {rule}"));
        Self { rule, random, duration: Duration::from_secs(1) }
    }

    /// Repeats a command until it succeeds. A failure that no fault explains ends the run.
    pub(crate) async fn insist(&mut self, world: &World, line: &str) {
        while !self.run(world, line).await {
            pause(1000).await;
        }
    }

    /// Kills and repeats a command until one run finishes. Returns whether that run succeeded.
    pub(crate) async fn run(&mut self, world: &World, line: &str) -> bool {
        let began = now();
        let Err(error) = self.until_it_ends(world, line).await else { return true };

        // Even a harmless fault may hold a lock for longer than a command waits.
        let faults = world.journal.faults_between(began - 20 * SECOND, now());
        if faults.is_empty() && !world.was_disturbed_since(began) {
            world.journal.find(self.rule, error.to_string(), began, now(), Vec::new());
        }
        world.journal.count("commands", "failed", 1);
        false
    }

    async fn until_it_ends(&mut self, world: &World, line: &str) -> Result {
        loop {
            let limit = if self.random.one_in(3) {
                Duration::MAX
            } else {
                self.duration * self.random.between(5, 100) / 100
            };

            let began = Instant::now();
            if let Ok(result) = tokio::time::timeout(limit, world.operate(line)).await {
                self.duration = (self.duration + began.elapsed()) / 2;
                return result.map(drop);
            }
            world.journal.log("operator", &format!("{line}: killed after {limit:.0?}"));
            world.journal.count("commands", "killed", 1);
        }
    }
}
