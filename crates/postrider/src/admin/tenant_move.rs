//! Moves a tenant between two databases of a fleet.
//!
//! 1. The target, then the source, hold the tenant's work. Writers continue.
//! 2. The application, or Citus, moves the tenant's data and writes. No handler changes it then.
//! 3. The source refuses new work, and the tenant's rows are copied to the target.
//! 4. The source removes the originals. The target releases the copies, ahead of its newer work.
//!
//! Every step consists of short transactions, and can be repeated. The target's row is the first to
//! be written and the last to be finished, so it identifies an unfinished move.

mod side;
mod survey;

use std::fmt;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Value, json};
use uuid::Uuid;

use self::side::Side;
use super::Admin;
use crate::store::tenant_move::MoveLock;
use crate::{Error, ErrorKind, Fleet, FleetDatabase};

/// The target's [`Progress::pass`] once all rows are copied.
const COPIED: &str = "copied";
/// How many databases are searched for the tenant at once.
const SEARCHES_MAX: usize = 8;
/// How often a long copy reports its progress.
const TELL_EVERY: Duration = Duration::from_secs(5);

/// What `postrider tenants move` asks for.
#[derive(Debug, Clone, Copy)]
pub struct MoveRequest<'a> {
    /// The tenant.
    pub tenant: &'a str,
    /// The source's name, which is otherwise searched for.
    pub from: Option<&'a str>,
    /// The target's name.
    pub to: &'a str,
    /// How long a step waits for running jobs and open transactions.
    pub patience: Duration,
    /// Is told what a step waits for.
    pub progress: fn(&str),
}

/// How far a move had come when it was opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MoveStage {
    /// The source holds nothing yet.
    New,
    /// Both databases hold the tenant's work.
    Holding,
    /// The tenant's writes go to the target.
    Switched,
}

/// A row of `tenant_move`.
#[derive(Debug, Serialize, Deserialize)]
struct Plan {
    id: Uuid,
    tenant: String,
    shard: Option<i64>,
    source: String,
    target: String,
    is_target: bool,
    switched_at: Option<String>,
    #[serde(default)]
    is_releasing: bool,
    #[serde(flatten)]
    progress: Progress,
}

/// How far a database has come in its current step.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Progress {
    pass: Option<String>,
    after_key: Option<String>,
}

/// What the command reads of an export.
#[derive(Deserialize)]
struct Page {
    rows: Vec<IgnoredAny>,
    next: Progress,
}

/// What a database knows of a tenant.
#[derive(Deserialize)]
struct Standing {
    unfinished: Option<Plan>,
    finished: Option<Plan>,
    holds_work: bool,
    has_trace: bool,
}

/// A new or unfinished move, which no other command works on.
pub struct TenantMove<'a> {
    plan: Plan,
    stage: MoveStage,
    source: Side<'a>,
    target: Side<'a>,
    lock: MoveLock,
    allows_differences: bool,
}

impl fmt::Debug for TenantMove<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.plan.fmt(f)
    }
}

impl<'a> TenantMove<'a> {
    /// Plans a move or finds an unfinished one. Returns `None` if the tenant has already arrived.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] for an unknown database; [`ErrorKind::Conflict`] if the source is
    /// unclear, or if either database takes part in another move.
    pub async fn open(
        main: &Admin,
        fleet: &[FleetDatabase],
        request: MoveRequest<'a>,
    ) -> Result<Option<Self>, Error> {
        let MoveRequest { tenant, from, to, .. } = request;
        let side = |name: &str| Side::new(main, fleet, name, request);
        let target = side(to)?;

        let lock = main.store.move_lock().await?;
        let other = || "another command that moves a tenant there".to_owned();
        target.wait(async || Ok((!lock.try_take(&main.store, to).await?).then(other))).await?;

        let placement: Option<(i64, String)> =
            side(Fleet::MAIN)?.ask("placement", &json!({"tenant": tenant})).await?;
        let (shard, node) = placement.unzip();
        if shard.is_some() && !to.starts_with("node-") {
            return Err(conflict("on Citus, tenants live on the workers", "name one: --to node-2"));
        }

        let has_switched = node.as_deref() == Some(to);
        let there = target.standing().await?;
        let has_arrived = shard.is_none() && there.finished.is_some_and(|last| last.is_target);
        let plan = match there.unfinished {
            Some(plan) if plan.is_target && plan.tenant == tenant => plan,
            Some(other) => return Err(other.in_the_way()),
            None if has_switched || has_arrived => return Ok(None),
            None => {
                let source = match node.or(from.map(str::to_owned)) {
                    Some(name) => name,
                    None => find_source(main, fleet, request).await?,
                };
                Plan::new(request, source, shard)
            }
        };

        if from.is_some_and(|from| from != plan.source) {
            return Err(conflict(format!("the tenant is in {}", plan.source), "leave out --from"));
        } else if plan.source == to {
            return Ok(None);
        }

        let source = side(&plan.source)?;
        let stage = plan.stage(source.standing().await?, has_switched)?;
        Ok(Some(Self { plan, stage, source, target, lock, allows_differences: false }))
    }

