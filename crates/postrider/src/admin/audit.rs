//! The audit log: who changed what, and through which interface.
//!
//! A change made through [`Admin::on_behalf_of`] commits together with its audit entry.

use super::Admin;
use crate::Error;
use crate::model::audit::{AuditEntry, AuditFilter, Via};
use crate::model::page::{Page, check_limit};

impl Admin {
    /// Returns a read-only handle: the database rejects any write made through it.
    #[must_use]
    pub fn read_only(&self) -> Self {
        Self { store: self.store.read_only(), ..self.clone() }
    }

    /// Returns a handle that logs each change under `actor`, in the same transaction as the change.
    /// Names over 255 bytes are truncated.
    #[must_use]
    pub fn on_behalf_of(&self, actor: &str, via: Via) -> Self {
        let name = &actor[..actor.floor_char_boundary(255)];
        let name = if name.is_empty() { "unknown" } else { name };
        Self { store: self.store.on_behalf_of(name, via.as_str()), ..self.clone() }
    }

    /// Logs an action that changes nothing in the database, if this handle writes the audit log.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn note(&self, action: &'static str, target: &str) -> Result<(), Error> {
        self.store.acting(action, target).mark_change().await
    }

    /// Returns a page of the audit log, newest first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn audit(&self, filter: &AuditFilter) -> Result<Page<AuditEntry>, Error> {
        check_limit(filter.limit)?;
        Ok(Page::new(self.store.audit(filter).await?, filter.limit, |entry| entry.id))
    }
}
