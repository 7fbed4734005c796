//! The audit log: who changed what, by which way.
//!
//! How it fails: [`ErrorKind::Invalid`](crate::ErrorKind::Invalid) for a limit out of range.
//! Invariant: a change that is made through [`Admin::on_behalf_of`] commits together with its line.

use super::Admin;
use crate::Error;
use crate::model::audit::{AuditEntry, AuditFilter, Via};
use crate::model::page::{Page, check_limit};

impl Admin {
    /// The same handle for reading alone: whatever would change something fails in the database.
    #[must_use]
    pub fn read_only(&self) -> Self {
        Self { store: self.store.read_only(), ..self.clone() }
    }

    /// The same handle on behalf of somebody: each change is noted in the audit log, in the
    /// transaction that makes it. Names over 255 bytes are cut.
    #[must_use]
    pub fn on_behalf_of(&self, actor: &str, via: Via) -> Self {
        let name = &actor[..actor.floor_char_boundary(255)];
        let name = if name.is_empty() { "unknown" } else { name };
        Self { store: self.store.on_behalf_of(name, via.as_str()), ..self.clone() }
    }

    /// Notes something that changes nothing in the database and yet should be on record, if changes
    /// are noted.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn note(&self, action: &'static str, target: &str) -> Result<(), Error> {
        self.store.acting(action, target).mark_change().await
    }

    /// A page of the audit log, newest first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn audit(&self, filter: &AuditFilter) -> Result<Page<AuditEntry>, Error> {
        check_limit(filter.limit)?;
        Ok(Page::new(self.store.audit(filter).await?, filter.limit, |entry| entry.id))
    }
}
