//! A database that takes part in a move, and how its steps are run.

use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::{MoveRequest, Standing, conflict};
use crate::admin::Admin;
use crate::store::Store;
use crate::{Error, ErrorKind, Fleet, FleetDatabase};

/// How long a step pauses before it looks again at what it waits for.
const PAUSE: Duration = Duration::from_millis(200);
/// The answer of a step that has done a chunk, and can continue at once.
const MORE: &str = "more rows";

/// The source or the target.
pub(super) struct Side<'a> {
    pub(super) name: String,
    pub(super) store: Store,
    request: MoveRequest<'a>,
}

impl<'a> Side<'a> {
    pub(super) fn new(
        main: &Admin,
        fleet: &[FleetDatabase],
        name: &str,
        request: MoveRequest<'a>,
    ) -> Result<Self, Error> {
        let store = main.store.acting("tenant.move", format!("to {}", request.to));
        let store = match fleet.iter().find(|listed| listed.name() == name) {
            Some(listed) => store.sibling(listed.database()),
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

    /// Returns the path under which a fleet's listener serves the sources of this database.
    pub(super) fn incoming_path(&self) -> String {
        format!("/db/{}/incoming", self.name)
    }

    /// Reports progress to the operator.
    pub(super) fn tell(&self, line: &str) {
        (self.request.progress)(line);
    }

    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        step: &str,
        plan: &Value,
    ) -> Result<T, Error> {
        self.store.move_step(step, plan).await.map_err(|error| self.explain(&error))
    }

    pub(super) async fn standing(&self) -> Result<Standing, Error> {
        self.ask("standing", &json!({"tenant": self.request.tenant})).await
    }

    pub(super) async fn import(&self, export: &RawValue) -> Result<(), Error> {
        self.wait(async || {
            let imported = self.store.import(export.get()).await;
            self.retry_locks(imported.map(|()| None))
        })
        .await
    }

    /// Runs a step to its end. The request's patience applies to each chunk of it separately.
    pub(super) async fn step(&self, step: &str, plan: &Value) -> Result<(), Error> {
        let mut has_more = true;
        while has_more {
            self.wait(async || {
                let answer = self.retry_locks(self.store.move_step(step, plan).await)?;
                has_more = answer.as_deref() == Some(MORE);
                Ok(answer.filter(|_| !has_more))
            })
            .await?;
        }
        Ok(())
    }

    /// Calls `obstacle` until it returns `None`, or the request's patience runs out.
    pub(super) async fn wait(
        &self,
        mut obstacle: impl AsyncFnMut() -> Result<Option<String>, Error>,
    ) -> Result<(), Error> {
        let started = Instant::now();
        let mut told = String::new();

        while let Some(what) = obstacle().await? {
            if started.elapsed() >= self.request.patience {
                let message = format!("{}: gave up waiting for {what}", self.name);
                return Err(conflict(message, "repeat the command to continue"));
            } else if what != told {
                self.tell(&format!("{}: waiting for {what}", self.name));
                told = what;
            }
            tokio::time::sleep(PAUSE).await;
        }
        Ok(())
    }

    /// Turns a lock that was not granted into something to wait for.
    fn retry_locks(&self, answer: Result<Option<String>, Error>) -> Result<Option<String>, Error> {
        match answer {
            Err(error) if matches!(error.sqlstate(), Some("55P03" | "40P01")) => {
                Ok(Some("open transactions that use events or jobs".to_owned()))
            }
            answer => answer.map_err(|error| self.explain(&error)),
        }
    }

    pub(super) fn explain(&self, error: &Error) -> Error {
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
