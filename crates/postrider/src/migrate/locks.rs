//! Reads from a migration's SQL which tables it locks, without running it.
//!
//! Only the statements that migrations use are recognized. A test runs every migration and compares
//! the result with `pg_locks`, so a migration that locks in another way fails that test.

use serde::Serialize;

/// A PostgreSQL table lock mode, from the weakest to the strongest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LockMode {
    /// Taken to change rows.
    RowExclusive,
    /// Taken to build an index concurrently or to attach a partition.
    ShareUpdateExclusive,
    /// Taken to build an index in a transaction.
    Share,
    /// Taken to add a trigger or a foreign key.
    ShareRowExclusive,
    /// Taken to change columns or constraints.
    AccessExclusive,
}

postrider_core::names!(pub LockMode {
    RowExclusive = "row_exclusive",
    ShareUpdateExclusive = "share_update_exclusive",
    Share = "share",
    ShareRowExclusive = "share_row_exclusive",
    AccessExclusive = "access_exclusive",
});

impl LockMode {
    /// Names the ordinary statements that wait for this lock.
    #[must_use]
    pub fn blocks(self) -> &'static str {
        match self {
            Self::RowExclusive => "changed rows",
            Self::ShareUpdateExclusive => "vacuum",
            Self::Share | Self::ShareRowExclusive => "writes",
            Self::AccessExclusive => "reads and writes",
        }
    }
}

/// The strongest lock that a step takes on a table and its partitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct TableLock {
    /// The table's name.
    pub table: String,
    /// The mode, held until the step ends.
    pub mode: LockMode,
    /// How often the step reads the whole table.
    pub scans: u32,
}

/// Returns the locks of a migration's unrendered text, one for each table.
pub(super) fn of_text(text: &str) -> Vec<TableLock> {
    let code: Vec<&str> = text.lines().filter_map(|line| line.split("--").next()).collect();
    let mut locks: Vec<TableLock> = Vec::new();
    for statement in code.join(" ").split(';') {
        let words = statement.split([' ', '(', ')', ',']);
        let words: Vec<&str> = words.filter(|word| !["", "only"].contains(word)).collect();

        for (at, word) in words.iter().enumerate() {
            let found = word.strip_prefix("{schema}.").zip(lock(&words[..at], &words[at + 1..]));
            let Some((table, (mode, scans))) = found else { continue };
            if let Some(known) = locks.iter_mut().find(|known| known.table == table) {
                known.mode = known.mode.max(mode);
                known.scans += u32::from(scans);
            } else {
                locks.push(TableLock { table: table.to_owned(), mode, scans: u32::from(scans) });
            }
        }
    }

    // An exclusive lock on `job_history` includes its two partitions.
    if locks.iter().any(|it| it.table == "job_history" && it.mode == LockMode::AccessExclusive) {
        locks.retain(|it| it.table != "job_completed" && it.table != "job_discarded");
    }
    locks
}

/// Returns the lock on the table that is named between these words, and whether it is scanned.
fn lock(before: &[&str], after: &[&str]) -> Option<(LockMode, bool)> {
    let count = |wanted: &[&str]| after.iter().filter(|word| wanted.contains(word)).count();
    Some(match (before, after) {
        ([.., "alter", "table"], ["set", ..]) => (LockMode::ShareUpdateExclusive, false),
        ([.., "alter", "table"], _) => {
            // A new constraint is checked against every row, unless it is NOT VALID.
            let constraints = count(&["check", "unique", "primary", "references"]);
            (LockMode::AccessExclusive, constraints > count(&["valid"]))
        }
        (["lock", "table"], ["in", "access", "exclusive", ..]) => {
            (LockMode::AccessExclusive, false)
        }
        ([.., "index", _, "on"], _) => (LockMode::Share, true),
        (
            ["create", "trigger", .., "on"]
            | ["create", "or", "replace", "trigger", .., "on"]
            | [.., "references"],
            _,
        ) => (LockMode::ShareRowExclusive, false),
        (["update"] | ["delete", "from"], _) => (LockMode::RowExclusive, true),
        _ => return None,
    })
}
