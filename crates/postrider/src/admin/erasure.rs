//! Erasure of a tenant's or subject's data. `sql/functions/erasure/erase.sql` explains the steps.
//!
//! Every chunk commits on its own, and no lock is held while a running job is awaited.

use std::time::Duration;

use tokio::time::Instant;

use super::Admin;
use crate::model::erasure::{Cursor, Erased, Erasure};
use crate::{Error, ErrorKind};

/// The pause before a chunk that has to wait is tried again.
const RETRY_DELAY: Duration = Duration::from_millis(100);

const IN_TENANTS: &str = "nothing without a tenant matches, but events or jobs of tenants do; name \
    the customer's tenant, or search all tenants";
const NO_NAME: &str = "other rows were not searched for mentions, which takes one name of at least \
    four characters that is no number; check such a name of the customer as the subject";

impl Admin {
    /// Irreversibly clears the payloads of the selected events, jobs and attempts, or deletes them.
    /// Owed events are skipped, pending jobs are cancelled, and running jobs are asked to stop and
    /// awaited. Ends with a receipt in the audit log.
    ///
    /// Runs at least one chunk, and returns after about `time_limit`. If [`Erased::next`] is set,
    /// pass it as [`Erasure::after`]. After a crash, repeat the call: the receipt counts both runs.
    ///
    /// ```no_run
    /// # async fn example(admin: postrider::admin::Admin) -> Result<(), postrider::Error> {
    /// use postrider::admin::Erasure;
    /// use std::time::Duration;
    ///
    /// let erased = admin.erase(&Erasure::of_subject("customer:7"), Duration::MAX).await?;
    /// println!("cleared {} events", erased.counts.events);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for an empty or malformed selection, or when a tenant to
    /// delete still has subscriptions.
    pub async fn erase(&self, erasure: &Erasure, time_limit: Duration) -> Result<Erased, Error> {
        self.store.check_may_write()?;
        self.run_erasure(erasure, false, time_limit).await
    }

    /// Counts what [`Admin::erase`] would change, without changing it. After a complete erasure it
    /// finds nothing, unless more was recorded since. It then searches all tables for
    /// [mentions](Erased::mentions), and [warns](Erased::warnings) of what it may have missed.
    ///
    /// # Errors
    /// See [`Admin::erase`].
    pub async fn preview_erasure(
        &self,
        erasure: &Erasure,
        time_limit: Duration,
    ) -> Result<Erased, Error> {
        self.read_only().run_erasure(erasure, true, time_limit).await
    }

    async fn run_erasure(
        &self,
        erasure: &Erasure,
        dry_run: bool,
        time_limit: Duration,
    ) -> Result<Erased, Error> {
        let started = Instant::now();
        let mut cursor =
            erasure.after.as_deref().map(Cursor::parse).transpose()?.unwrap_or_default();

        loop {
            let erased = if dry_run {
                self.preview_chunk(erasure, &mut cursor).await?
            } else {
                self.store.erase_chunk(erasure, false, &mut cursor).await?
            };

            if erased.next.is_none() || started.elapsed() >= time_limit {
                return Ok(erased);
            }
            if erased.waits_for.is_some() {
                tokio::time::sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Counts the next chunk of a preview. Once nothing is left to erase, searches for mentions,
    /// and then in the tenants if the selection leaves them out.
    async fn preview_chunk(&self, erasure: &Erasure, cursor: &mut Cursor) -> Result<Erased, Error> {
        if let Some(in_tenants) = cursor.of_tenants() {
            return self.search_tenants(erasure, in_tenants, cursor).await;
        }

        if !cursor.is_at_mentions() {
            let erased = self.store.erase_chunk(erasure, true, cursor).await?;
            if !erased.is_clean() {
                return Ok(erased);
            }
            *cursor = Cursor::at_mentions(1, 0);
        }

        let erased = self.store.find_mentions(erasure, cursor).await?;
        if !erased.is_clean() {
            Ok(erased)
        } else if erasure.tenant.is_none() && !erasure.all_tenants {
            self.search_tenants(erasure, Cursor::default(), cursor).await
        } else {
            self.conclude(erasure, false).await
        }
    }

    /// Runs the chunk at `in_tenants` of a dry run in all tenants, which ends at its first match.
    async fn search_tenants(
        &self,
        erasure: &Erasure,
        mut in_tenants: Cursor,
        cursor: &mut Cursor,
    ) -> Result<Erased, Error> {
        let everywhere = Erasure { all_tenants: true, ..erasure.clone() };
        let found = match self.store.erase_chunk(&everywhere, true, &mut in_tenants).await {
            // A tenant's move refuses this search, which must not fail the preview.
            Err(error) if error.kind() == ErrorKind::Invalid => Erased::nothing(),
            found => found?,
        };

        // Finished jobs do not count: one whose event has expired is selected for any subject.
        let has_match = found.counts.events + found.counts.cancelled_jobs > 0;
        if has_match || found.next.is_none() {
            return self.conclude(erasure, has_match).await;
        }

        *cursor = Cursor::in_tenants(in_tenants.position);
        Ok(Erased { next: Some(cursor.text()), waits_for: found.waits_for, ..Erased::nothing() })
    }

    /// Ends a preview that has found nothing, with the reasons to doubt that.
    async fn conclude(&self, erasure: &Erasure, is_in_tenants: bool) -> Result<Erased, Error> {
        let mut warnings = Vec::from_iter(is_in_tenants.then(|| IN_TENANTS.to_owned()));

        // Clearing a whole tenant is meant to leave its name.
        let removes_name = erasure.subject.is_some() || erasure.payload.is_some() || erasure.delete;
        if removes_name && !self.store.can_find_mentions(erasure).await? {
            warnings.push(NO_NAME.to_owned());
        }
        Ok(Erased { warnings, ..Erased::nothing() })
    }
}
