//! Erasure of a tenant's or subject's data. `sql/functions/erase.sql` explains the steps.
//!
//! Every chunk commits on its own, and no lock is held while a running job is awaited.

use std::time::Duration;

use tokio::time::Instant;

use super::Admin;
use crate::Error;
use crate::model::erasure::{Cursor, Erased, Erasure};

/// The pause before a chunk that has to wait is tried again.
const RETRY_DELAY: Duration = Duration::from_millis(100);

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
    /// [mentions](Erased::mentions).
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

    /// Counts the next chunk of a preview. Once nothing is left to erase, searches for mentions.
    async fn preview_chunk(&self, erasure: &Erasure, cursor: &mut Cursor) -> Result<Erased, Error> {
        if !cursor.is_at_mentions() {
            let erased = self.store.erase_chunk(erasure, true, cursor).await?;
            if !erased.is_clean() {
                return Ok(erased);
            }
            *cursor = Cursor::at_mentions(1, 0);
        }

        self.store.find_mentions(erasure, cursor).await
    }
}
