//! What the relay knows of the marks of owed events, so that it need not look at all of them.
//!
//! While anybody keeps an old snapshot or an old transaction open, deleted marks and their index
//! entries cannot be removed, and a claim from the beginning would walk over all of them. So:
//!
//! * nothing is owed up to the floor, nor will be. It moves up once every transaction that could
//!   still commit a mark below it has ended. It passes those that are open for long, and remembers
//!   each with a number above which all of its marks lie;
//! * when one of those has ended, its marks are searched for from that number up to the floor, in
//!   pieces, and in a tenth of the time at most;
//! * the hint runs ahead of the floor to the largest number claimed. It may skip an event that
//!   commits late, so it is dropped for a full look soon after: within ten times what a full look
//!   costs, at least 20 ms and at most 10 s. Under a steady load each pass finds something, so
//!   nothing else ends the hint: an event that commits late waits for this look;
//! * whatever is known, the whole table is read now and then ([`walk`]): the floor is wrong when
//!   the sequence went back, as after a restore, and has overtaken the floor since.
//!
//! The relay keeps what it knows with its session: one that starts anew goes on from there.
//!
//! How it fails: after an error everything is forgotten and read anew. Invariant: `record` takes
//! its transaction id before it draws its sequence number, so a writer that drew a number up to
//! `newest` has an id below the one that is handed out next after `newest` was read.

mod known;
mod walk;

use std::time::Duration;

use tokio::time::Instant;
use uuid::Uuid;

use self::known::Known;
use self::walk::Walk;
use crate::Error;
use crate::store::{Fanned, Marks, Store};

/// How often the floor is moved up, at most.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// The same while transactions are open for long: when one has ended, its events wait for this.
const ENDS_EVERY: Duration = Duration::from_millis(100);
/// How long the floor waits for a transaction to end before it passes it.
const MOMENT: Duration = Duration::from_millis(500);
/// How many times as long as a look took none follows it, where one may be dear.
const REST: u32 = 9;
/// How soon marks are searched for again that were found and could not be claimed.
const SEARCH_AGAIN: Duration = Duration::from_millis(50);
/// How many numbers one search goes through: more where it finds no deleted marks either.
const PIECE_MIN: i64 = 250_000;
const PIECE_MAX: i64 = 4_000_000;
/// What a search over few deleted marks takes at most.
const QUICK: Duration = Duration::from_millis(5);
/// Most marks that one search finds.
const MARKS_MAX: i64 = 10_000;
/// The bounds of the time between two full looks.
const FULL_LOOK_MIN: Duration = Duration::from_millis(20);
const FULL_LOOK_MAX: Duration = Duration::from_secs(10);
/// The most that a claim spends on skipping one deleted mark.
const SKIP_COST: Duration = Duration::from_micros(1);
/// How often what is known is kept for the next relay, at most.
const KEEP_EVERY: Duration = Duration::from_secs(5);

/// The floor and all that goes with it.
#[derive(Debug)]
pub(super) struct Floor {
    /// `None` until the database was asked.
    known: Option<Known>,
    candidate: Option<Candidate>,
    hint: Option<i64>,
    late: Option<Late>,
    last_full_look: Instant,
    full_look_took: Duration,
    next_look: Instant,
    next_search: Instant,
    piece: i64,
    walk: Walk,
    kept: Vec<i64>,
    kept_at: Instant,
}

/// A sequence number up to which the floor may move once those that ran `at` that time have ended
/// or been open for a moment. They have ids below `next_id`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Candidate {
    newest: i64,
    next_id: i64,
    at: Instant,
}

/// Marks below the floor that a search has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Late {
    /// They lie above this number.
    above: i64,
    left: i32,
    /// Up to where the search knows of all.
    up_to: i64,
}

/// What the next fan-out claims.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Claim {
    /// The number above which it looks.
    pub(super) above: i64,
    /// Most events.
    pub(super) most: i32,
    /// Whether it is for events below the floor.
    pub(super) is_late: bool,
}

impl Default for Floor {
    fn default() -> Self {
        let now = Instant::now();
        Self {
            known: None,
            candidate: None,
            hint: None,
            late: None,
            last_full_look: now,
            full_look_took: Duration::ZERO,
            next_look: now + LOOK_EVERY,
            next_search: now,
            piece: PIECE_MIN,
            walk: Walk::default(),
            kept: Vec::new(),
            kept_at: now,
        }
    }
}

impl Floor {
    /// Asks the database for what an earlier relay kept, once. Without that all marks are read.
    pub(super) async fn begin(&mut self, store: &Store) -> Result<(), Error> {
        if self.known.is_some() {
            return Ok(());
        }
        let (newest, kept) = store.kept_floor().await?;
        let kept = kept.and_then(|numbers| Known::from_numbers(&numbers));
        // With a floor above what was drawn, the server's history is another one.
        self.known = Some(match kept.filter(|known| known.floor <= newest) {
            Some(known) => known,
            None => walk::first(store, newest).await?,
        });
        Ok(())
    }

