//! The watermark and scan position, which spare the relay from scanning all of `owed`.
//!
//! While an old snapshot or transaction is open, vacuum cannot remove deleted rows, and a claim
//! from the start of the index pays about 0.7 µs for each. Four mechanisms avoid that:
//!
//! * Nothing is owed at or below the *watermark*. It advances once every transaction that could
//!   still commit a row below it has finished. It does pass long-running transactions, but
//!   remembers each with a lower bound for its rows.
//! * When such a transaction finishes, the range from its bound to the watermark is searched in
//!   chunks, using at most a tenth of the relay's time. An ordered claim decides from its own
//!   snapshot which transactions have finished.
//! * The *scan position* runs ahead of the watermark, to the highest number claimed. It can skip an
//!   event that commits late, so a *full scan* from the watermark follows within ten times the cost
//!   of such a scan (20 ms to 10 s). Under steady load, late events wait for that scan.
//! * The whole table is still read periodically ([`table_scan`]). The watermark is wrong if the
//!   sequence was reset, as by a restore, and has overtaken the watermark since.
//!
//! The relay saves a checkpoint in its session row, for its successor and for queries that count
//! owed events. After an error, all state is discarded and reloaded.
//!
//! Correctness depends on `record` taking its transaction id before its sequence number: a writer
//! that drew a number up to `newest` has a lower id than any assigned after `newest` was read.

mod checkpoint;
mod table_scan;

use std::time::Duration;

use tokio::time::Instant;
use uuid::Uuid;

use self::checkpoint::Checkpoint;
use self::table_scan::TableScan;
use crate::Error;
use crate::model::duration::pause_after;
use crate::store::{Fanned, OwedRows, Store};

/// The minimum interval between refreshes of the watermark.
const REFRESH_EVERY: Duration = Duration::from_millis(200);
/// The interval while long transactions are tracked, whose events wait for the next refresh.
const ENDS_EVERY: Duration = Duration::from_millis(100);
/// How long the watermark waits for a transaction before passing it.
const MOMENT: Duration = Duration::from_millis(500);
/// A potentially expensive query is followed by a pause of this many times its duration.
const PAUSE_FACTOR: u32 = 9;
/// The delay before searching again for rows that were found but could not be claimed.
const SEARCH_AGAIN: Duration = Duration::from_millis(50);
/// The range of sequence numbers per search. The range grows while searches are quick.
const CHUNK_MIN: i64 = 250_000;
const CHUNK_MAX: i64 = 4_000_000;
/// The longest that a search over few deleted rows takes.
const QUICK: Duration = Duration::from_millis(5);
/// The maximum number of rows that one search reports.
const ROWS_MAX: i64 = 10_000;
/// The minimum interval between full scans.
const FULL_SCAN_MIN: Duration = Duration::from_millis(20);
/// An upper bound on the cost of skipping one deleted row.
const SKIP_COST: Duration = Duration::from_micros(1);
/// The minimum interval between saves of the checkpoint.
const SAVE_EVERY: Duration = Duration::from_secs(5);

/// The watermark, the scan position and their timers.
#[derive(Debug)]
pub(super) struct Watermark {
    /// `None` until loaded from the database.
    checkpoint: Option<Checkpoint>,
    candidate: Option<Candidate>,
    position: Option<i64>,
    late: Option<Late>,
    last_full_scan: Instant,
    full_scan_took: Duration,
    next_refresh: Instant,
    /// Whether the last advance saw the watermark at the newest number, with no open transaction.
    is_current: bool,
    next_search: Instant,
    chunk_size: i64,
    table_scan: TableScan,
    saved: Vec<i64>,
    saved_at: Instant,
}

/// A proposed watermark. It applies once the transactions that were running at `at`, whose ids are
/// below `next_id`, have finished or outlasted [`MOMENT`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Candidate {
    newest: i64,
    next_id: i64,
    at: Instant,
}

/// Owed rows that a search found below the watermark.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Late {
    /// The exclusive lower bound of the rows.
    above: i64,
    left: i32,
    /// The number up to which the search was exhaustive.
    up_to: i64,
}

/// The range of the next fan-out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Claim {
    /// The exclusive lower bound of sequence numbers.
    pub(super) above: i64,
    /// The maximum number of events.
    pub(super) most: i32,
    /// Whether the claim targets events below the watermark.
    pub(super) is_late: bool,
}