    /// Returns the source's name.
    #[must_use]
    pub fn source(&self) -> &str {
        &self.plan.source
    }

    /// Returns how far the move had come.
    #[must_use]
    pub fn stage(&self) -> MoveStage {
        self.stage
    }

    /// Returns the tenant's shard on Citus.
    #[must_use]
    pub fn shard(&self) -> Option<i64> {
        self.plan.shard
    }

    /// Lets the move go on although the target has other declarations or pauses than the source.
    /// It must still have the subscriptions and job kinds.
    #[must_use]
    pub fn allowing_differences(self) -> Self {
        Self { allows_differences: true, ..self }
    }

    /// Holds the tenant's work in both databases, and waits for its running jobs.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] if the tenant would fare otherwise in the target, or has something
    /// that cannot move; [`ErrorKind::Configuration`] without the master key of its endpoints.
    /// These come before the hold. Also [`ErrorKind::Conflict`] if patience runs out.
    pub async fn hold(&self) -> Result<(), Error> {
        let Self { source, target, .. } = self;
        let sources = survey::prepare(self).await?;

        let plan = self.request();
        target.step("begin", &plan).await?;
        self.begin_in_source().await?;

        let export: Box<RawValue> = source.ask("export_sources", &plan).await?;
        target.import(&export).await?;
        for name in sources {
            let to = target.incoming_path();
            source.tell(&format!("when you switch, have the sender of `{name}` use {to}/{name}"));
        }
        source.step("freeze", &plan).await
    }

    /// Has Citus move the tenant's shard, if it has one.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] if Citus refuses.
    pub async fn move_shard(&self, blocks_writes: bool) -> Result<(), Error> {
        let Some(shard) = self.shard() else { return Ok(()) };
        let mode = if blocks_writes { "block_writes" } else { "auto" };
        self.lock.move_shard(shard, &self.plan.target, mode).await
    }

    /// Moves the held work and releases it. The tenant's writes must go to the target by now.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] if patience runs out, or an error of either database.
    pub async fn finish(&self) -> Result<(), Error> {
        let plan = self.request();
        let unfinished = self.source.standing().await?.unfinished;

        if let Some(own) = unfinished.filter(|own| own.id == self.plan.id) {
            // Citus may have moved the shard although the hold was interrupted.
            if own.switched_at.is_none() {
                self.begin_in_source().await?;
                self.source.step("freeze", &plan).await?;
            }
            self.source.step("switch", &plan).await?;
            self.copy().await?;
            self.end_jobs().await?;
            self.source.step("leave", &plan).await?;
        }

        self.target.step("release", &plan).await
    }

    /// Releases the tenant's work in the source.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] once the tenant has written to the target.
    pub async fn cancel(&self) -> Result<(), Error> {
        let is_used = self.stage == MoveStage::Holding && self.target.standing().await?.holds_work;
        if is_used || self.stage == MoveStage::Switched {
            let message = format!("the tenant has already switched to {}", self.target.name);
            return Err(conflict(message, "finish this move, then move it back"));
        }

        self.source.step("cancel", &self.request()).await?;
        self.target.step("cancel", &self.request()).await
    }

    /// Returns the argument of a step in SQL. `in_steps` asks the step to return after each chunk.
    fn request(&self) -> Value {
        let mut plan = json!(self.plan);
        plan["in_steps"] = json!(true);
        plan
    }

    async fn begin_in_source(&self) -> Result<(), Error> {
        let mut plan = self.request();
        plan["is_target"] = json!(false);
        self.source.step("begin", &plan).await
    }

