//! The harm that guilty jobs have done to their processes.

use std::cell::RefCell;

use postrider_checker::Micros;

/// What a guilty job does. Each language implements it in its own way.
pub(crate) struct Misdeed {
    pub(crate) name: &'static str,
    /// A job is only blamed for a crash after two earlier crashes.
    pub(crate) attempts: u32,
    /// For how long it may disturb its process.
    pub(crate) seconds: u32,
    pub(crate) may_end_process: bool,
    /// The job's error must contain one of these.
    pub(crate) errors: &'static [&'static str],
}

/// The misdeeds so far, each with the name of its process and the time until which it may last.
#[derive(Default)]
pub(crate) struct Misdeeds(pub(crate) RefCell<Vec<(&'static Misdeed, String, Micros)>>);

impl Misdeeds {
    /// Returns whether a misdeed may have disturbed a process since this time.
    pub(crate) fn since(&self, time: Micros) -> bool {
        self.0.borrow().iter().any(|(misdeed, _, until)| misdeed.seconds > 0 && *until >= time)
    }
}
