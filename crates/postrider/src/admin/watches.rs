//! Watched tables: whose changes the database itself records.
//!
//! How it fails: [`ErrorKind::Invalid`] for what cannot be watched, with what to do. Invariant: a
//! watch that no longer records everything says so in its state.

use super::Admin;
use crate::model::watch::{Watch, WatchInfo};
use crate::{Error, ErrorKind};

impl Admin {
    /// Watches a table, in place of an earlier watch for the same type. Needs the rights of
    /// Postrider's owner and of the table's.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a column or template that cannot be, with what to do.
    pub async fn watch(&self, watch: &Watch) -> Result<i32, Error> {
        self.store.watch(watch).await
    }

    /// The statements that [`Admin::watch`] would run, in order.
    ///
    /// # Errors
    /// As [`Admin::watch`].
    pub async fn watch_preview(&self, watch: &Watch) -> Result<Vec<String>, Error> {
        self.store.watch_preview(watch).await
    }

    /// Ends a watch, also one whose table is gone.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the table is not watched for this type.
    pub async fn unwatch(&self, table: &str, event_type: &str) -> Result<(), Error> {
        if self.store.unwatch(table, event_type).await? {
            return Ok(());
        }
        let message = format!("`{table}` is not watched for {event_type}");
        Err(Error::new(ErrorKind::NotFound, message).with_hint("see: postrider watch list"))
    }

    /// Makes the triggers of a table anew, in one transaction with a `change` of the table that
    /// they are in the way of. Returns how many watches it has.
    ///
    /// # Errors
    /// The database's, when the change fails; then nothing has changed.
    pub async fn rewatch(&self, table: &str, change: Option<&str>) -> Result<i32, Error> {
        self.store.rewatch(table, change).await
    }

    /// Every watch, by table and type.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn watches(&self) -> Result<Vec<WatchInfo>, Error> {
        self.store.watches().await
    }
}