impl Default for Watermark {
    fn default() -> Self {
        let now = Instant::now();
        Self {
            checkpoint: None,
            candidate: None,
            position: None,
            late: None,
            last_full_scan: now,
            full_scan_took: Duration::ZERO,
            next_refresh: now + REFRESH_EVERY,
            is_current: false,
            next_search: now,
            chunk_size: CHUNK_MIN,
            table_scan: TableScan::default(),
            saved: Vec::new(),
            saved_at: now,
        }
    }
}

impl Watermark {
    /// Loads an earlier relay's checkpoint on first use, or scans the table if there is none.
    pub(super) async fn begin(&mut self, store: &Store) -> Result<(), Error> {
        if self.checkpoint.is_some() {
            return Ok(());
        }

        let (newest, saved) = store.load_checkpoint().await?;
        let saved = saved.and_then(|numbers| Checkpoint::from_numbers(&numbers));
        // A watermark ahead of the sequence belongs to a different server timeline.
        self.checkpoint = Some(match saved.filter(|checkpoint| checkpoint.watermark <= newest) {
            Some(checkpoint) => checkpoint,
            None => table_scan::first(store, newest).await?,
        });
        Ok(())
    }

    /// The range of the next fan-out, with at most `events_max` events.
    pub(super) fn claim(&mut self, events_max: i32) -> Claim {
        if let Some(late) = self.late {
            return Claim { above: late.above, most: events_max.min(late.left), is_late: true };
        }

        let watermark = self.checkpoint.as_ref().map_or(0, |checkpoint| checkpoint.watermark);
        let since = self.last_full_scan.elapsed();
        self.position =
            self.position.filter(|position| since < self.full_scan_due(position - watermark));
        let above = self.position.map_or(watermark, |position| position.max(watermark));
        Claim { above, most: events_max, is_late: false }
    }

    /// The watermark itself, once it is loaded.
    pub(super) fn seq(&self) -> Option<i64> {
        self.checkpoint.as_ref().map(|checkpoint| checkpoint.watermark)
    }

    /// The checkpoint, encoded as a statement parameter.
    pub(super) fn numbers(&self) -> Vec<i64> {
        self.checkpoint.as_ref().map_or_else(|| vec![0], Checkpoint::numbers)
    }

    /// An exclusive lower bound for all currently owed events.
    pub(super) fn base(&self) -> i64 {
        self.checkpoint.as_ref().map_or(0, Checkpoint::base)
    }

    /// Whether the last claim may have missed rows below the scan position or the watermark.
    pub(super) fn leaves_some(&self) -> bool {
        self.position.is_some() || self.late.is_some()
    }

    /// Whether rows may still appear below the watermark.
    pub(super) fn has_exceptions(&self) -> bool {
        let has_any =
            |checkpoint: &Checkpoint| checkpoint.search.is_some() || !checkpoint.open.is_empty();
        self.checkpoint.as_ref().is_none_or(has_any)
    }

    /// The time until [`Watermark::advance`] has something to do, if no further number is drawn.
    pub(super) fn until_step(&self) -> Duration {
        let Some(checkpoint) = self.checkpoint.as_ref().filter(|_| self.is_current) else {
            return Duration::ZERO;
        };

        let table_scan = self.table_scan.until_step(checkpoint.watermark);
        if checkpoint.saved() == self.saved {
            return table_scan;
        }
        table_scan.min(SAVE_EVERY.saturating_sub(self.saved_at.elapsed()))
    }

    /// Makes the next claim a full scan, unless late rows are claimed first.
    pub(super) fn reset_position(&mut self) {
        self.position = None;
    }

    /// Makes the next claim a full scan, followed by a check for finished transactions.
    pub(super) fn force_full_scan(&mut self) {
        self.position = None;
        if self.checkpoint.as_ref().is_some_and(|checkpoint| !checkpoint.open.is_empty()) {
            self.next_refresh = Instant::now();
        }
    }

    /// Discards all state, which may be invalid after a reconnect.
    pub(super) fn forget(&mut self) {
        *self = Self::default();
    }

    /// Records the result and duration of a claim.
    pub(super) fn passed(&mut self, claim: Claim, fanned: &Fanned, took: Duration) {
        if claim.is_late {
            self.late_passed(fanned, took);
            return;
        }

        if self.position.is_none() {
            self.last_full_scan = Instant::now();
            self.full_scan_took = took;
        }
        if let Some(last_seq) = fanned.last_seq {
            self.position = Some(self.position.map_or(last_seq, |position| position.max(last_seq)));
        }
    }

