//! The producers' counter, and the transactions whose outcome they do not know.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;

/// What the producers remember.
#[derive(Default)]
pub(crate) struct Ledger {
    /// The counter for transaction numbers and positions. No restore sets it back.
    last: Cell<u64>,
    /// The transactions whose outcome is uncertain, each with whether a rewind may undo it. The
    /// others got no answer to COMMIT.
    pub(crate) in_doubt: RefCell<Vec<(u64, bool)>>,
    /// Whether a rewind may already have taken the copy that it will return to.
    pub(crate) is_rewinding: Cell<bool>,
    /// The account of each event with skewed keys, by its id. Workers do not report keys.
    pub(crate) skewed_accounts: RefCell<HashMap<String, u32>>,
}

impl Ledger {
    /// Returns the account of an event with skewed keys.
    pub(crate) fn account_of(&self, event: &str) -> Option<u32> {
        self.skewed_accounts.borrow().get(event).copied()
    }

    pub(crate) fn next(&self) -> u64 {
        self.last.replace(self.last.get() + 1)
    }
}
