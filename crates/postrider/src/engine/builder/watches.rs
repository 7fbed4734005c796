//! Makes the watches of a database match those that an app declares.
//!
//! A watch that is as declared is left alone, so a start usually locks no table.

use std::collections::HashSet;

use super::EngineBuilder;
use super::versions::Comparison;
use crate::model::watch::{Watch, WatchDeclaration, WatchReport, WatchState};
use crate::store::{Store, missing_table};
use crate::{Error, ErrorKind};

pub(super) const OWNER_HINT: &str =
    "store the declarations as the owner of the schema and the table, before the workers start";

impl EngineBuilder {
    pub(super) fn check_watches(&self) -> Result<(), Error> {
        let mut seen = HashSet::new();
        for WatchDeclaration { watch, .. } in &self.app.watches {
            if !seen.insert((&watch.table, &watch.event_type)) {
                let message = format!("{} is declared twice", describe(watch));
                return Err(Error::new(ErrorKind::Configuration, message));
            }
        }
        Ok(())
    }

    /// Creates, changes and repairs the declared watches, and returns their ids.
    pub(super) async fn store_watches(
        &self,
        store: &Store,
        comparison: &Comparison<'_>,
        is_in_fleet: bool,
    ) -> Result<Vec<i32>, Error> {
        if self.app.watches.is_empty() {
            return Ok(Vec::new());
        }

        let known = store.watches().await?;
        let mut ids = Vec::new();
        for declared in &self.app.watches {
            match self.store_watch(store, declared, &known, comparison).await {
                Ok(id) => ids.push(id),
                // Not every database of a fleet needs to have the application's tables.
                Err(error) if is_in_fleet && is_missing_table(&error) => {
                    tracing::warn!("not watched in this database: {error}");
                }
                Err(error) => return Err(error.prefixed(&describe(&declared.watch))),
            }
        }
        Ok(ids)
    }

    async fn store_watch(
        &self,
        store: &Store,
        declared: &WatchDeclaration,
        known: &[WatchReport],
        comparison: &Comparison<'_>,
    ) -> Result<i32, Error> {
        let Some(table) = store.full_table_name(&declared.watch.table).await? else {
            return Err(missing_table(&declared.watch.table));
        };
        let mut declared = declared.clone();
        declared.watch.table = table;
        let mut seen = HashSet::new();
        if let Some(columns) = &mut declared.watch.columns {
            columns.retain(|column| seen.insert(column.clone()));
        }

        match known.iter().find(|report| report.is_for(&declared.watch)) {
            Some(report) => self.update_watch(store, &declared, report, comparison).await,
            None => create(store, &declared).await,
        }
    }

    async fn update_watch(
        &self,
        store: &Store,
        declared: &WatchDeclaration,
        stored: &WatchReport,
        comparison: &Comparison<'_>,
    ) -> Result<i32, Error> {
        let watch = &declared.watch;
        if stored.tombstones && declared.tombstones.is_none() {
            tracing::warn!(
                "{} keeps its tombstones, which its declaration does not name; declare \
                 `tombstones` as true to keep them, or as false to end them",
                describe(watch)
            );
        }

        // `rewatch` may have taken `named_only` away, without which the events are the same.
        let mut comparable = stored.comparable_declaration(declared);
        let lacks_named_only = watch.named_only && !comparable.watch.named_only;
        comparable.watch.named_only |= watch.named_only;
        let has_changed = comparable != *declared;
        if has_changed {
            let versions = comparison.of_type(&watch.event_type);
            comparison.warn_of_difference(&describe(watch), "its event type's", versions);
        }

        // A disabled trigger is an operator's doing, and stays.
        let is_broken = matches!(stored.info.state, WatchState::Lost | WatchState::Partial);
        let needs_update = has_changed || lacks_named_only || is_broken;
        if !needs_update || self.has_older_type(store, &watch.event_type).await? {
            return Ok(stored.info.id);
        }

        // A worker that restarts during a deployment must not fail because of the newer watch.
        if !store.may_watch().await? {
            tracing::warn!("{} is not as declared; {OWNER_HINT}", describe(watch));
            return Ok(stored.info.id);
        }

        match replace(store, declared, stored).await {
            Ok(id) => warn_of_gap(store, watch, stored).await.map(|()| id),
            Err(error) if has_changed => Err(error),
            Err(error) if !is_broken && error.field() != Some("named_only") => Err(error),
            Err(error) => {
                let problem = if is_broken {
                    "misses changes, and was not repaired"
                } else {
                    "cannot have named_only; remove that option from its declaration"
                };
                tracing::warn!(%error, "{} {problem}", describe(watch));
                Ok(stored.info.id)
            }
        }
    }

    /// Whether newer code has declared a higher version of a type than this engine does.
    async fn has_older_type(&self, store: &Store, name: &str) -> Result<bool, Error> {
        let Some(own) = self.types.iter().find(|own| own.name.as_str() == name) else {
            return Ok(false);
        };
        let types = store.types().await?;
        Ok(types.iter().any(|stored| stored.name == own.name && stored.version > own.version))
    }
}

async fn create(store: &Store, declared: &WatchDeclaration) -> Result<i32, Error> {
    require_owner(store).await?;
    store.watch(declared).await
}

/// Fails unless this role may create the watch or the timer that is missing.
pub(super) async fn require_owner(store: &Store) -> Result<(), Error> {
    if store.may_watch().await? {
        return Ok(());
    }
    let message = "it does not exist, and only the owner can create it";
    Err(Error::new(ErrorKind::Configuration, message).with_hint(OWNER_HINT))
}

async fn replace(
    store: &Store,
    declared: &WatchDeclaration,
    stored: &WatchReport,
) -> Result<i32, Error> {
    // The watch would otherwise stay on the table that was replaced, beside a second one.
    if stored.is_replaced() {
        store.rewatch(&declared.watch.table, None).await?;
    }
    store.watch(declared).await
}

/// Warns if a watch that was missing changes no longer is, because its alert ends with that.
async fn warn_of_gap(store: &Store, watch: &Watch, before: &WatchReport) -> Result<(), Error> {
    if !before.loses_changes() {
        return Ok(());
    }

    if store.watches().await?.iter().any(|now| now.is_for(watch) && !now.loses_changes()) {
        let Watch { table, event_type, .. } = watch;
        tracing::warn!(
            problem = before.problem,
            "{} is repaired, but the changes that it has missed have no events; to record the \
             rows as they are now, run: postrider watch '{table}' {event_type} --snapshot=again",
            describe(watch)
        );
    }
    Ok(())
}

pub(super) fn is_missing_table(error: &Error) -> bool {
    // Errors about an existing table come from the SQL function, and so have a SQLSTATE.
    error.field() == Some("table") && error.sqlstate().is_none()
}

fn describe(watch: &Watch) -> String {
    format!("the watch on {} for {}", watch.table, watch.event_type)
}