    fn late_passed(&mut self, fanned: &Fanned, took: Duration) {
        let Some(late) = self.late.take() else { return };
        let left = late.left - i32::try_from(fanned.events).unwrap_or(i32::MAX);

        match fanned.last_seq.filter(|last| *last <= late.up_to) {
            Some(above) if left > 0 => self.late = Some(Late { above, left, ..late }),
            Some(_) => {
                self.checkpoint.iter_mut().for_each(|checkpoint| checkpoint.searched(late.up_to));
            }
            // The rows are locked by another relay or wait for an earlier event of their key.
            None => {
                self.next_search =
                    Instant::now() + pause_after(took, PAUSE_FACTOR).max(SEARCH_AGAIN);
            }
        }
    }

    /// Whether a search below the watermark is due. Until it runs, each ordered claim repeats it.
    pub(super) fn must_search(&self) -> bool {
        self.late.is_none() && self.until_search().is_some_and(|wait| wait.is_zero())
    }

    /// The time until the next search below the watermark, if a search is needed.
    pub(super) fn until_search(&self) -> Option<Duration> {
        self.checkpoint.as_ref()?.search?;
        Some(self.next_search.saturating_duration_since(Instant::now()))
    }

    /// Runs the steps that are due: refreshing the watermark, searching below it, and saving the
    /// checkpoint under `session`. With `in_order`, searches follow each other without a pause.
    pub(super) async fn advance(
        &mut self,
        store: &Store,
        session: Option<Uuid>,
        in_order: bool,
    ) -> Result<(), Error> {
        self.is_current = false;
        if self.checkpoint.is_none() || self.late.is_some() {
            return Ok(());
        }

        if Instant::now() >= self.next_refresh {
            self.refresh(store).await?;
        }

        if self.must_search() {
            let took = self.search(store).await?;
            self.next_search = Instant::now()
                + if in_order { Duration::ZERO } else { pause_after(took, PAUSE_FACTOR) };
            return Ok(());
        }

        let Some(checkpoint) = &mut self.checkpoint else { return Ok(()) };
        if let Some(seq) = self.table_scan.step(store, checkpoint.watermark).await? {
            tracing::debug!(seq = seq, "an owed event lies below the watermark");
            checkpoint.search_above(seq - 1);
            self.next_search = Instant::now();
        }

        if let Some(session) = session.filter(|_| self.saved_at.elapsed() >= SAVE_EVERY) {
            self.saved_at = Instant::now();
            let saved = checkpoint.saved();
            if saved != self.saved {
                store.save_checkpoint(session, &saved).await?;
                self.saved = saved;
            }
        }
        Ok(())
    }

    /// Checks which transactions have finished, and advances the watermark if possible.
    async fn refresh(&mut self, store: &Store) -> Result<(), Error> {
        let Some(checkpoint) = &mut self.checkpoint else { return Ok(()) };
        let began = Instant::now();
        self.next_refresh = began + REFRESH_EVERY;

        let newest = match self.candidate {
            Some(candidate) => candidate.newest,
            None => store.newest_seq().await?,
        };
        if newest < checkpoint.watermark {
            // A failover or restore reset the sequence, so numbers will be reused.
            self.forget();
            return Ok(());
        }
        if newest == checkpoint.watermark && checkpoint.open.is_empty() {
            self.is_current = true;
            return Ok(());
        }

        let snapshot = store.watermark_snapshot(checkpoint.watermark).await?;
        checkpoint.note_ends(&snapshot);
        match self.candidate {
            Some(candidate) => {
                let waits = candidate.at.elapsed() < MOMENT;
                if checkpoint.advance(candidate.newest, candidate.next_id, &snapshot, waits) {
                    self.candidate = None;
                }
            }
            None if newest > checkpoint.watermark => {
                let next_id = snapshot.next_id;
                self.candidate = Some(Candidate { newest, next_id, at: began });
            }
            None => {}
        }

        let every = if checkpoint.open.is_empty() { REFRESH_EVERY } else { ENDS_EVERY };
        self.next_refresh = Instant::now() + every.max(pause_after(began.elapsed(), PAUSE_FACTOR));
        Ok(())
    }

