//! Watches a run for what a history cannot show: stalls, blocked business writes and memory.
//!
//! Waits are counted in samples rather than by the clock, so an overloaded machine gets more time.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use postrider_checker::{Micros, now};
use tokio_postgres::Client;

use crate::journal::SECOND;
use crate::kinds::Kind;
use crate::postgres::{MAIN, rows};
use crate::report::{Moment, PERIODS, located};
use crate::world::World;
use crate::{Result, pause};

const INTERVAL_MS: u32 = 2000;
/// The number of failed samples in a row that make a run invalid.
const FAILURES_MAX: u32 = 10;

/// A rule, its query, and for how many consecutive samples the query may return a row.
type Rule = (&'static str, &'static str, u32);

const STALL: Rule = ("stall", include_str!("sql/waiting.sql"), 30);
/// Business writes that wait for a lock. This query sees all databases.
const BLOCKED: Rule = ("business-write", include_str!("sql/blocked.sql"), 3);

/// The current rows of a query, each with its first time and its number of samples.
type Waits = BTreeMap<String, (Micros, u32)>;

/// The samples of a run.
#[derive(Default)]
pub(crate) struct Monitor {
    /// The waits by database and rule.
    waits: BTreeMap<(&'static str, &'static str), Waits>,
    clients: BTreeMap<&'static str, Client>,
    /// The resident memory of each process at each sample, in MiB.
    memory: BTreeMap<String, Vec<u16>>,
}

impl Monitor {
    /// Samples until the driver has a finding or has failed.
    pub(crate) async fn watch(&mut self, world: &World) {
        let journal = &world.journal;
        let mut failures = 0;

        while journal.findings.borrow().is_empty() && journal.failure.borrow().is_none() {
            self.sample_memory(world);
            if may_stall(world) {
                self.waits.clear();
                self.clients.clear();
            } else if let Err(error) = self.sample_waits(world).await {
                // A fault or a migration may have begun during the sample.
                self.clients.clear();
                failures += 1;
                if failures == FAILURES_MAX {
                    journal.fail(format!("monitor: {}", crate::describe(&*error)));
                }
            } else {
                failures = 0;
            }

            pause(INTERVAL_MS).await;
        }
    }

    async fn sample_waits(&mut self, world: &World) -> Result {
        for database in world.databases() {
            if database == MAIN || !world.is_moving.get() {
                self.sample(world, database, STALL).await?;
            }
        }
        self.sample(world, MAIN, BLOCKED).await
    }

    async fn sample(&mut self, world: &World, database: &'static str, rule: Rule) -> Result {
        let (name, query, samples_max) = rule;
        let client = match self.clients.entry(database) {
            Entry::Occupied(open) => open.into_mut(),
            Entry::Vacant(entry) => entry.insert(world.postgres.connect_to(database).await?),
        };

        let waits = self.waits.entry((database, name)).or_default();
        let earlier = std::mem::take(waits);
        for text in rows(client, query).await?.concat() {
            let (since, samples) = earlier.get(&text).copied().unwrap_or((now(), 0));
            if samples == samples_max {
                let mut timeline = vec![Moment::of_driver(since, "the wait began".into())];
                for row in rows(client, include_str!("sql/activity.sql")).await? {
                    timeline.push(Moment { at: now(), by: row[0].clone(), text: row[1].clone() });
                }

                let summary = format!("{text} for {} s", (now() - since) / SECOND);
                world.journal.find(name, located(database, summary), since, now(), timeline);
            }
            waits.insert(text, (since, samples + 1));
        }

        Ok(())
    }

    fn sample_memory(&mut self, world: &World) {
        let processes = world.plan.processes().into_iter();
        let processes = processes.map(|name| (name.to_string(), world.process(name).pid()));

        for (name, pid) in processes.chain([("driver".into(), Some(std::process::id()))]) {
            self.memory.entry(name).or_default().push(pid.and_then(resident_mib).unwrap_or(0));
        }
    }

    /// Returns the peak memory of each process in each period.
    pub(crate) fn peaks(&self) -> BTreeMap<String, [u64; PERIODS]> {
        let mut all = BTreeMap::new();
        for (name, samples) in &self.memory {
            let peaks = all.entry(name.clone()).or_insert([0; PERIODS]);
            for (index, sample) in samples.iter().enumerate() {
                let peak = &mut peaks[index * PERIODS / samples.len()];
                *peak = u64::from(*sample).max(*peak);
            }
        }

        all
    }
}

/// Returns whether recent faults left no healthy process that could do the work.
fn may_stall(world: &World) -> bool {
    let mut impaired = None;
    // These 15 s and the minute that a wait may last together exceed the longest backoff after an
    // outage.
    for fault in world.journal.faults_between(now() - 15 * SECOND, now()) {
        let is_bearable = fault.kind.is_harmless()
            || matches!(fault.kind, Kind::Defaults | Kind::Pooler | Kind::LateAck);
        if !is_bearable && fault.target.is_none_or(|one| *impaired.get_or_insert(one) != one) {
            return true;
        }
    }

    false
}

fn resident_mib(pid: u32) -> Option<u16> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let kib: u64 = status.split_once("VmRSS:")?.1.split_whitespace().next()?.parse().ok()?;
    Some(u16::try_from(kib / 1024).unwrap_or(u16::MAX))
}
