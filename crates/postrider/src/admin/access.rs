//! Tokens for the HTTP API and the panel, and the sessions of people who signed in with one.
//!
//! Tokens and sessions are stored only as keyed hashes. Every token expires, and a session never
//! outlives its token.
//!
//! A person whom an identity provider signs in has a token too, so that sessions, roles and
//! revocation work the same for everyone. That token has no secret and cannot be presented.

use std::collections::HashMap;
use std::time::Duration;

use time::OffsetDateTime;

use super::Admin;
use crate::model::access::{Holder, ListedToken, NewToken, Role, TokenInfo};
use crate::model::page::{Page, check_limit};
use crate::{Error, ErrorKind, Invalid};

/// The audit log's name for a token named `local`. Plain `local` means an unauthenticated user on
/// the server's machine, before any token exists.
pub const TOKEN_LOCAL: &str = "local (token)";

/// The longest name of a token, in bytes.
const NAME_BYTES_MAX: usize = 128;

/// The length of the suffix that tells two people with the same name apart.
const SUFFIX_BYTES: usize = 9;

/// The most handlers that a token can name.
const HANDLES_MAX: usize = 1_000;

const LIFETIME_MIN: Duration = Duration::from_secs(60);
const LIFETIME_MAX: Duration = Duration::from_secs(3_650 * 86_400);

impl Admin {
    /// Returns the schema's key for hashing tokens and sessions.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`]; [`ErrorKind::Configuration`], listing
    /// the required grants, when the database role lacks operator privileges.
    pub async fn access_key(&self) -> Result<Vec<u8>, Error> {
        let found = self.store.access_key().await;
        if found.as_ref().is_err_and(|error| error.kind() == ErrorKind::Configuration) {
            self.store.check_privileges("operator").await?;
        }
        found
    }

