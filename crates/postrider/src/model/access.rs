//! Access tokens and their roles.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

/// What the holder of a token may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Read-only access to everything.
    Viewer,
    /// Viewer, producer and consumer access, plus managing events, jobs and subscriptions.
    Operator,
    /// Full access, including tokens.
    Admin,
    /// Record events and enqueue jobs, with no read access.
    Producer,
    /// Pull events from subscriptions and report their outcome.
    Consumer,
}

postrider_core::names!(pub Role parsed as "role" {
    Viewer = "viewer",
    Operator = "operator",
    Admin = "admin",
    Producer = "producer",
    Consumer = "consumer",
});

impl Role {
    /// Every role.
    pub const ALL: [Self; 5] = Self::VARIANTS;

    /// Returns whether this role includes `other`.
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

/// A token to create. Contains only the hash of the token, never the token itself.
#[derive(Clone)]
pub struct NewToken {
    /// A name for the holder, 1 to 128 bytes. Unique among active tokens.
    pub name: String,
    /// The role.
    pub role: Role,
    /// HMAC-SHA-256 of the token, keyed with [`crate::admin::Admin::access_key`].
    pub hash: [u8; 32],
    /// How long it is valid: a minute to ten years.
    pub lifetime: Duration,
}

/// A token's metadata, without the secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TokenInfo {
    /// The id.
    pub id: i32,
    /// The name of the holder.
    pub name: String,
    /// The role.
    pub role: Role,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// When it expires.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
    /// When it was revoked, if it was.
    #[serde(with = "time::serde::rfc3339::option")]
    pub revoked_at: Option<OffsetDateTime>,
    /// When it was last used, to the minute.
    #[serde(with = "time::serde::rfc3339::option")]
    pub used_at: Option<OffsetDateTime>,
}

/// A token in a list, with what it may pull.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ListedToken {
    /// The token's metadata.
    #[serde(flatten)]
    pub info: TokenInfo,
    /// The subscriptions and job kinds with the sink `handler` that its workers may pull, with
    /// their internal types.
    pub handles: Vec<String>,
}

/// An authenticated caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// The id of the token.
    pub token_id: i32,
    /// The name of the token.
    pub name: String,
    /// The role.
    pub role: Role,
    /// When the token or session ends.
    pub expires_at: OffsetDateTime,
}
