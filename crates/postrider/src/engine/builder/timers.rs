//! Makes the timers of a database match those that an app declares.
//!
//! A timer that is as declared is left alone, so a start usually locks no table.

use std::collections::HashSet;
use std::time::{Duration, Instant};

use super::EngineBuilder;
use super::versions::Comparison;
use super::watches::{OWNER_HINT, is_missing_table, require_owner};
use crate::admin::Admin;
use crate::model::timer::{Timer, TimerReport};
use crate::model::watch::{WatchSnapshot, WatchState};
use crate::store::{Store, StoredSubscription, missing_table};
use crate::{Error, ErrorKind, Subscription};

const PROGRESS_EVERY: Duration = Duration::from_secs(10);

impl EngineBuilder {
    pub(super) fn check_timers(&self) -> Result<(), Error> {
        let mut seen = HashSet::new();
        match self.app.timers.iter().find(|timer| !seen.insert(&timer.kind)) {
            Some(timer) => {
                let message = format!("{} is declared twice", describe(timer));
                Err(Error::new(ErrorKind::Configuration, message)
                    .with_hint("a kind has one timer; declare a second kind for the other"))
            }
            None => Ok(()),
        }
    }

    /// Creates, changes and repairs the declared timers, and returns their ids.
    pub(super) async fn store_timers(
        &self,
        store: &Store,
        handled: &[Subscription],
        comparison: &Comparison<'_>,
        is_in_fleet: bool,
    ) -> Result<Vec<i32>, Error> {
        let mut ids = Vec::new();
        for timer in &self.app.timers {
            let kind = handled.iter().find(|kind| kind.name == timer.kind);
            match self.store_timer(store, timer, kind, comparison).await {
                Ok(id) => ids.extend(id),
                // Not every database of a fleet needs to have the application's tables.
                Err(error) if is_in_fleet && is_missing_table(&error) => {
                    tracing::warn!("no timer in this database: {error}");
                }
                Err(error) => return Err(error.prefixed(&describe(timer))),
            }
        }
        Ok(ids)
    }

    /// Stores one timer. `kind` is its job kind, if this engine handles that.
    async fn store_timer(
        &self,
        store: &Store,
        declared: &Timer,
        kind: Option<&Subscription>,
        comparison: &Comparison<'_>,
    ) -> Result<Option<i32>, Error> {
        let stored = store.timer(&declared.kind).await?;
        // The worker that handles the kind has its version, and stores it before the timer.
        if kind.is_none() && self.app.other_handlers.contains(&declared.kind) {
            return Ok(stored.map(|stored| stored.id));
        }

        let Some(table) = store.full_table_name(&declared.table).await? else {
            return Err(missing_table(&declared.table));
        };
        let timer = Timer { table, ..declared.clone() };

        let Some(stored) = stored else {
            require_owner(store).await?;
            return set(store, &timer).await;
        };
        if stored.comparable_with(&timer) != timer {
            let versions = comparison.of_subscription(&timer.kind);
            comparison.warn_of_difference(&describe(&timer), "its job kind's", versions);
        }
        if !is_outdated(store, kind, &stored).await? {
            update(store, &timer, &stored).await?;
        }
        Ok(Some(stored.id))
    }

    /// Returns the declared timers whose tables exist, with the full names of those.
    pub(super) async fn timers_in(&self, store: &Store) -> Result<Vec<Timer>, Error> {
        let mut timers = Vec::new();
        for declared in &self.app.timers {
            let table = store.full_table_name(&declared.table).await?;
            timers.extend(table.map(|table| Timer { table, ..declared.clone() }));
        }
        Ok(timers)
    }

    /// Says for a rehearsal what a start would do about the timers that differ from the stored
    /// ones.
    pub(super) async fn remarks_on_timers(
        &self,
        store: &Store,
        kinds: &[StoredSubscription],
    ) -> Result<Vec<String>, Error> {
        let mut remarks = Vec::new();
        for timer in self.timers_in(store).await? {
            let Some(stored) = store.timer(&timer.kind).await? else { continue };
            let comparable = stored.comparable_with(&timer);
            if comparable == timer {
                continue;
            }

            let own = self.subscriptions.iter().find(|own| own.0.name == timer.kind);
            let kind = kinds.iter().find(|kind| kind.is_named(&timer.kind));
            let is_older =
                own.zip(kind).is_some_and(|(own, kind)| own.0.version < kind.declared.version);
            let what = describe(&timer);
            remarks.push(if is_older {
                let differences = comparable.differences_from(&timer);
                format!("{what} would stay as a higher version has set it: {differences}")
            } else {
                let differences = timer.differences_from(&comparable);
                format!("{what} would change, and its waiting jobs with it: {differences}")
            });
        }
        Ok(remarks)
    }
}

/// Whether newer code has declared a higher version of a timer's kind than this engine does.
async fn is_outdated(
    store: &Store,
    own: Option<&Subscription>,
    timer: &TimerReport,
) -> Result<bool, Error> {
    let Some(own) = own else { return Ok(false) };
    let mut kinds = store.subscriptions().await?.into_iter().map(|stored| stored.declared);
    Ok(kinds.any(|stored| stored.name == timer.declared.kind && stored.version > own.version))
}

async fn update(store: &Store, timer: &Timer, stored: &TimerReport) -> Result<(), Error> {
    let has_changed = stored.comparable_with(timer) != *timer;
    let needs_repair = match stored.state {
        WatchState::Lost | WatchState::Partial => true,
        // A disabled trigger is an operator's doing, and stays.
        WatchState::Disabled => false,
        _ => !stored.covers_existing_rows() || store.is_timer_altered(stored.id).await?,
    };
    if !(has_changed || needs_repair) {
        return Ok(());
    }

    // A worker that restarts during a deployment must not fail because of the newer timer.
    if !store.may_watch().await? {
        tracing::warn!("{} is not as declared; {OWNER_HINT}", describe(timer));
        return Ok(());
    }

    match set(store, timer).await {
        Err(error) if !has_changed => {
            tracing::warn!(%error, "{} misses rows, and was not repaired", describe(timer));
            Ok(())
        }
        result => result.map(drop),
    }
}

/// Sets a timer and the jobs of its existing rows. Returns its id, unless it is deleted meanwhile.
async fn set(store: &Store, timer: &Timer) -> Result<Option<i32>, Error> {
    store.set_timer(timer).await?;
    let Some(stored) = store.timer(&timer.kind).await? else { return Ok(None) };

    let mut logged_at = Instant::now();
    let progress = |snapshot: &WatchSnapshot| {
        if logged_at.elapsed() >= PROGRESS_EVERY {
            tracing::warn!(rows = snapshot.rows, "the start waits for {}", describe(timer));
            logged_at = Instant::now();
        }
    };
    Admin::of_engine(store.clone()).cover_existing_rows(&stored, progress).await?;
    Ok(Some(stored.id))
}

fn describe(timer: &Timer) -> String {
    format!("the timer of {}", timer.kind)
}