    /// Returns whether no token was ever created, in which case callers cannot be identified.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn access_is_open(&self) -> Result<bool, Error> {
        self.store.access_is_open().await
    }

    /// Creates a token.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] when an active token has the same name; [`ErrorKind::Invalid`] for a
    /// name or lifetime out of range.
    pub async fn create_token(&self, new: &NewToken) -> Result<TokenInfo, Error> {
        self.create_worker_token(new, &[]).await
    }

    /// Creates a consumer's token whose workers may also pull the subscriptions and job kinds in
    /// `handles` while their sink is `handler`.
    ///
    /// # Errors
    /// Those of [`Admin::create_token`]; [`ErrorKind::Invalid`] for an invalid name in `handles`,
    /// or another role.
    pub async fn create_worker_token(
        &self,
        new: &NewToken,
        handles: &[String],
    ) -> Result<TokenInfo, Error> {
        check_token(new, NAME_BYTES_MAX)?;
        check_handles(new.role, handles)?;
        let created =
            self.store.acting("token.create", &new.name).insert_token(new, handles).await?;
        created.ok_or_else(|| {
            let message = format!("an active token named `{}` already exists", new.name);
            Error::new(ErrorKind::Conflict, message).with_hint("revoke it, or choose another name")
        })
    }

    /// Returns the `handles` of those of the tokens that have any, by id.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn token_handles(&self, ids: &[i32]) -> Result<HashMap<i32, Vec<String>>, Error> {
        self.store.token_handles(ids).await
    }

    /// Creates or renews the token of a person whom an identity provider has authenticated, for use
    /// with [`Admin::sign_in`]. Returns `None` if the token was revoked at the same moment.
    ///
    /// `person.hash` identifies the person, and must not be the hash of any token's text. The role
    /// also applies to the person's open sessions. If another active token has the name, a suffix
    /// is added.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a name over 119 bytes or a lifetime out of range.
    pub async fn admit_person(&self, person: &NewToken) -> Result<Option<Holder>, Error> {
        check_token(person, NAME_BYTES_MAX - SUFFIX_BYTES)?;
        self.store.acting("token.create", &person.name).put_person(person).await
    }

    /// Ends the sessions of the person whom [`Admin::admit_person`] knows by this hash, if any.
    /// `name` is for the audit log.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn revoke_person(&self, hash: &[u8; 32], name: &str) -> Result<(), Error> {
        self.store.acting("token.revoke", name).revoke_person(hash).await
    }

    /// Returns up to `limit` tokens, newest first; `before` is [`Page::next`] of the previous page.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn tokens(&self, before: Option<i64>, limit: i64) -> Result<Page<TokenInfo>, Error> {
        check_limit(limit)?;
        let items = self.store.tokens(before, limit).await?;
        Ok(Page::new(items, limit, |token| i64::from(token.id)))
    }

    /// Returns the same page as [`Admin::tokens`], with each token's `handles`.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn tokens_with_handles(
        &self,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Page<ListedToken>, Error> {
        let Page { items, next } = self.tokens(before, limit).await?;
        let ids: Vec<i32> = items.iter().map(|info| info.id).collect();
        let mut handles = self.token_handles(&ids).await?;

        let listed = |info: TokenInfo| ListedToken {
            handles: handles.remove(&info.id).unwrap_or_default(),
            info,
        };
        Ok(Page { items: items.into_iter().map(listed).collect(), next })
    }

    /// Revokes the named token and ends its sessions.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when no active token has this name.
    pub async fn revoke_token(&self, name: &str) -> Result<(), Error> {
        if self.store.acting("token.revoke", name).revoke_token(name).await? {
            return Ok(());
        }
        Err(Error::new(ErrorKind::NotFound, format!("there is no active token `{name}`"))
            .with_hint("see: postrider tokens list"))
    }

    /// Returns the holder of the token with this hash, if the token is active.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn holder_of_token(&self, hash: &[u8; 32]) -> Result<Option<Holder>, Error> {
        self.store.find_token(hash).await
    }

    /// Returns the holder of the session with this hash, if the session is active.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn holder_of_session(&self, hash: &[u8; 32]) -> Result<Option<Holder>, Error> {
        self.store.find_session(hash).await
    }

    /// Opens a session for the holder of a token. Returns its expiry time, or `None` when the token
    /// is no longer active.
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

    /// Ends a session. Does nothing if it has already ended.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn sign_out(&self, hash: &[u8; 32]) -> Result<(), Error> {
        let name = self.store.author().map_or("", |(name, _)| name);
        self.store.acting("session.sign_out", name).sign_out(hash).await
    }
}

fn check_handles(role: Role, handles: &[String]) -> Result<(), Error> {
    if role != Role::Consumer && !handles.is_empty() {
        return Err(
            Invalid::new("handles", "only a token with the role consumer can have them").into()
        );
    }
    if handles.len() > HANDLES_MAX {
        return Err(Invalid::new("handles", format!("must be at most {HANDLES_MAX} names")).into());
    }

    for name in handles {
        postrider_core::check_name("handles", name)?;
        super::reserved::reject("handles", name)?;
    }
    Ok(())
}

fn check_token(new: &NewToken, name_bytes_max: usize) -> Result<(), Error> {
    if !(1..=name_bytes_max).contains(&new.name.len()) || new.name.chars().any(char::is_control) {
        let message =
            format!("name: must have 1 to {name_bytes_max} bytes and no control characters");
        return Err(Error::new(ErrorKind::Invalid, message).with_field("name"));
    }

    if new.name == TOKEN_LOCAL {
        let message = format!("name: `{TOKEN_LOCAL}` is reserved for the audit log");
        return Err(Error::new(ErrorKind::Invalid, message).with_field("name"));
    }

    if !(LIFETIME_MIN..=LIFETIME_MAX).contains(&new.lifetime) {
        let message = "lifetime: must be between one minute and ten years";
        return Err(Error::new(ErrorKind::Invalid, message).with_field("lifetime"));
    }

    Ok(())
}
