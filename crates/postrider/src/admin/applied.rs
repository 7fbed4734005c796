//! Files that are applied: what they made, so that they may delete it again.
//!
//! How it fails: [`ErrorKind::Invalid`](crate::ErrorKind::Invalid) for a name that breaks its
//! rules. Invariant: what a file did not make, or what somebody made anew, is never listed.

use postrider_core::check_name;

use super::Admin;
use crate::Error;
use crate::model::applied::Applied;

impl Admin {
    /// What the file of this name made and what still stands, by section and name.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`](crate::ErrorKind::Invalid) for a name that breaks the rules.
    pub async fn applied(&self, file: &str) -> Result<Vec<Applied>, Error> {
        check_name("name", file)?;
        self.store.applied(file).await
    }

    /// Notes that the file of this name made something. Endpoints are noted as they are created.
    ///
    /// # Errors
    /// [`ErrorKind::Database`](crate::ErrorKind::Database) or
    /// [`ErrorKind::Unreachable`](crate::ErrorKind::Unreachable).
    pub async fn note_applied(&self, file: &str, made: &Applied) -> Result<(), Error> {
        self.store.note_applied(file, made).await
    }
}
