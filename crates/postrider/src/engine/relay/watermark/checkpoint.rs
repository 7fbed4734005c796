//! The watermark and its exceptions, as passed to claims and saved for the next relay.
//!
//! Every owed row at or below the watermark belongs to a transaction in `open` or lies above
//! `search`. A transaction that had no id at the last advance draws only numbers above `drawn`.

use crate::store::Snapshot;

/// The maximum number of ids beyond the snapshot's upper bound that the watermark passes. They
/// include subtransactions, and count as running until a later transaction finishes.
const UNNAMED_MAX: i64 = 1_000;
/// The maximum number of open transactions to save; beyond that, a lower watermark is saved.
const SAVED_MAX: usize = 100;
/// A placeholder id for a finished transaction.
const ENDED: i64 = 0;

/// The watermark, and where owed rows may still appear below it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Checkpoint {
    pub(super) watermark: i64,
    /// Late rows may lie between this number and the watermark.
    pub(super) search: Option<i64>,
    /// Long-running transactions, ordered by id.
    pub(super) open: Vec<Open>,
    /// The newest sequence number at the last advance.
    drawn: i64,
}

/// A transaction that may commit rows between `above` and the watermark.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Open {
    pub(super) id: i64,
    pub(super) above: i64,
}

impl Checkpoint {
    /// Creates a checkpoint in which any running transaction may commit rows anywhere below
    /// `watermark`. Returns `None` if there are too many transactions to list.
    pub(super) fn first(watermark: i64, snapshot: &Snapshot) -> Option<Self> {
        let running = snapshot.running_before(snapshot.next_id)?;
        let open = running.into_iter().map(|id| Open { id, above: 0 }).collect();
        Some(Self { watermark, search: None, open, drawn: watermark })
    }

    /// Encodes the checkpoint for SQL: the watermark, then pairs of transaction id and lower bound.
    pub(super) fn numbers(&self) -> Vec<i64> {
        let searched = self.search.map(|above| Open { id: ENDED, above });
        let pairs = searched.iter().chain(&self.open).flat_map(|open| [open.id, open.above]);
        std::iter::once(self.watermark).chain(pairs).collect()
    }

    /// Encodes the checkpoint for the next relay, with a bounded length.
    pub(super) fn saved(&self) -> Vec<i64> {
        if self.open.len() <= SAVED_MAX {
            return self.numbers();
        }
        vec![self.open.iter().map(|open| open.above).fold(self.base(), i64::min)]
    }

    pub(super) fn from_numbers(numbers: &[i64]) -> Option<Self> {
        let (watermark, pairs) = numbers.split_first()?;
        let mut checkpoint = Self { watermark: *watermark, drawn: *watermark, ..Self::default() };

        for pair in pairs.as_chunks::<2>().0 {
            match *pair {
                [ENDED, above] => checkpoint.search_above(above),
                [id, above] => checkpoint.open.push(Open { id, above }),
            }
        }
        Some(checkpoint)
    }

    /// An exclusive lower bound for all currently owed events.
    pub(super) fn base(&self) -> i64 {
        self.search.map_or(self.watermark, |above| above.min(self.watermark))
    }

    /// Schedules a search for rows above this number.
    pub(super) fn search_above(&mut self, above: i64) {
        if above < self.watermark {
            self.search = Some(self.search.map_or(above, |search| search.min(above)));
        }
    }

    /// Records that no late row remains up to this number.
    pub(super) fn searched(&mut self, up_to: i64) {
        self.search = Some(up_to).filter(|up_to| *up_to < self.watermark);
    }

    /// Schedules a search for the rows of tracked transactions that have finished.
    pub(super) fn note_ends(&mut self, snapshot: &Snapshot) {
        let open = std::mem::take(&mut self.open);
        let (open, ended): (Vec<Open>, Vec<Open>) =
            open.into_iter().partition(|open| snapshot.runs(open.id));
        self.open = open;
        ended.iter().for_each(|ended| self.search_above(ended.above));
    }

    /// Advances the watermark to `newest`, which was read before `next_id` was assigned, but never
    /// past an owed event. Transactions that may still commit below it are tracked, or block the
    /// advance if `waits` is set. Returns whether the advance was applied.
    pub(super) fn advance(
        &mut self,
        newest: i64,
        next_id: i64,
        snapshot: &Snapshot,
        waits: bool,
    ) -> bool {
        let Some(running) = snapshot.running_before(next_id) else { return false };
        let is_new = |id: &i64| self.open.binary_search_by_key(id, |open| open.id).is_err();
        let new: Vec<i64> = running.into_iter().filter(is_new).collect();
        if waits && !new.is_empty() {
            return false;
        }

        self.open.extend(new.into_iter().map(|id| Open { id, above: self.drawn }));
        let settled = snapshot.oldest_owed.map_or(newest, |owed| newest.min(owed - 1));
        self.watermark = self.watermark.max(settled);
        self.drawn = self.drawn.max(newest);
        true
    }
}

