//! Timers: jobs that track a column of a table.

use super::Admin;
use super::watches::PAUSE;
use crate::model::app::Label;
use crate::model::timer::{Timer, TimerReport};
use crate::model::watch::WatchSnapshot;
use crate::{Error, ErrorKind};

/// How many jobs of a deleted timer are cancelled in one transaction.
const CANCELLED_MAX: i32 = 1000;

impl Admin {
    /// Sets the timer of a job kind, replacing any that it has, and returns when the existing rows
    /// have their jobs. `progress` is called on the way. After an interruption, call it again.
    ///
    /// It takes the privileges of [`Admin::watch`], and SELECT and UPDATE on the table.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`], with a hint, for an invalid table, column or template, and
    /// [`ErrorKind::UndeclaredKind`].
    pub async fn set_timer(
        &self,
        timer: &Timer,
        progress: impl FnMut(&WatchSnapshot) + Send,
    ) -> Result<TimerReport, Error> {
        self.store.acting("timer.set", format!("timer/{}", timer.kind)).set_timer(timer).await?;
        let stored = self.require_timer(&timer.kind).await?;
        self.store.take_from_apps(&[Label::Watch(stored.id)]).await?;

        self.cover_existing_rows(&stored, progress).await?;
        self.require_timer(&timer.kind).await
    }

    /// Returns the statements with which [`Admin::set_timer`] would create its triggers.
    ///
    /// # Errors
    /// See [`Admin::set_timer`].
    pub async fn timer_preview(&self, timer: &Timer) -> Result<Vec<String>, Error> {
        self.store.timer_preview(timer).await
    }

    /// Deletes the timer of a job kind and cancels its waiting jobs, whose number it returns. After
    /// an interruption, call it again.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the kind has neither a timer nor such jobs.
    pub async fn delete_timer(&self, kind: &str) -> Result<i64, Error> {
        let store = self.store.acting("timer.delete", format!("timer/{kind}"));
        let existed = store.delete_timer(kind).await?;

        let mut cancelled = 0;
        loop {
            let jobs = self.store.clear_timer(kind, CANCELLED_MAX).await?;
            cancelled += i64::from(jobs);
            if jobs < CANCELLED_MAX {
                break;
            }
        }
        if existed || cancelled > 0 { Ok(cancelled) } else { Err(no_timer(kind)) }
    }

    /// Returns all timers by table and kind, each with its problem and the fix.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn timers(&self) -> Result<Vec<TimerReport>, Error> {
        self.store.timers().await
    }

    /// Returns the timer of the job kind that has or had this name.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn timer(&self, kind: &str) -> Result<Option<TimerReport>, Error> {
        self.store.timer(kind).await
    }

    /// Takes timers over from the apps that have declared them; see [`Admin::take_from_apps`].
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn take_timers_from_apps(&self, timers: &[Timer]) -> Result<(), Error> {
        for timer in timers {
            if let Some(stored) = self.timer(&timer.kind).await? {
                self.store.take_from_apps(&[Label::Watch(stored.id)]).await?;
            }
        }
        Ok(())
    }

    /// Sets the jobs of the existing rows that a timer has not looked at yet, and cancels those
    /// whose rows are gone.
    pub(crate) async fn cover_existing_rows(
        &self,
        timer: &TimerReport,
        progress: impl FnMut(&WatchSnapshot) + Send,
    ) -> Result<(), Error> {
        let watch_type = Timer::watch_type(&timer.declared.kind);
        let finished = self.finish_snapshot(&timer.full_name, &watch_type, progress).await;
        finished.map_err(|error| match error.sqlstate() {
            Some("42501") => error.with_hint(
                "the existing rows get their jobs from a role that may read and change the \
                 table, without row security; run `postrider timers set` as one",
            ),
            _ => error,
        })?;

        let mut position = Some(0);
        while let Some(after_id) = position {
            position = self.store.sweep_timer(&timer.declared.kind, after_id).await?;
            if position == Some(after_id) {
                tokio::time::sleep(PAUSE).await;
            }
        }
        Ok(())
    }

    async fn require_timer(&self, kind: &str) -> Result<TimerReport, Error> {
        self.timer(kind).await?.ok_or_else(|| no_timer(kind))
    }
}

fn no_timer(kind: &str) -> Error {
    Error::new(ErrorKind::NotFound, format!("`{kind}` has no timer"))
        .with_hint("see: postrider timers list")
}
