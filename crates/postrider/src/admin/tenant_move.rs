//! Moves a tenant between two databases of a fleet.
//!
//! 1. The target, then the source, hold the tenant's work. Writers continue.
//! 2. The application, or Citus, moves the tenant's data and writes. No handler changes it then.
//! 3. The source refuses new work, and what it holds is copied to the target.
//! 4. The source ends the originals. The target releases the copies, ahead of its newer work.
//!
//! Every step can be repeated. The target's row is the first to be written and the last to be
//! finished, so it identifies an unfinished move.

use std::fmt;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Value, json};
use uuid::Uuid;

use super::Admin;
use crate::store::Store;
use crate::store::tenant_move::{Copied, MoveLock};
use crate::webhook::DELIVERY;
use crate::{Error, ErrorKind, Fleet, FleetDatabase};

/// The most rows that one transaction copies.
const ROWS_MAX: usize = 500;
/// How many databases are searched for the tenant at once.
const SEARCHES_MAX: usize = 8;
const PAUSE: Duration = Duration::from_millis(200);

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
}

/// What a database knows of a tenant.
#[derive(Deserialize)]
struct Standing {
    unfinished: Option<Plan>,
    finished: Option<Plan>,
    holds_work: bool,
    has_trace: bool,
}

/// A database that takes part.
struct Side<'a> {
    name: String,
    store: Store,
    request: MoveRequest<'a>,
}

