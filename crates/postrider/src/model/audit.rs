//! Entries of the audit log.

use serde::Serialize;
use time::OffsetDateTime;

/// By which way somebody acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Via {
    /// The command line.
    Cli,
    /// The HTTP API.
    Api,
    /// The web panel.
    Panel,
    /// The portal of a tenant.
    Portal,
    /// A program that embeds the library.
    Program,
}

impl Via {
    /// The word in the log.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Cli => "cli",
            Self::Api => "api",
            Self::Panel => "panel",
            Self::Portal => "portal",
            Self::Program => "program",
        }
    }
}

/// A line of the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AuditEntry {
    /// Its place in the log.
    pub id: i64,
    /// When it was written.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// Who did it: the name of a token, or a user of the command line.
    pub actor: String,
    /// By which way: `cli`, `api`, `panel`, `portal` or `program`.
    pub via: String,
    /// What was done, such as `job.retry`.
    pub action: String,
    /// To what: an id or a name.
    pub target: String,
}

/// Which lines to list. Everything that is `None` is not asked for.
#[derive(Debug, Clone)]
pub struct AuditFilter {
    /// Who did it.
    pub actor: Option<String>,
    /// To what.
    pub target: Option<String>,
    /// Only those below this id: `Page::next` of the page before.
    pub before: Option<i64>,
    /// How many at most, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
}

impl Default for AuditFilter {
    fn default() -> Self {
        Self { actor: None, target: None, before: None, limit: 50 }
    }
}
