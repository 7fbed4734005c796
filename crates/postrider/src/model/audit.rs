//! Entries of the audit log.

use serde::Serialize;
use time::OffsetDateTime;

/// The interface through which an action was performed.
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

postrider_core::names!(pub Via {
    Cli = "cli",
    Api = "api",
    Panel = "panel",
    Portal = "portal",
    Program = "program",
});

/// An entry of the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AuditEntry {
    /// The position in the log.
    pub id: i64,
    /// When it was written.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// Who did it: the name of a token, or a user of the command line.
    pub actor: String,
    /// The interface: `cli`, `api`, `panel`, `portal` or `program`.
    pub via: String,
    /// What was done, such as `job.retry`.
    pub action: String,
    /// The id or name of the affected object.
    pub target: String,
}

/// Which entries to list. Fields that are `None` match everything.
#[derive(Debug, Clone)]
pub struct AuditFilter {
    /// The actor.
    pub actor: Option<String>,
    /// The affected object.
    pub target: Option<String>,
    /// Only rows below this id: `Page::next` of the previous page.
    pub before: Option<i64>,
    /// The page size, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
}

impl Default for AuditFilter {
    fn default() -> Self {
        Self { actor: None, target: None, before: None, limit: 50 }
    }
}
