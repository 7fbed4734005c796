//! Turns the changes of rows into changes of jobs, so that no rule needs to know about batches.
//!
//! A job that moves to another row is updated, and one that is left in no row is deleted. The log
//! does not list the jobs of a deleted row, nor those of a large batch that an update leaves alone,
//! so they are remembered. Of a batch from before the witness, only the first job may be known.
//!
//! Only a transaction's last write of a job counts: a statement that means the first job changes
//! the whole row, and a trigger then restores the other jobs.

use std::collections::{BTreeMap, HashMap};

use crate::change::{Change, JobRow};

/// The id and the event of a job in a batch.
pub(super) type Member = (i64, i64);

/// The jobs that a written row stands for.
pub(super) enum Members {
    Single,
    Listed(Vec<Member>),
    /// The same as before the update.
    Unchanged,
}

/// The unfinished jobs that are or were in a batch.
#[derive(Debug, Default)]
pub(super) struct Batches {
    /// The jobs of each row.
    rows: HashMap<i64, Vec<Member>>,
    /// The number of rows that contain each job. During a split, it may be 0 or 2.
    copies: HashMap<i64, u32>,
    /// The jobs that the current transaction touched.
    touched: BTreeMap<i64, Touched>,
}

#[derive(Debug, Default)]
struct Touched {
    is_new: bool,
    last: Option<JobRow>,
}

fn written(is_new: bool, job: JobRow) -> Change {
    if is_new { Change::JobInserted(job) } else { Change::JobUpdated(job) }
}

impl Batches {
    /// Notes an inserted or updated row. Adds its change at once if no batch is involved.
    pub(super) fn write(
        &mut self,
        row: JobRow,
        members: Members,
        is_update: bool,
        changes: &mut Vec<Change>,
    ) {
        let old = self.take(row.id);
        let was_unknown = is_update && old.is_none();

        let members = match members {
            Members::Listed(members) => Some(members),
            Members::Unchanged => old,
            Members::Single => row
                .event
                .filter(|_| self.copies.contains_key(&row.id))
                .map(|seq| vec![(row.id, seq)]),
        };
        let Some(members) = members else { return changes.push(written(!is_update, row)) };

        for &(id, seq) in &members {
            let touched = self.touched.entry(id).or_default();
            touched.is_new |= !was_unknown && !self.copies.contains_key(&id);
            touched.last = Some(JobRow { id, event: Some(seq), ..row.clone() });
            *self.copies.entry(id).or_default() += 1;
        }
        self.rows.insert(row.id, members);
    }

    /// Adds the change of a deleted row, unless its jobs may still move to other rows.
    pub(super) fn delete(&mut self, row: i64, changes: &mut Vec<Change>) {
        if self.take(row).is_none() {
            changes.push(Change::JobDeleted(row));
        }
    }

    /// Ends a transaction: adds the changes of its jobs. A job in a second row is inserted again.
    pub(super) fn commit(&mut self, changes: &mut Vec<Change>) {
        for (id, Touched { is_new, last }) in std::mem::take(&mut self.touched) {
            changes.extend(last.clone().map(|job| written(is_new, job)));
            match self.copies[&id] {
                0 => {
                    self.copies.remove(&id);
                    changes.push(Change::JobDeleted(id));
                }
                1 => {}
                _ => changes.extend(last.map(Change::JobInserted)),
            }
        }
    }

    fn take(&mut self, row: i64) -> Option<Vec<Member>> {
        let members = self.rows.remove(&row)?;
        for &(id, _) in &members {
            self.copies.entry(id).and_modify(|copies| *copies -= 1);
            self.touched.entry(id).or_default();
        }
        Some(members)
    }
}