    /// Copies the tenant's rows, from where the target has got to.
    async fn copy(&self) -> Result<(), Error> {
        let reached = self.target.standing().await?.unfinished;
        let mut progress = reached.map(|plan| plan.progress).unwrap_or_default();
        let mut told = Instant::now();
        let mut rows = 0;

        while progress.pass.as_deref() != Some(COPIED) {
            let export: Box<RawValue> = self.source.ask("export_next", &json!(progress)).await?;
            self.target.import(&export).await?;

            let page: Page = serde_json::from_str(export.get()).map_err(|error| {
                Error::new(ErrorKind::Bug, "an export of a move is malformed").with_source(error)
            })?;
            progress = page.next;
            rows += page.rows.len();
            if told.elapsed() >= TELL_EVERY {
                self.target.tell(&format!("copying: {rows} rows so far"));
                told = Instant::now();
            }
        }

        self.target.tell(&format!("copied {rows} rows"));
        Ok(())
    }

    /// Ends the originals of the unfinished jobs, each with the id of its copy.
    async fn end_jobs(&self) -> Result<(), Error> {
        let mut after = 0;
        loop {
            let request = json!({"after": after});
            let jobs: Vec<(i64, i64)> = self.target.ask("copied_jobs", &request).await?;
            let Some(&(last, _)) = jobs.last() else { return Ok(()) };
            self.source.step("end_jobs", &json!({"id": self.plan.id, "jobs": jobs})).await?;
            after = last;
        }
    }
}

/// Returns the only database that has something of the tenant, and that it has not left.
async fn find_source(
    main: &Admin,
    fleet: &[FleetDatabase],
    request: MoveRequest<'_>,
) -> Result<String, Error> {
    let names = fleet.iter().map(FleetDatabase::name).chain([Fleet::MAIN]);
    let searches = stream::iter(names).map(async |name| {
        let known = Side::new(main, fleet, name, request)?.standing().await?;
        let is_there = known.finished.map_or(known.has_trace, |last| last.is_target);
        Ok::<_, Error>(is_there.then_some(name))
    });

    let hint = "name its database with --from";
    let found = searches.buffered(SEARCHES_MAX).try_collect::<Vec<_>>().await;
    match Vec::from_iter(found.map_err(|error| error.with_hint(hint))?.into_iter().flatten())[..] {
        [only] => Ok(only.to_owned()),
        [] => Err(conflict("no database has recent work of the tenant", hint)),
        [one, two, ..] => Err(conflict(format!("both {one} and {two} know the tenant"), hint)),
    }
}

impl Plan {
    fn new(request: MoveRequest<'_>, source: String, shard: Option<i64>) -> Self {
        Self {
            id: Uuid::new_v4(),
            tenant: request.tenant.to_owned(),
            shard,
            source,
            target: request.to.to_owned(),
            is_target: true,
            switched_at: None,
            is_releasing: false,
            progress: Progress::default(),
        }
    }

    /// Returns how far this move has come, by what its source knows. `has_switched` is whether
    /// Citus already sends the tenant's writes to the target.
    fn stage(&self, in_source: Standing, has_switched: bool) -> Result<MoveStage, Error> {
        match (in_source.unfinished, in_source.finished) {
            (_, Some(last)) if last.id == self.id => Ok(MoveStage::Switched),
            (Some(other), _) if other.id != self.id => Err(other.in_the_way()),
            (Some(own), _) if own.switched_at.is_some() || has_switched => Ok(MoveStage::Switched),
            (Some(_), _) => Ok(MoveStage::Holding),
            (None, Some(last)) if !last.is_target && self.shard.is_none() => {
                let message = format!("the tenant has left {} for {}", last.source, last.target);
                Err(conflict(message, "name its present database with --from"))
            }
            (None, _) if self.progress.pass.is_some() && !self.is_releasing => {
                let message =
                    format!("{} has copies from a move that was cancelled in SQL", self.target);
                let hint = "remove them first; see \"If the new database is lost\" in the manual";
                Err(conflict(message, hint))
            }
            (None, _) => Ok(MoveStage::New),
        }
    }

    fn in_the_way(&self) -> Error {
        let Self { tenant, source, target, .. } = self;
        let message = format!("the move of `{tenant}` from {source} to {target} is unfinished");
        conflict(message, "finish or cancel it first: a database takes part in one move at a time")
    }
}

fn conflict(message: impl Into<String>, hint: &str) -> Error {
    Error::new(ErrorKind::Conflict, message).with_hint(hint)
}