    /// What the next fan-out claims, `batch_max` events at most.
    pub(super) fn claim(&mut self, batch_max: i32) -> Claim {
        if let Some(late) = self.late {
            return Claim { above: late.above, most: batch_max.min(late.left), is_late: true };
        }
        let floor = self.known.as_ref().map_or(0, |known| known.floor);
        let since = self.last_full_look.elapsed();
        self.hint = self.hint.filter(|hint| since < self.full_look_due(hint - floor));
        let above = self.hint.map_or(floor, |hint| hint.max(floor));
        Claim { above, most: batch_max, is_late: false }
    }

    /// What is known for sure, as the statements take it.
    pub(super) fn numbers(&self) -> Vec<i64> {
        self.known.as_ref().map_or_else(|| vec![0], Known::numbers)
    }

    /// The number above which everything lies that is owed now.
    pub(super) fn base(&self) -> i64 {
        self.known.as_ref().map_or(0, Known::base)
    }

    /// Whether the last claim looked only above the hint, or marks below the floor were found.
    pub(super) fn leaves_some(&self) -> bool {
        self.hint.is_some() || self.late.is_some()
    }

    /// Makes the next claim a full look, unless one below the floor comes first.
    pub(super) fn drop_hint(&mut self) {
        self.hint = None;
    }

    /// Makes the next claim a full look, and has it asked after that who has ended.
    pub(super) fn look_everywhere(&mut self) {
        self.hint = None;
        if self.known.as_ref().is_some_and(|known| !known.open.is_empty()) {
            self.next_look = Instant::now();
        }
    }

    /// Forgets everything: after a reconnect nothing known before need hold.
    pub(super) fn forget(&mut self) {
        *self = Self::default();
    }

    /// Takes note of what a claim came to, which took `took`.
    pub(super) fn passed(&mut self, claim: Claim, fanned: &Fanned, took: Duration) {
        if claim.is_late {
            self.late_passed(fanned, took);
            return;
        }
        if self.hint.is_none() {
            self.last_full_look = Instant::now();
            self.full_look_took = took;
        }
        if let Some(last_seq) = fanned.last_seq {
            self.hint = Some(self.hint.map_or(last_seq, |hint| hint.max(last_seq)));
        }
    }

    fn late_passed(&mut self, fanned: &Fanned, took: Duration) {
        let Some(late) = self.late.take() else { return };
        let left = late.left - i32::try_from(fanned.events).unwrap_or(i32::MAX);
        match fanned.last_seq.filter(|last| *last <= late.up_to) {
            Some(above) if left > 0 => self.late = Some(Late { above, left, ..late }),
            Some(_) => self.known.iter_mut().for_each(|known| known.searched(late.up_to)),
            // Another relay holds them, or an earlier event of their key holds them back.
            None => self.next_search = Instant::now() + (took * REST).max(SEARCH_AGAIN),
        }
    }

    /// Whether marks are to be searched for below the floor before events in order are claimed:
    /// each claim would do so itself.
    pub(super) fn must_search(&self) -> bool {
        self.late.is_none() && self.until_search().is_some_and(|wait| wait.is_zero())
    }

    /// How soon to search for marks below the floor, if some may be there.
    pub(super) fn until_search(&self) -> Option<Duration> {
        self.known.as_ref()?.search?;
        Some(self.next_search.saturating_duration_since(Instant::now()))
    }

    /// Does what is due: looks who has ended, moves the floor up, searches below it, and keeps what
    /// is known under `session`. Where claims are `in_order` a search has no rest.
    pub(super) async fn advance(
        &mut self,
        store: &Store,
        session: Option<Uuid>,
        in_order: bool,
    ) -> Result<(), Error> {
        if self.known.is_none() || self.late.is_some() {
            return Ok(());
        }
        if Instant::now() >= self.next_look {
            self.look(store).await?;
        }
        if self.must_search() {
            let took = self.search(store).await?;
            self.next_search = Instant::now() + if in_order { Duration::ZERO } else { took * REST };
            return Ok(());
        }
        let Some(known) = &mut self.known else { return Ok(()) };
        if let Some(mark) = self.walk.go_on(store, known.floor).await? {
            tracing::debug!(seq = mark, "an owed event lies below the floor");
            known.doubt(mark - 1);
            self.next_search = Instant::now();
        }
        if let Some(session) = session.filter(|_| self.kept_at.elapsed() >= KEEP_EVERY) {
            self.kept_at = Instant::now();
            let kept = known.kept();
            if kept != self.kept {
                store.keep_floor(session, &kept).await?;
                self.kept = kept;
            }
        }
        Ok(())
    }

