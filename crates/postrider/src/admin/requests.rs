//! Names of requests that may be repeated.
//!
//! How it fails: the database's error. Invariants: a key is known here by its hash alone; what was
//! made under it belongs to one token, although the hash is over the token's name, as in every
//! version: a name has one token at a time, and what is older than the token was an earlier one's.

use super::Admin;
use crate::model::request_key::RequestKey;
use crate::{Error, Uuid};

impl Admin {
    /// Forgets what an earlier token of the same name has made under a key, before the token of
    /// this id uses it.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn free_key(&self, key: &RequestKey, token_id: i32) -> Result<(), Error> {
        self.store.free_request_key(key, token_id).await
    }

    /// Which ids the events of a request have: `by_name`, which are made of the name of the token,
    /// or `by_token` where an earlier token of that name has used the former.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn event_ids(
        &self,
        by_name: Vec<Uuid>,
        by_token: Vec<Uuid>,
        token_id: i32,
    ) -> Result<Vec<Uuid>, Error> {
        let go_by_token = self.store.events_go_by_token(&by_name, &by_token, token_id).await?;
        Ok(if go_by_token { by_token } else { by_name })
    }
}
