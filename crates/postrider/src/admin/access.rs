//! Tokens for the HTTP API and the panel, and the sessions of people who signed in with one.
//!
//! How it fails: [`ErrorKind::Conflict`] for a name that is taken, [`ErrorKind::NotFound`] for one
//! that nobody has. Invariants: what opens a door is known here by its keyed hash alone; a token
//! expires; a session ends with its token at the latest.

use std::time::Duration;

use time::OffsetDateTime;

use super::Admin;
use crate::model::access::{Holder, NewToken, TokenInfo};
use crate::model::page::{Page, check_limit};
use crate::{Error, ErrorKind};

/// What the audit log calls a token named `local`, since `local` alone is whoever acts at the
/// machine of the server while there is no token.
pub const TOKEN_LOCAL: &str = "local (token)";

/// The shortest and the longest lifetime of a token.
const LIFETIMES: (Duration, Duration) =
    (Duration::from_secs(60), Duration::from_secs(3_650 * 86_400));

impl Admin {
    /// The key under which tokens and sessions are hashed; it belongs to the schema.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`]; [`ErrorKind::Configuration`] with
    /// the grants to run for a role that may not serve.
    pub async fn access_key(&self) -> Result<Vec<u8>, Error> {
        let found = self.store.access_key().await;
        if found.as_ref().is_err_and(|error| error.kind() == ErrorKind::Configuration) {
            self.store.check_privileges("operator").await?;
        }
        found
    }

    /// Whether no token was ever made: then nobody can be told apart.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn access_is_open(&self) -> Result<bool, Error> {
        self.store.access_is_open().await
    }

    /// Makes a token.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] when one of its name is in force; [`ErrorKind::Invalid`] for a name
    /// or lifetime out of range.
    pub async fn create_token(&self, new: &NewToken) -> Result<TokenInfo, Error> {
        if !(1..=128).contains(&new.name.len()) || new.name.chars().any(char::is_control) {
            let message = "name: must have 1 to 128 bytes and no control characters";
            return Err(Error::new(ErrorKind::Invalid, message).with_field("name"));
        }
        if new.name == TOKEN_LOCAL {
            let message = format!("name: the audit log calls the token `local` {TOKEN_LOCAL}");
            return Err(Error::new(ErrorKind::Invalid, message).with_field("name"));
        }
        if !(LIFETIMES.0..=LIFETIMES.1).contains(&new.lifetime) {
            let message = "lifetime: must be a minute to ten years";
            return Err(Error::new(ErrorKind::Invalid, message).with_field("lifetime"));
        }
        let made = self.store.acting("token.create", &new.name).insert_token(new).await?;
        made.ok_or_else(|| {
            let message = format!("a token `{}` is in force", new.name);
            Error::new(ErrorKind::Conflict, message).with_hint("revoke it, or take another name")
        })
    }

    /// A page of tokens, newest first, `limit` at most; `before` is [`Page::next`] of the page
    /// before.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn tokens(&self, before: Option<i64>, limit: i64) -> Result<Page<TokenInfo>, Error> {
        check_limit(limit)?;
        let items = self.store.tokens(before, limit).await?;
        Ok(Page::new(items, limit, |token| i64::from(token.id)))
    }

    /// Revokes the token of a name, and ends its sessions.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when none of this name is in force.
    pub async fn revoke_token(&self, name: &str) -> Result<(), Error> {
        if self.store.acting("token.revoke", name).revoke_token(name).await? {
            return Ok(());
        }
        Err(Error::new(ErrorKind::NotFound, format!("there is no token `{name}` in force"))
            .with_hint("see: postrider tokens list"))
    }

    /// Who holds the token of this hash, if it is in force.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn holder_of_token(&self, hash: &[u8; 32]) -> Result<Option<Holder>, Error> {
        self.store.find_token(hash).await
    }

    /// Who opened the session of this hash, if it is in force.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn holder_of_session(&self, hash: &[u8; 32]) -> Result<Option<Holder>, Error> {
        self.store.find_session(hash).await
    }

    /// Opens a session for the holder of a token. Returns when it ends, or `None` when the token is
    /// not in force any more.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn sign_in(
        &self,
        hash: &[u8; 32],
        holder: &Holder,
        lifetime: Duration,
    ) -> Result<Option<OffsetDateTime>, Error> {
        let lifetime_s = i64::try_from(lifetime.as_secs()).unwrap_or(i64::MAX);
        let store = self.store.acting("session.sign_in", &holder.name);
        store.sign_in(hash, holder.token_id, lifetime_s).await
    }

    /// Ends a session; one that is over already stays so.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn sign_out(&self, hash: &[u8; 32]) -> Result<(), Error> {
        self.store.acting("session.sign_out", "").sign_out(hash).await
    }
}