/// A new or unfinished move, which no other command works on.
pub struct TenantMove<'a> {
    plan: Plan,
    stage: MoveStage,
    source: Side<'a>,
    target: Side<'a>,
    lock: MoveLock,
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
        let (target, lock) = (side(to)?, main.store.move_lock().await?);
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
                let (id, tenant, target) = (Uuid::new_v4(), tenant.to_owned(), to.to_owned());
                Plan { id, tenant, shard, source, target, is_target: true, switched_at: None }
            }
        };
        if from.is_some_and(|from| from != plan.source) {
            return Err(conflict(format!("the tenant is in {}", plan.source), "leave out --from"));
        } else if plan.source == to {
            return Ok(None);
        }
        let source = side(&plan.source)?;
        let Standing { unfinished, finished, .. } = source.standing().await?;
        let stage = match (unfinished, finished) {
            (_, Some(last)) if last.id == plan.id => MoveStage::Switched,
            (Some(other), _) if other.id != plan.id => return Err(other.in_the_way()),
            (Some(own), _) if own.switched_at.is_some() => MoveStage::Switched,
            (Some(_), _) if has_switched => MoveStage::Switched,
            (Some(_), _) => MoveStage::Holding,
            (None, Some(last)) if !last.is_target && shard.is_none() => {
                let message = format!("the tenant has left {} for {}", last.source, last.target);
                return Err(conflict(message, "name its present database with --from"));
            }
            (None, _) => MoveStage::New,
        };
        Ok(Some(Self { plan, stage, source, target, lock }))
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

    /// Holds the tenant's work in both databases, and waits for its running jobs.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] if the target lacks subscriptions, or if patience runs out;
    /// [`ErrorKind::Configuration`] without the master key of the tenant's endpoints.
    pub async fn hold(&self) -> Result<(), Error> {
        let (Self { source, target, .. }, mut plan) = (self, json!(self.plan));
        let mut needed: Vec<String> = source.ask("needs", &plan).await?;
        if needed.iter().any(|name| name == DELIVERY) {
            target.store.set_up_endpoints().await?;
        }
        let present: Vec<String> = target.ask("needs", &plan).await?;
        needed.retain(|name| !present.contains(name));
        if !needed.is_empty() {
            let names = needed[..needed.len().min(10)].join(", ");
            let message = format!("{} lacks subscriptions or job kinds: {names}", target.name);
            return Err(conflict(message, "declare them there, or delete them in the source"));
        }
        source.store.check_moving_secrets(&target.store, &self.plan.tenant, self.shard()).await?;
        target.step("begin", &plan).await?;
        plan["is_target"] = json!(false);
        source.step("begin", &plan).await?;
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
        let mut plan = json!(self.plan);
        if self.source.standing().await?.unfinished.is_some_and(|own| own.id == self.plan.id) {
            self.source.step("switch", &plan).await?;
            self.copy("endpoint").await?;
            self.copy("event").await?;
            plan["jobs"] = json!(self.copy("job").await?);
            self.copy("group").await?;
            self.source.step("leave", &plan).await?;
        }
        self.target.step("release", &json!(self.plan)).await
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
        self.source.step("cancel", &json!(self.plan)).await?;
        self.target.step("cancel", &json!(self.plan)).await
    }

    async fn copy(&self, kind: &str) -> Result<Vec<Copied>, Error> {
        let request = json!({"kind": kind, "tenant": self.plan.tenant, "shard": self.shard()});
        let ids: Vec<i64> = self.source.ask("list", &request).await?;
        let mut copied = Vec::new();
        while let Some(next) = ids[copied.len()..].chunks(ROWS_MAX).next() {
            let export: Box<RawValue> =
                self.source.ask("export", &json!({"kind": kind, "ids": next})).await?;
            let imported = self.target.store.import(export.get()).await;
            copied.extend(imported.map_err(|error| self.target.explain(&error))?);
            (self.target.request.progress)(&format!("{kind}s: {} of {}", copied.len(), ids.len()));
        }
        Ok(copied)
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

impl<'a> Side<'a> {
    fn new(
        main: &Admin,
        fleet: &[FleetDatabase],
        name: &str,
        request: MoveRequest<'a>,
    ) -> Result<Self, Error> {
        let store = main.store.acting("tenant.move", format!("to {}", request.to));
        let store = match fleet.iter().find(|listed| listed.name() == name) {
            Some(listed) => store.sibling(listed.database())?,
            None if name == Fleet::MAIN => store,
            None => {
                let side = if name == request.to { "target" } else { "source" };
                let message = format!("the {side} is not a database of the fleet");
                return Err(Error::new(ErrorKind::NotFound, message)
                    .with_hint("use a name from `postrider fleet status --all`"));
            }
        };
        Ok(Self { name: name.to_owned(), store, request })
    }

    async fn ask<T: DeserializeOwned>(&self, step: &str, plan: &Value) -> Result<T, Error> {
        self.store.move_step(step, plan).await.map_err(|error| self.explain(&error))
    }

    async fn standing(&self) -> Result<Standing, Error> {
        self.ask("standing", &json!({"tenant": self.request.tenant})).await
    }

    /// Repeats a step until it has got its locks, and has nothing left to wait for.
    async fn step(&self, step: &str, plan: &Value) -> Result<(), Error> {
        self.wait(async || match self.store.move_step(step, plan).await {
            Err(error) if matches!(error.sqlstate(), Some("55P03" | "40P01")) => {
                Ok(Some("open transactions that use events or jobs".to_owned()))
            }
            answer => answer.map_err(|error| self.explain(&error)),
        })
        .await
    }

    async fn wait(
        &self,
        obstacle: impl AsyncFn() -> Result<Option<String>, Error>,
    ) -> Result<(), Error> {
        let (started, mut told) = (Instant::now(), String::new());
        while let Some(what) = obstacle().await? {
            if started.elapsed() >= self.request.patience {
                let message = format!("{}: gave up waiting for {what}", self.name);
                return Err(conflict(message, "repeat the command to continue"));
            } else if what != told {
                (self.request.progress)(&format!("{}: waiting for {what}", self.name));
                told = what;
            }
            tokio::time::sleep(PAUSE).await;
        }
        Ok(())
    }

    fn explain(&self, error: &Error) -> Error {
        let named = error.in_database(&self.name);
        match error.sqlstate() {
            Some("42501") => named.with_hint("connect as the owner of the schema"),
            Some("3F000" | "42883") => {
                named.with_hint("run `postrider migrate` on the fleet, or `citus install`")
            }
            _ => named,
        }
    }
}

impl Plan {
    fn in_the_way(&self) -> Error {
        let Self { tenant, source, target, .. } = self;
        let message = format!("the move of `{tenant}` from {source} to {target} is unfinished");
        conflict(message, "finish or cancel it first: a database takes part in one move at a time")
    }
}

fn conflict(message: impl Into<String>, hint: &str) -> Error {
    Error::new(ErrorKind::Conflict, message).with_hint(hint)
}