impl Snapshot {
    fn runs(&self, id: i64) -> bool {
        self.running.binary_search(&id).is_ok() || (self.ended_before..self.next_id).contains(&id)
    }

    /// The running transaction ids below `id`, in order.
    fn running_before(&self, id: i64) -> Option<Vec<i64>> {
        if id - self.ended_before > UNNAMED_MAX {
            return None;
        }
        let named = self.running.iter().copied().filter(|running| *running < id);
        Some(named.chain(self.ended_before..id).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A snapshot in which only the transactions `running` are open.
    fn snapshot(running: &[i64], oldest_owed: Option<i64>) -> Snapshot {
        Snapshot { next_id: 1000, ended_before: 1000, running: running.to_vec(), oldest_owed }
    }

    fn checkpoint(watermark: i64) -> Checkpoint {
        Checkpoint::from_numbers(&[watermark]).unwrap()
    }

    #[test]
    fn the_watermark_waits_a_moment_for_every_transaction_that_could_commit_below_it() {
        let mut checkpoint = checkpoint(10);
        assert!(!checkpoint.advance(50, 900, &snapshot(&[899], None), true));
        assert_eq!(checkpoint.watermark, 10);
        assert!(checkpoint.advance(50, 900, &snapshot(&[900], None), true));
        assert_eq!((checkpoint.watermark, checkpoint.open.len()), (50, 0));
    }

    #[test]
    fn the_watermark_never_passes_an_owed_event() {
        let mut checkpoint = checkpoint(10);
        assert!(checkpoint.advance(50, 900, &snapshot(&[], Some(20)), true));
        assert_eq!(checkpoint.watermark, 19);
        assert!(checkpoint.advance(50, 900, &snapshot(&[], Some(80)), true));
        assert_eq!(checkpoint.watermark, 50);
    }

    #[test]
    fn a_transaction_that_ends_below_the_watermark_is_searched_from_its_lower_bound() {
        let mut checkpoint = checkpoint(10);
        assert!(checkpoint.advance(50, 900, &snapshot(&[], None), true));
        assert!(checkpoint.advance(80, 950, &snapshot(&[910], None), false));
        assert!(checkpoint.advance(95, 970, &snapshot(&[910, 960], None), false));
        assert_eq!(checkpoint.numbers(), [95, 910, 50, 960, 80]);

        checkpoint.note_ends(&snapshot(&[910], None));
        assert_eq!((checkpoint.base(), checkpoint.numbers()), (80, vec![95, 0, 80, 910, 50]));
        checkpoint.note_ends(&snapshot(&[], None));
        assert_eq!(checkpoint.numbers(), [95, 0, 50]);

        checkpoint.searched(70);
        assert_eq!(checkpoint.base(), 70);
        checkpoint.searched(95);
        assert_eq!(checkpoint.numbers(), [95]);
    }

    #[test]
    fn the_newest_transaction_runs_although_none_behind_it_has_ended() {
        let snapshot = Snapshot { ended_before: 940, ..snapshot(&[910], None) };
        assert!(snapshot.runs(910) && snapshot.runs(940) && snapshot.runs(999));
        assert!(
            !snapshot.runs(911) && !snapshot.runs(1000),
            "an id of another server's history has ended"
        );

        assert_eq!(snapshot.running_before(942), Some(vec![910, 940, 941]));
        assert_eq!(snapshot.running_before(900), Some(vec![]));

        let many = Snapshot { next_id: 1_000_000, ..snapshot };
        assert_eq!(many.running_before(1_000_000), None, "too many to list");
    }

    #[test]
    fn a_long_checkpoint_is_saved_as_a_lower_watermark() {
        let mut checkpoint = Checkpoint::from_numbers(&[95, 0, 80, 910, 50]).unwrap();
        assert_eq!(
            Checkpoint::from_numbers(&checkpoint.saved()).unwrap().numbers(),
            checkpoint.numbers()
        );

        checkpoint.open = (1..=101).map(|id| Open { id, above: 40 + id }).collect();
        assert_eq!(checkpoint.saved(), [41]);
        assert_eq!(Checkpoint::from_numbers(&[]), None);
    }
}
