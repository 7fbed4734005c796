//! When each step of a program last started.

use std::cell::RefCell;
use std::collections::BTreeMap;

use postrider_checker::Micros;

/// The latest start of each step, by the number of its program and its name.
#[derive(Default)]
pub(crate) struct Starts(pub(crate) RefCell<BTreeMap<(u64, String), Micros>>);
