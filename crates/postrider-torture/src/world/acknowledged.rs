//! The incoming webhooks that a server has acknowledged.

use std::cell::RefCell;
use std::collections::BTreeMap;

/// The ids of the acknowledged webhooks, each with whether a failover or restore may undo it.
#[derive(Default)]
pub(crate) struct Acknowledged(pub(crate) RefCell<BTreeMap<String, bool>>);
