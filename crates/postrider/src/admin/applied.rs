//! Tracks the objects that each plan file created, so that a later apply can delete them.
//!
//! Objects that were created or re-created by other means are never listed.

use postrider_core::check_name;

use super::Admin;
use crate::Error;
use crate::model::applied::Applied;

impl Admin {
    /// Returns the existing objects that the named file created, sorted by section and name.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`](crate::ErrorKind::Invalid) for an invalid name.
    pub async fn applied(&self, file: &str) -> Result<Vec<Applied>, Error> {
        check_name("name", file)?;
        self.store.applied(file).await
    }

    /// Records that the named file created an object. Endpoints are recorded on creation.
    ///
    /// # Errors
    /// [`ErrorKind::Database`](crate::ErrorKind::Database) or
    /// [`ErrorKind::Unreachable`](crate::ErrorKind::Unreachable).
    pub async fn note_applied(&self, file: &str, created: &Applied) -> Result<(), Error> {
        self.store.note_applied(file, created).await
    }
}
