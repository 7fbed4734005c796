//! One of the processes under test, across its restarts.

use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::rc::Rc;

use postrider_harness::Signal;
use tokio::sync::Mutex;

use crate::proxy::Proxy;

/// A supervised process and its proxy to the database. The producers use only the proxy.
pub(crate) struct Process {
    pub(crate) proxy: Rc<Proxy>,
    pub(crate) child: RefCell<Option<Rc<postrider_harness::Process>>>,
    /// The port of a running server's API.
    pub(crate) http_port: Cell<Option<u16>>,
    /// The program for the next start.
    pub(crate) program: Cell<usize>,
    /// The pooler's socket for the next start.
    pub(crate) pooler: RefCell<Option<PathBuf>>,
    /// Locked by a fault that signals the process. The process does not start meanwhile.
    pub(crate) turn: Mutex<()>,
    /// Whether the running child has said that it is ready, or has started a job.
    pub(crate) has_started: Cell<bool>,
}

impl Process {
    pub(crate) fn new(proxy: Rc<Proxy>) -> Self {
        Self {
            proxy,
            child: RefCell::default(),
            http_port: Cell::default(),
            program: Cell::default(),
            pooler: RefCell::default(),
            turn: Mutex::default(),
            has_started: Cell::default(),
        }
    }

    /// The id of the running child.
    pub(crate) fn pid(&self) -> Option<u32> {
        self.child.borrow().as_ref().filter(|child| child.is_running()).map(|child| child.pid())
    }

    pub(crate) fn signal(&self, signal: Signal) {
        self.child.borrow().iter().for_each(|child| child.signal(signal));
    }
}