    /// Searches one chunk below the watermark. Returns the duration.
    pub(super) async fn search(&mut self, store: &Store) -> Result<Duration, Error> {
        let Some(checkpoint) = &mut self.checkpoint else { return Ok(Duration::ZERO) };
        let Some(from) = checkpoint.search else { return Ok(Duration::ZERO) };

        let began = Instant::now();
        let up_to = checkpoint.watermark.min(from.saturating_add(self.chunk_size));
        match store.owed_between(from, up_to, ROWS_MAX).await? {
            None => checkpoint.searched(up_to),
            Some(OwedRows { count, first, last }) => {
                checkpoint.searched(first - 1);
                let up_to = if i64::from(count) < ROWS_MAX { up_to } else { last };
                self.late = Some(Late { above: first - 1, left: count, up_to });
            }
        }

        let took = began.elapsed();
        self.chunk_size =
            if took < QUICK { (self.chunk_size * 2).min(CHUNK_MAX) } else { CHUNK_MIN };
        Ok(took)
    }

    /// The interval between full scans, given how many extra `rows` a full scan skips.
    ///
    /// Only the skipping counts as cost. On a busy server every pass is slow, and that must not
    /// multiply the delay of events that commit late.
    fn full_scan_due(&self, rows: i64) -> Duration {
        let skipping = SKIP_COST * u32::try_from(rows.max(0)).unwrap_or(u32::MAX);
        pause_after(self.full_scan_took.min(skipping), 10).max(FULL_SCAN_MIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fanned(events: i64, last_seq: Option<i64>) -> Fanned {
        Fanned { events, last_seq, ..Fanned::default() }
    }

    fn claim(above: i64) -> Claim {
        Claim { above, most: 200, is_late: false }
    }

    #[tokio::test(start_paused = true)]
    async fn the_scan_position_is_reset_for_a_full_scan_in_time() {
        let mut watermark = Watermark::default();
        watermark.passed(claim(0), &fanned(1, Some(7)), Duration::from_millis(1));
        assert_eq!(watermark.claim(200), claim(7));
        tokio::time::advance(FULL_SCAN_MIN).await;
        assert_eq!(watermark.claim(200), claim(0));

        watermark.passed(claim(0), &fanned(1, Some(9_000_000)), Duration::from_secs(60));
        tokio::time::advance(Duration::from_millis(9_999)).await;
        assert_eq!(
            watermark.claim(200),
            claim(9_000_000),
            "a slow full scan is not repeated at once"
        );

        tokio::time::advance(Duration::from_millis(1)).await;
        assert_eq!(watermark.claim(200), claim(0));
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_pass_over_few_owed_rows_does_not_delay_the_next_full_scan() {
        let mut watermark = Watermark::default();
        watermark.passed(claim(0), &fanned(30, Some(900)), Duration::from_millis(15));
        tokio::time::advance(FULL_SCAN_MIN).await;
        assert_eq!(watermark.claim(200), claim(0));
    }

    /// A watermark of 100, with three late rows between 10 and 50.
    fn with_late() -> Watermark {
        let checkpoint = Checkpoint::from_numbers(&[100, 0, 9]);
        let late = Some(Late { above: 9, left: 3, up_to: 50 });
        Watermark { checkpoint, late, position: Some(120), ..Watermark::default() }
    }

    #[tokio::test(start_paused = true)]
    async fn what_was_found_below_the_watermark_is_claimed_first_and_then_known_to_be_done() {
        let mut watermark = with_late();
        let late = watermark.claim(2);
        assert_eq!(late, Claim { above: 9, most: 2, is_late: true });
        watermark.passed(late, &fanned(2, Some(20)), Duration::ZERO);

        let late = watermark.claim(2);
        assert_eq!(late, Claim { above: 20, most: 1, is_late: true });
        watermark.passed(late, &fanned(1, Some(40)), Duration::ZERO);

        assert_eq!(watermark.claim(2).above, 120, "the scan position is unchanged");
        assert_eq!(watermark.base(), 50, "the rest is still to be searched");
        assert!(watermark.must_search());
    }

    #[tokio::test(start_paused = true)]
    async fn owed_rows_that_another_relay_holds_are_searched_for_again_after_a_rest() {
        for fanned in [fanned(0, None), fanned(3, Some(110))] {
            let mut watermark = with_late();
            let late = watermark.claim(200);
            watermark.passed(late, &fanned, Duration::from_millis(100));
            assert!(!watermark.claim(200).is_late);
            assert_eq!(watermark.base(), 9);
            assert_eq!(watermark.until_search(), Some(Duration::from_millis(900)));
        }
    }
}
