//! Watches: triggers that record a table's changes as events.
//!
//! The state of a watch shows whether it still records every change.

use std::time::Duration;

use super::Admin;
use crate::model::app::Label;
use crate::model::watch::{Watch, WatchDeclaration, WatchInfo, WatchReport, WatchSnapshot};
use crate::{Error, ErrorKind};

/// The pause of a snapshot that has to wait for something.
pub(super) const PAUSE: Duration = Duration::from_millis(200);

impl Admin {
    /// Watches a table, replacing any earlier watch for the same type. Requires the privileges of
    /// both the schema owner and the table owner.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`], with a hint, for an invalid column or template.
    pub async fn watch(&self, watch: &Watch) -> Result<i32, Error> {
        self.declare_watch(&watch.clone().into()).await
    }

    /// Watches a table like [`Admin::watch`], with further settings such as [`Watch::tombstones`].
    ///
    /// # Errors
    /// See [`Admin::watch`].
    pub async fn declare_watch(&self, declared: &WatchDeclaration) -> Result<i32, Error> {
        let store = self.store.acting("watch.create", format!("table/{}", declared.watch.table));
        let id = store.watch(declared).await?;
        self.store.take_from_apps(&[Label::Watch(id)]).await?;
        Ok(id)
    }

    /// Returns whether this role has the schema owner's privileges, which changing a watch needs.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn may_watch(&self) -> Result<bool, Error> {
        self.store.may_watch().await
    }

    /// Returns the statements that [`Admin::watch`] would run, in order.
    ///
    /// # Errors
    /// See [`Admin::watch`].
    pub async fn watch_preview(&self, watch: &Watch) -> Result<Vec<String>, Error> {
        self.declare_watch_preview(&watch.clone().into()).await
    }

    /// Returns the statements that [`Admin::declare_watch`] would run, in order.
    ///
    /// # Errors
    /// See [`Admin::watch`].
    pub async fn declare_watch_preview(
        &self,
        declared: &WatchDeclaration,
    ) -> Result<Vec<String>, Error> {
        self.store.watch_preview(declared).await
    }

    /// Removes a watch, even if its table no longer exists.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the table is not watched for this type.
    pub async fn unwatch(&self, table: &str, event_type: &str) -> Result<(), Error> {
        let store = self.store.acting("watch.delete", format!("table/{table}"));
        if store.unwatch(table, event_type).await? {
            return Ok(());
        }
        let message = format!("`{table}` is not watched for {event_type}");
        Err(Error::new(ErrorKind::NotFound, message).with_hint("see: postrider watch list"))
    }

    /// Re-creates a table's triggers, in one transaction with an optional schema `change`, which a
    /// watch with `named_only` may block. Watches that stayed on a table that this one replaced
    /// move here. Returns the number of watches and timers on the table, once the timers have
    /// looked at every row again.
    ///
    /// # Errors
    /// The database's error when the change fails, in which case everything is rolled back.
    pub async fn rewatch(&self, table: &str, change: Option<&str>) -> Result<i32, Error> {
        let store = self.store.acting("watch.renew", format!("table/{table}"));
        let before = self.store.watches().await?;
        let watches = store.rewatch(table, change).await?;

        for WatchReport { info, .. } in self.store.watches().await? {
            let had_option =
                |old: &WatchReport| old.info.id == info.id && old.info.declared.named_only;
            if !info.declared.named_only && before.iter().any(had_option) {
                tracing::warn!(
                    "the watch on {table} for {} no longer has named_only, because another trigger \
                     may change rows first; remove that option from its declaration",
                    info.declared.event_type
                );
            }
        }

        let full_name = self.store.full_table_name(table).await?;
        for timer in self.timers().await? {
            if Some(&timer.full_name) == full_name.as_ref() && !timer.loses_changes {
                self.cover_existing_rows(&timer, |_| ()).await?;
            }
        }
        Ok(watches)
    }

    /// Records an event for each row that a watched table has, and returns when all are recorded.
    /// It continues an interrupted snapshot, and does not repeat a finished one. `progress` is
    /// called after each piece but the last.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when the table is not watched for this type, or its watch misses
    /// changes. After any error, the pieces that were recorded stay.
    pub async fn snapshot(
        &self,
        table: &str,
        event_type: &str,
        mut progress: impl FnMut(&WatchSnapshot) + Send,
    ) -> Result<WatchSnapshot, Error> {
        let snapshot = self.store.snapshot_piece(table, event_type).await?;
        self.note("watch.snapshot", &format!("table/{table}")).await?;
        if snapshot.finished_at.is_some() {
            return Ok(snapshot);
        }

        progress(&snapshot);
        self.finish_snapshot(table, event_type, progress).await
    }

    pub(super) async fn finish_snapshot(
        &self,
        table: &str,
        event_type: &str,
        mut progress: impl FnMut(&WatchSnapshot) + Send,
    ) -> Result<WatchSnapshot, Error> {
        loop {
            let snapshot = self.store.snapshot_piece(table, event_type).await?;
            if snapshot.finished_at.is_some() {
                return Ok(snapshot);
            }

            progress(&snapshot);
            if snapshot.waits_for.is_some() {
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    /// Forgets a watch's snapshot, so that the next one starts at the first row. Its events stay.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when the table is not watched for this type.
    pub async fn forget_snapshot(&self, table: &str, event_type: &str) -> Result<(), Error> {
        let store = self.store.acting("watch.forget_snapshot", format!("table/{table}"));
        store.forget_snapshot(table, event_type).await
    }

    /// Returns all watches, sorted by table and type.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn watches(&self) -> Result<Vec<WatchInfo>, Error> {
        Ok(self.watch_reports().await?.into_iter().map(|report| report.info).collect())
    }

    /// Returns all watches like [`Admin::watches`], each with its problem and the fix.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn watch_reports(&self) -> Result<Vec<WatchReport>, Error> {
        self.store.watches().await
    }
}
