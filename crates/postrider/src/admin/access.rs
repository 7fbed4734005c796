//! Tokens for the HTTP API and the panel, and the sessions of people who signed in with one.
//!
//! How it fails: [`ErrorKind::Conflict`] for a name that is taken, [`ErrorKind::NotFound`] for one
//! that nobody has. Invariants: what opens a door is known here by its keyed hash alone; a token
//! expires; a session ends with its token at the latest.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::{Admin, Page, check_limit};
use crate::{Error, ErrorKind, Invalid};

/// What the holder of a token may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// See everything, change nothing.
    Viewer,
    /// What a viewer, a producer and a consumer may, and decide on events, jobs and subscriptions.
    Operator,
    /// Everything, tokens included.
    Admin,
    /// Record events and enqueue jobs, and see nothing.
    Producer,
    /// Pull the events of subscriptions, and say what became of them.
    Consumer,
}

impl Role {
    /// Every role.
    pub const ALL: [Self; 5] =
        [Self::Viewer, Self::Operator, Self::Admin, Self::Producer, Self::Consumer];

    /// The word in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Operator => "operator",
            Self::Admin => "admin",
            Self::Producer => "producer",
            Self::Consumer => "consumer",
        }
    }

    /// Whether this role includes `other`.
    ///
    /// ```
    /// use postrider::admin::Role;
    /// assert!(Role::Operator.includes(Role::Viewer));
    /// assert!(!Role::Viewer.includes(Role::Producer));
    /// ```
    #[must_use]
    pub fn includes(self, other: Self) -> bool {
        match self {
            Self::Admin => true,
            Self::Operator => other != Self::Admin,
            Self::Viewer | Self::Producer | Self::Consumer => self == other,
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for Role {
    type Err = Invalid;

    fn from_str(word: &str) -> Result<Self, Invalid> {
        Self::ALL.into_iter().find(|role| role.as_str().eq_ignore_ascii_case(word)).ok_or_else(
            || {
                let known = Self::ALL.map(Self::as_str).join(", ");
                Invalid::new("role", format!("`{word}` is none of {known}"))
            },
        )
    }
}

/// A token to make. Its text never gets here, only the hash of it.
#[derive(Clone)]
pub struct NewToken {
    /// Who or what holds it, for people: 1 to 128 bytes. Unique among the tokens in force.
    pub name: String,
    /// What it may do.
    pub role: Role,
    /// HMAC-SHA-256 of its text under [`Admin::access_key`].
    pub hash: [u8; 32],
    /// How long it is valid: a minute to ten years.
    pub lifetime: Duration,
}

/// A token without what opens the door.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TokenInfo {
    /// The id.
    pub id: i32,
    /// Who or what holds it.
    pub name: String,
    /// What it may do.
    pub role: Role,
    /// When it was made.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// From when on it is refused.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
    /// When it was revoked, if it was.
    #[serde(with = "time::serde::rfc3339::option")]
    pub revoked_at: Option<OffsetDateTime>,
    /// When it was used last, to the minute.
    #[serde(with = "time::serde::rfc3339::option")]
    pub used_at: Option<OffsetDateTime>,
}

/// Who was let in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// The id of the token.
    pub token_id: i32,
    /// Its name.
    pub name: String,
    /// What it may do.
    pub role: Role,
    /// When the token or session ends.
    pub expires_at: OffsetDateTime,
}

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
