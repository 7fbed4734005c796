//! Finds declarations by a part of their name, and events and jobs by their idempotency key.

use uuid::Uuid;

use super::Admin;
use crate::Error;
use crate::model::names::Names;
use crate::model::page::check_limit;

impl Admin {
    /// Returns the subscriptions, job kinds and types whose names contain `text`, ignoring case: up
    /// to `limit` of each.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn search_names(&self, text: &str, limit: i64) -> Result<Names, Error> {
        check_limit(limit)?;
        self.store.names(text, limit).await
    }

    /// Returns the seqs of the events that were recorded with one of `event_ids`, and the ids of
    /// the jobs that were enqueued with one of the [`super::RequestKey::hash`] in `job_keys`. Only
    /// keys that still prevent a duplicate are found.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn created_with_keys(
        &self,
        event_ids: &[Uuid],
        job_keys: &[[u8; 32]],
    ) -> Result<(Vec<i64>, Vec<i64>), Error> {
        self.store.created_with_keys(event_ids, job_keys).await
    }
}
