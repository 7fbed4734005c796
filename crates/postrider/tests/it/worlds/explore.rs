//! Enumerates the interleavings of a schedule, depth first.
//!
//! A database cannot go back, so each interleaving replays its first moves from the setup. If one
//! commit wakes several actors, the server decides which goes first, and a replay may then find a
//! move impossible. Such interleavings are still finished and checked, and counted as unrepeatable.

use std::fmt;

use super::connection::Connection;
use super::interleaving::{Interleaving, Move};
use super::spec::{Invariant, Patch, Schedule};
use super::text::Texts;
use crate::fixture::Fixture;

/// Waits while the driver holds the lock of this connection. Stable, so that indexes stay usable.
const PAUSE: &str = "create function pause(anyelement) returns anyelement
    language plpgsql stable as $$ begin
      perform pg_advisory_lock(0, pg_backend_pid()), pg_advisory_unlock(0, pg_backend_pid());
      return $1;
    end $$";

/// One database and its connections.
pub(super) struct World {
    fixture: Fixture,
    /// Sets up, recovers and checks, without patched statements.
    pub(super) driver: Connection,
    /// Checks between steps, and does not wait for tables that an actor has locked.
    pub(super) observer: Connection,
    pub(super) actors: Vec<Connection>,
    pub(super) texts: Texts,
}

#[derive(Debug, Default)]
pub(super) struct Summary {
    pub(super) interleavings: usize,
    pub(super) with_waits: usize,
    pub(super) unrepeatable: usize,
}

#[derive(Debug)]
pub(super) struct Finding {
    pub(super) problem: String,
    timeline: String,
}

impl World {
    pub(super) async fn new(first: &Schedule) -> Self {
        let fixture = Fixture::new().await;
        let texts = Texts::default();
        let mut driver = Connection::open(&fixture.db).await;
        let observer = Connection::open(&fixture.db).await;
        observer.must("set lock_timeout = 1").await;
        driver.must(PAUSE).await;
        for text in &first.once {
            let sql = texts.expand(first, text);
            driver.prepare(&sql, &texts).await;
            driver.must(&sql).await;
        }
        Self { fixture, driver, observer, actors: Vec::new(), texts }
    }

    pub(super) async fn close(self) {
        self.fixture.db.drop().await;
    }

    /// Runs all interleavings, or stops at the first finding.
    pub(super) async fn explore(
        &mut self,
        schedule: &Schedule,
        broken: Option<&Patch>,
    ) -> Result<Summary, Finding> {
        self.texts.patches.clear();
        for step in schedule.setup.iter().chain(&schedule.recover) {
            self.driver.prepare(&self.texts.expand(schedule, step), &self.texts).await;
        }
        self.texts.patches.extend(schedule.patches.iter().chain(broken).cloned());
        let originals = self.patch_functions().await;
        while self.actors.len() < schedule.actors.len() {
            self.actors.push(Connection::open(&self.fixture.db).await);
        }
        for (connection, actor) in self.actors.iter_mut().zip(&schedule.actors) {
            connection.unprepare().await;
            for step in actor.steps.iter().flatten() {
                connection.prepare(&self.texts.expand(schedule, step), &self.texts).await;
            }
        }
        let result = self.search(schedule).await;
        for original in originals.iter().rev() {
            self.driver.must(original).await;
        }
        result
    }

    /// Returns the definitions that were replaced.
    async fn patch_functions(&mut self) -> Vec<String> {
        let mut originals = Vec::new();
        for patch in &self.texts.patches {
            let Some(name) = patch.target.strip_suffix("()") else { continue };
            let definition = "select pg_get_functiondef($1::text::regproc)";
            let rows = self.driver.query(definition, &[&name]).await.unwrap();
            let original: String = rows[0].get(0);
            self.driver.must(&patch.apply(&original)).await;
            originals.push(original);
        }
        originals
    }

    async fn search(&mut self, schedule: &Schedule) -> Result<Summary, Finding> {
        let mut summary = Summary::default();
        let mut unseen: Vec<&Invariant> = schedule.sometimes.iter().collect();
        let mut prefixes: Vec<Vec<Move>> = vec![Vec::new()];
        while let Some(prefix) = prefixes.pop() {
            let mut interleaving = Interleaving::new(self, schedule);
            match interleaving.play(&prefix).await {
                Ok(Some(others)) => prefixes.extend(others),
                Ok(None) => summary.unrepeatable += 1,
                Err(problem) => {
                    return Err(Finding { problem, timeline: interleaving.abort().await });
                }
            }
            summary.interleavings += 1;
            summary.with_waits += usize::from(interleaving.has_waited);
            for wanted in std::mem::take(&mut unseen) {
                if interleaving.rows(wanted, false).await.is_empty() {
                    unseen.push(wanted);
                }
            }
        }
        let Some(Invariant { name, .. }) = unseen.first() else { return Ok(summary) };
        Err(Finding { problem: format!("never seen: {name}"), timeline: String::new() })
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { interleavings, with_waits, unrepeatable } = self;
        write!(f, "{interleavings} interleavings, {with_waits} with waits, ")?;
        write!(f, "{unrepeatable} unrepeatable")
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.timeline, self.problem)
    }
}
