//! Reads the whole `owed` table in physical order, a bounded number of pages per statement.
//!
//! A relay without a checkpoint does this before its first claim. Every relay repeats it as a
//! safeguard: every ten seconds for a small table, or using a hundredth of its time for a bloated
//! table. While nothing is recorded, it does so once a minute.

use std::time::Duration;

use tokio::time::Instant;

use super::checkpoint::Checkpoint;
use crate::Error;
use crate::model::duration::pause_after;
use crate::store::Store;

/// Pages per statement: 16 MB, or 370,000 rows.
const PAGES: i64 = 2_000;
/// The minimum interval between the starts of two table scans.
const EVERY: Duration = Duration::from_secs(10);
/// The interval while the watermark stands still and nothing else wakes the relay.
const IDLE_EVERY: Duration = Duration::from_secs(60);
/// Each chunk is followed by a pause of this many times its duration.
const PAUSE_FACTOR: u32 = 99;

/// The progress of the table scan.
#[derive(Debug)]
pub(super) struct TableScan {
    page: i64,
    began: Instant,
    /// The watermark when the last scan began.
    watermark: i64,
    next: Instant,
}

impl Default for TableScan {
    fn default() -> Self {
        let began = Instant::now();
        Self { page: 0, began, watermark: 0, next: began + EVERY }
    }
}

impl TableScan {
    /// The time until an idle relay must wake for the next chunk.
    pub(super) fn until_step(&self, watermark: i64) -> Duration {
        let is_idle = self.page == 0 && self.watermark == watermark;
        let at = if is_idle { self.next.max(self.began + IDLE_EVERY) } else { self.next };
        at.saturating_duration_since(Instant::now())
    }

    /// Reads the next chunk if due. Returns its lowest sequence number up to `watermark`.
    pub(super) async fn step(
        &mut self,
        store: &Store,
        watermark: i64,
    ) -> Result<Option<i64>, Error> {
        let began = Instant::now();
        if began < self.next {
            return Ok(None);
        }

        if self.page == 0 {
            self.began = began;
            self.watermark = watermark;
        }
        let end = self.page + PAGES;
        let (found, pages) = store.scan_owed_pages(self.page..end, watermark).await?;

        self.page = if end < pages { end } else { 0 };
        self.next = Instant::now() + pause_after(began.elapsed(), PAUSE_FACTOR);
        if self.page == 0 {
            self.next = self.next.max(self.began + EVERY);
        }
        Ok(found)
    }
}

/// Builds a checkpoint from a complete table scan. `newest` must have been read beforehand.
pub(super) async fn first(store: &Store, newest: i64) -> Result<Checkpoint, Error> {
    if newest == 0 {
        return Ok(Checkpoint::default());
    }

    // Transactions running now may commit rows on pages that were already read.
    let snapshot = store.watermark_snapshot(newest).await?;

    let mut oldest = None::<i64>;
    let mut page = 0;
    loop {
        let (found, pages) = store.scan_owed_pages(page..page + PAGES, newest).await?;
        oldest = oldest.into_iter().chain(found).min();
        page += PAGES;
        if page >= pages {
            break;
        }
    }

    let watermark = oldest.map_or(newest, |oldest| oldest - 1);
    Ok(Checkpoint::first(watermark, &snapshot).unwrap_or_default())
}
