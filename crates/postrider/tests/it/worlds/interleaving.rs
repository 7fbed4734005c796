//! Runs one interleaving and records its timeline.
//!
//! The next move is made only when each step in progress has either returned or, according to
//! `pg_blocking_pids`, waits for another actor or the driver. Elapsed time decides nothing.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;

use super::connection::{Columns, describe, run};
use super::explore::World;
use super::spec::{Invariant, Schedule};
use super::text::{Values, bind};
use crate::fixture::PATIENCE;
use crate::statement::PAUSED;

/// How often the server is asked about a step that has not returned.
const POLL: Duration = Duration::from_millis(1);
/// For each of the processes $1, one of the processes $2 that blocks it.
const BLOCKERS: &str = "select (select min(b) from unnest(pg_blocking_pids(p)) b where b = any($2))
    from unnest($1::integer[]) p";
/// The number of a result's columns in the timeline.
const COLUMNS_SHOWN: usize = 4;

/// An actor, and the alternative of its next step. A paused actor continues instead.
pub(super) type Move = (usize, usize);

#[derive(Clone, Default)]
struct Progress {
    next_step: usize,
    is_busy: bool,
    /// Whether the driver holds the lock that pauses this actor.
    will_pause: bool,
    blocker: Option<i32>,
}

pub(super) struct Interleaving<'a> {
    world: &'a mut World,
    schedule: &'a Schedule,
    progress: Vec<Progress>,
    steps: JoinSet<(usize, Result<Columns, Error>)>,
    values: Values,
    timeline: String,
    pub(super) has_waited: bool,
}

impl<'a> Interleaving<'a> {
    pub(super) fn new(world: &'a mut World, schedule: &'a Schedule) -> Self {
        let progress = vec![Progress::default(); schedule.actors.len()];
        let steps = JoinSet::new();
        let values = Values::new();
        let timeline = String::new();
        Self { world, schedule, progress, steps, values, timeline, has_waited: false }
    }

    /// Makes the moves of `prefix`, then always the first possible move. Returns a prefix for each
    /// other move that was possible, or `None` if `prefix` could not be repeated.
    pub(super) async fn play(&mut self, prefix: &[Move]) -> Result<Option<Vec<Vec<Move>>>, String> {
        let schedule = self.schedule;
        self.drive("setup", &schedule.setup).await?;
        let mut made = Vec::<Move>::new();
        let mut others = Vec::new();
        loop {
            let moves = self.moves();
            let Some(first) = moves.first() else { break };
            if made.starts_with(prefix) {
                others.extend(moves[1..].iter().map(|other| [&made[..], &[*other]].concat()));
            }
            let wanted = prefix.get(made.len()).filter(|wanted| moves.contains(wanted));
            let chosen = *wanted.unwrap_or(first);
            made.push(chosen);
            self.start(chosen, made.len()).await;
            self.wait_for_steps().await?;
            // An earlier interleaving has checked the states on the way.
            if made.len() >= prefix.len() || !prefix.starts_with(&made) {
                self.check(&schedule.always, true).await?;
            }
        }
        self.drive("recover", &schedule.recover).await?;
        self.check(&schedule.always, false).await?;
        self.check(&schedule.finally, false).await?;
        Ok(made.starts_with(prefix).then_some(others))
    }

    /// Ends the actors' connections, whatever they are doing, and returns the timeline.
    pub(super) async fn abort(self) -> String {
        let World { actors, driver, .. } = self.world;
        driver.must("rollback").await;
        for actor in std::mem::take(actors) {
            driver.must(&format!("select pg_terminate_backend({}, 60000)", actor.pid)).await;
        }
        driver.must("select pg_advisory_unlock_all()").await;
        self.timeline
    }

    fn moves(&self) -> Vec<Move> {
        let mut moves = Vec::new();
        for (index, progress) in self.progress.iter().enumerate() {
            let count = match progress.is_busy {
                true => usize::from(progress.blocker == Some(self.world.driver.pid)),
                false => {
                    self.schedule.actors[index].steps.get(progress.next_step).map_or(0, Vec::len)
                }
            };
            moves.extend((0..count).map(|alternative| (index, alternative)));
        }
        moves
    }

    async fn start(&mut self, (index, alternative): Move, number: usize) {
        let schedule = self.schedule;
        let actor = &schedule.actors[index];
        if self.progress[index].is_busy {
            self.note(&number.to_string(), index, "continues");
            return self.set_pause(index, false).await;
        }
        let step = &actor.steps[self.progress[index].next_step][alternative];
        self.note(&number.to_string(), index, &bind(step, &actor.name, &self.values));
        let sql = self.sql(step, &actor.name);
        self.set_pause(index, sql.contains(&format!("{PAUSED}("))).await;
        self.progress[index].next_step += 1;
        self.progress[index].is_busy = true;
        let client = Arc::clone(&self.world.actors[index].client);
        self.steps.spawn(async move { (index, run(&client, &sql).await) });
    }

    async fn set_pause(&mut self, index: usize, is_on: bool) {
        if std::mem::replace(&mut self.progress[index].will_pause, is_on) != is_on {
            let verb = if is_on { "lock" } else { "unlock" };
            let pid = self.world.actors[index].pid;
            self.world.driver.must(&format!("select pg_advisory_{verb}(0, {pid})")).await;
        }
    }