    /// Looks who has ended, and moves the floor up when its time has come.
    async fn look(&mut self, store: &Store) -> Result<(), Error> {
        let Some(known) = &mut self.known else { return Ok(()) };
        let began = Instant::now();
        self.next_look = began + LOOK_EVERY;
        let newest = match self.candidate {
            Some(candidate) => candidate.newest,
            None => store.newest_seq().await?,
        };
        if newest < known.floor {
            // The server's history is another one: a failover or a restore lost numbers that were
            // drawn, and they are drawn again.
            self.forget();
            return Ok(());
        }
        if newest == known.floor && known.open.is_empty() {
            return Ok(());
        }
        let look = store.floor_look(known.floor).await?;
        known.note_ends(&look);
        match self.candidate {
            Some(candidate) => {
                let waits = candidate.at.elapsed() < MOMENT;
                if known.settle((candidate.newest, candidate.next_id), &look, waits) {
                    self.candidate = None;
                }
            }
            None if newest > known.floor => {
                let next_id = look.next_id;
                self.candidate = Some(Candidate { newest, next_id, at: began });
            }
            None => {}
        }
        let every = if known.open.is_empty() { LOOK_EVERY } else { ENDS_EVERY };
        self.next_look = Instant::now() + every.max(began.elapsed() * REST);
        Ok(())
    }

    /// Searches one piece below the floor. Returns how long that took.
    pub(super) async fn search(&mut self, store: &Store) -> Result<Duration, Error> {
        let Some(known) = &mut self.known else { return Ok(Duration::ZERO) };
        let Some(from) = known.search else { return Ok(Duration::ZERO) };
        let began = Instant::now();
        let up_to = known.floor.min(from.saturating_add(self.piece));
        match store.marks_between((from, up_to), MARKS_MAX).await? {
            None => known.searched(up_to),
            Some(Marks { count, first, last }) => {
                known.searched(first - 1);
                let up_to = if i64::from(count) < MARKS_MAX { up_to } else { last };
                self.late = Some(Late { above: first - 1, left: count, up_to });
            }
        }
        let took = began.elapsed();
        self.piece = if took < QUICK { (self.piece * 2).min(PIECE_MAX) } else { PIECE_MIN };
        Ok(took)
    }

    /// The time between two full looks, which skip `marks` more than a claim from the hint.
    ///
    /// Only the skipping counts as their cost. On a busy server every pass is slow, and events that
    /// commit late must not wait ten times as long for that.
    fn full_look_due(&self, marks: i64) -> Duration {
        let skipping = SKIP_COST * u32::try_from(marks.max(0)).unwrap_or(u32::MAX);
        (self.full_look_took.min(skipping) * 10).clamp(FULL_LOOK_MIN, FULL_LOOK_MAX)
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
    async fn a_hint_is_dropped_for_a_full_look_in_time() {
        let mut floor = Floor::default();
        floor.passed(claim(0), &fanned(1, Some(7)), Duration::from_millis(1));
        assert_eq!(floor.claim(200), claim(7));
        tokio::time::advance(FULL_LOOK_MIN).await;
        assert_eq!(floor.claim(200), claim(0));
        floor.passed(claim(0), &fanned(1, Some(9_000_000)), Duration::from_secs(60));
        tokio::time::advance(FULL_LOOK_MAX - Duration::from_millis(1)).await;
        assert_eq!(floor.claim(200), claim(9_000_000), "a slow full look is not repeated at once");
        tokio::time::advance(Duration::from_millis(1)).await;
        assert_eq!(floor.claim(200), claim(0));
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_pass_over_few_marks_does_not_delay_the_next_full_look() {
        let mut floor = Floor::default();
        floor.passed(claim(0), &fanned(30, Some(900)), Duration::from_millis(15));
        tokio::time::advance(FULL_LOOK_MIN).await;
        assert_eq!(floor.claim(200), claim(0));
    }

    /// A floor of 100 that has found three marks above 9 up to 50.
    fn with_late() -> Floor {
        let known = Known::from_numbers(&[100, 0, 9]);
        let late = Some(Late { above: 9, left: 3, up_to: 50 });
        Floor { known, late, hint: Some(120), ..Floor::default() }
    }

    #[tokio::test(start_paused = true)]
    async fn what_was_found_below_the_floor_is_claimed_first_and_then_known_to_be_done() {
        let mut floor = with_late();
        let late = floor.claim(2);
        assert_eq!(late, Claim { above: 9, most: 2, is_late: true });
        floor.passed(late, &fanned(2, Some(20)), Duration::ZERO);
        let late = floor.claim(2);
        assert_eq!(late, Claim { above: 20, most: 1, is_late: true });
        floor.passed(late, &fanned(1, Some(40)), Duration::ZERO);
        assert_eq!(floor.claim(2).above, 120, "the hint is what it was");
        assert_eq!(floor.base(), 50, "the rest is still to be searched");
        assert!(floor.must_search());
    }

    #[tokio::test(start_paused = true)]
    async fn marks_that_another_relay_holds_are_searched_for_again_after_a_rest() {
        for fanned in [fanned(0, None), fanned(3, Some(110))] {
            let mut floor = with_late();
            let late = floor.claim(200);
            floor.passed(late, &fanned, Duration::from_millis(100));
            assert!(!floor.claim(200).is_late);
            assert_eq!(floor.base(), 9);
            assert_eq!(floor.until_search(), Some(Duration::from_millis(900)));
        }
    }
}
