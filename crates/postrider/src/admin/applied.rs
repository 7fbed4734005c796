//! Tracks the objects that each plan file created, so that a later apply can delete them.
//!
//! Objects that were created or re-created by other means are never listed.

use postrider_core::check_name;

use super::Admin;
use crate::Error;
use crate::model::app::Label;
use crate::model::applied::Applied;
use crate::model::watch::Watch;

impl Admin {
    /// Returns the existing objects that the named file created, sorted by section and name.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`](crate::ErrorKind::Invalid) for an invalid name.
    pub async fn applied(&self, file: &str) -> Result<Vec<Applied>, Error> {
        check_name("name", file)?;
        self.store.applied(file).await
    }

    /// Takes subscriptions or job kinds, periodic jobs and watches over from the apps that have
    /// declared them, so that they stay in force when an app drops them. Declaring one does this
    /// too.
    ///
    /// # Errors
    /// [`ErrorKind::Database`](crate::ErrorKind::Database) or
    /// [`ErrorKind::Unreachable`](crate::ErrorKind::Unreachable).
    pub async fn take_from_apps(
        &self,
        subscriptions: &[&str],
        periodic: &[&str],
        watches: &[Watch],
    ) -> Result<(), Error> {
        let mut labels = Vec::from_iter(subscriptions.iter().copied().map(Label::Subscription));
        labels.extend(periodic.iter().copied().map(Label::Periodic));

        if !watches.is_empty() {
            let mut stored = self.store.watches().await?;
            stored.retain(|report| watches.iter().any(|watch| report.is_for(watch)));
            labels.extend(stored.iter().map(|report| Label::Watch(report.info.id)));
        }
        self.store.take_from_apps(&labels).await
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
