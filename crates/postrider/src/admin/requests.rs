//! What the HTTP server needs for its requests: idempotency keys, and closing connections.
//!
//! Only the hash of a key is stored. For compatibility the hash covers the token's name, but a
//! stored result belongs to one token: a name has one token at a time, so any result older than the
//! token belongs to a predecessor.

use super::Admin;
use crate::model::request_key::RequestKey;
use crate::{Error, Uuid};

impl Admin {
    /// Closes the connections that are not in use. The handle reconnects when it is next used.
    pub fn close_idle_connections(&self) {
        self.store.close_idle();
    }

    /// Deletes the result that an earlier token with the same name stored under an idempotency key,
    /// so that the token `token_id` can use the key.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn free_key(&self, key: &RequestKey, token_id: i32) -> Result<(), Error> {
        self.store.free_request_key(key, token_id).await
    }

    /// Chooses the ids for a request's events: `by_name`, derived from the token's name, or
    /// `by_token` if an earlier token with that name already used the former.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn event_ids(
        &self,
        by_name: Vec<Uuid>,
        by_token: Vec<Uuid>,
        token_id: i32,
    ) -> Result<Vec<Uuid>, Error> {
        let use_token_ids = self.store.events_go_by_token(&by_name, &by_token, token_id).await?;
        Ok(if use_token_ids { by_token } else { by_name })
    }
}