    /// Waits until no step is running. In a deadlock, waits until the server breaks it.
    async fn wait_for_steps(&mut self) -> Result<(), String> {
        let deadline = Instant::now() + PATIENCE;
        while Instant::now() < deadline {
            match timeout(POLL, self.steps.join_next()).await {
                Ok(None) => return Ok(()),
                Ok(Some(returned)) => self.finish(returned.unwrap()).await?,
                Err(_) => {
                    // Ask twice, because the server looks at one process after another.
                    let Some(waits) = self.waits().await else { continue };
                    if waits.len() == 1 || self.waits().await.as_ref() == Some(&waits) {
                        self.note_waits(waits);
                        if !self.moves().is_empty() {
                            return Ok(());
                        }
                    }
                }
            }
        }
        Err("a step never returned; did an actor leave its transaction open?".to_owned())
    }

    /// Returns each busy actor with the process that blocks it, or `None` if one is running.
    async fn waits(&mut self) -> Option<Vec<(usize, i32)>> {
        let busy: Vec<usize> =
            (0..self.progress.len()).filter(|index| self.progress[*index].is_busy).collect();
        if busy.iter().any(|index| self.schedule.actors[*index].times_out) {
            return None;
        }
        let World { actors, driver, .. } = &mut *self.world;
        let pids: Vec<i32> = busy.iter().map(|index| actors[*index].pid).collect();
        let ours: Vec<i32> = actors.iter().map(|actor| actor.pid).chain([driver.pid]).collect();
        let rows = driver.query(BLOCKERS, &[&pids, &ours]).await.unwrap();
        let blockers = rows.iter().map(|row| row.get::<_, Option<i32>>(0));
        busy.into_iter().zip(blockers).map(|(index, blocker)| Some((index, blocker?))).collect()
    }

    fn note_waits(&mut self, waits: Vec<(usize, i32)>) {
        for (index, pid) in waits {
            if self.progress[index].blocker.replace(pid) != Some(pid) {
                let other = self.world.actors.iter().position(|actor| actor.pid == pid);
                self.has_waited |= other.is_some();
                let text = match other {
                    Some(other) => format!("  waits for {}", self.schedule.actors[other].name),
                    None => "  pauses".to_owned(),
                };
                self.note("", index, &text);
            }
        }
    }

    async fn finish(
        &mut self,
        (index, result): (usize, Result<Columns, Error>),
    ) -> Result<(), String> {
        let schedule = self.schedule;
        let actor = &schedule.actors[index];
        self.progress[index].is_busy = false;
        let has_waited = self.progress[index].blocker.take().is_some();
        self.set_pause(index, false).await;
        match result {
            Ok(columns) => {
                if has_waited || !columns.is_empty() {
                    self.note("", index, &format!("  -> {}", summary(&columns)));
                }
                self.remember(&actor.name, columns);
            }
            Err(error) => {
                let code = error.code().map_or("", SqlState::code);
                if !actor.may_fail.iter().any(|allowed| allowed == code) {
                    return Err(format!("{} failed with {}", actor.name, describe(&error)));
                }
                self.note("", index, &format!("  -> {}; rolls back", describe(&error)));
                self.world.actors[index].must("rollback").await;
                self.progress[index].next_step = actor.steps.len();
            }
        }
        Ok(())
    }

    /// Runs steps on the driver's connection.
    async fn drive(&mut self, phase: &str, steps: &[String]) -> Result<(), String> {
        self.timeline += &format!("    ({phase})\n");
        for step in steps {
            let sql = self.sql(step, phase);
            let result = run(&self.world.driver.client, &sql).await;
            self.remember(
                phase,
                result.map_err(|error| format!("{} in: {step}", describe(&error)))?,
            );
        }
        Ok(())
    }

    async fn check(
        &mut self,
        invariants: &[Invariant],
        is_between_steps: bool,
    ) -> Result<(), String> {
        for invariant in invariants {
            let rows = self.rows(invariant, is_between_steps).await;
            if !rows.is_empty() {
                return Err(format!("violated: {}\n  {}", invariant.name, rows.join("\n  ")));
            }
        }
        Ok(())
    }

    /// Returns the rows of an invariant's query as JSON.
    pub(super) async fn rows(
        &mut self,
        invariant: &Invariant,
        is_between_steps: bool,
    ) -> Vec<String> {
        let query = self.sql(&invariant.query, "setup");
        let World { observer, driver, .. } = &mut *self.world;
        let connection = if is_between_steps { observer } else { driver };
        // A lock timeout that fires late is reported as a cancellation.
        let locked = [Some(&SqlState::LOCK_NOT_AVAILABLE), Some(&SqlState::QUERY_CANCELED)];
        match connection.query(&format!("select to_json(v)::text from ({query}) v"), &[]).await {
            Ok(rows) => rows.iter().map(|row| row.get(0)).collect(),
            // Nobody else can see a locked table either.
            Err(error) if is_between_steps && locked.contains(&error.code()) => Vec::new(),
            Err(error) => panic!("{} in: {query}", describe(&error)),
        }
    }

    fn sql(&self, text: &str, actor: &str) -> String {
        bind(&self.world.texts.expand(self.schedule, text), actor, &self.values)
    }

    fn remember(&mut self, actor: &str, columns: Columns) {
        let named = columns.into_iter().map(|(name, value)| (format!("{actor}.{name}"), value));
        self.values.extend(named);
    }

    fn note(&mut self, number: &str, index: usize, text: &str) {
        self.timeline += &format!("{number:>3} {:<10} {text}\n", self.schedule.actors[index].name);
    }
}

/// Describes a result by its first short values.
fn summary(columns: &Columns) -> String {
    let shown = columns.iter().filter_map(|(name, value)| {
        let value = value.as_ref().filter(|value| (1..20).contains(&value.len()))?;
        (name != "set_config").then(|| format!("{name} = {value}"))
    });
    let shown: Vec<String> = shown.take(COLUMNS_SHOWN).collect();
    if shown.is_empty() { "no values".to_owned() } else { shown.join(", ") }
}
