//! The workflow versions that unfinished jobs depend on, and the jobs that a change has stopped.

use std::collections::BTreeMap;

use super::Admin;
use crate::model::count::Count;
use crate::model::difference::VersionInUse;
use crate::store::{HeldJobs, StoredSubscription};
use crate::{Error, ErrorKind};

impl Admin {
    /// Counts the unfinished jobs with steps by their workflow versions, for one kind or
    /// subscription or for all that have such jobs. It reads every unfinished job, a chunk at a
    /// time.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] if nothing has that name.
    pub async fn versions_in_use(&self, name: Option<&str>) -> Result<Vec<VersionInUse>, Error> {
        let subscriptions = self.store.subscriptions().await?;
        let only = name.map(|name| id_of(&subscriptions, name).map(|id| [id])).transpose()?;
        let mut found: BTreeMap<(i32, i32), VersionInUse> = BTreeMap::new();

        let mut position = Some(0);
        while let Some(after_id) = position {
            let ids = only.as_ref().map(<[i32; 1]>::as_slice);
            let (jobs, last_id) = self.store.jobs_with_steps(ids, after_id).await?;
            for job in jobs {
                let first = found.entry((job.subscription_id, job.versions.first)).or_default();
                first.begun += 1;
                first.held += i64::from(job.is_held);
                found.entry((job.subscription_id, job.versions.highest)).or_default().needing += 1;
            }
            position = last_id;
        }

        for (id, version, workers) in self.store.workers_by_version().await? {
            if only == Some([id]) || found.range((id, 0)..=(id, i32::MAX)).next().is_some() {
                found.entry((id, version)).or_default().workers = workers;
            }
        }

        let named = found.into_iter().filter_map(|((id, version), counts)| {
            let name = subscriptions.iter().find(|known| known.id == id)?.declared.name.clone();
            Some(VersionInUse { name, version, ..counts })
        });
        let mut versions = Vec::from_iter(named);
        versions.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(versions)
    }

    /// Counts the discarded jobs of a kind or subscription whose steps `version` or a lower one
    /// began, so that their retry would need its code. It reads the newest 10,000.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] if nothing has that name.
    pub async fn discarded_of_version(&self, name: &str, version: u32) -> Result<Count, Error> {
        let id = id_of(&self.store.subscriptions().await?, name)?;
        self.store.discarded_of_version(id, i32::try_from(version).unwrap_or(i32::MAX)).await
    }

    /// Lets a held job go on in spite of its difference, which may repeat finished work. Returns
    /// false if it is not held.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn allow_job(&self, id: i64) -> Result<bool, Error> {
        let store = self.store.acting("job.allow", format_args!("job/{id}"));
        Ok(store.release_held_jobs(HeldJobs::Ids(&[id]), true).await? > 0)
    }

    /// Like [`Admin::allow_job`], for all held jobs of a kind or subscription. Returns their
    /// number.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] if nothing has that name.
    pub async fn allow_jobs_of(&self, name: &str) -> Result<i64, Error> {
        let id = id_of(&self.store.subscriptions().await?, name)?;
        let store = self.store.acting("job.allow", format_args!("subscription/{name}"));
        store.release_held_jobs(HeldJobs::OfSubscriptions(&[id]), true).await
    }
}

fn id_of(subscriptions: &[StoredSubscription], name: &str) -> Result<i32, Error> {
    let found = subscriptions.iter().find(|known| known.declared.name == name);
    found.map(|known| known.id).ok_or_else(|| {
        Error::new(ErrorKind::NotFound, format!("there is no job kind or subscription `{name}`"))
            .with_hint("see: postrider jobs kinds")
    })
}
