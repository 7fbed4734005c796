//! The proxies of a run, which can pause a connection to the database at a named point.
//!
//! PostgreSQL is reached through its Unix socket. That is the harder case for the program: the
//! buffer is small, and no TCP timeout ends a connection whose client is silent.

use std::io;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};

use postrider_harness::{Conditions, Direction, Message, Tap, Upstream};
use tokio::sync::{mpsc, oneshot};

use crate::kinds::Point;
use crate::protocol::Conversation;

/// Keeps a connection or handler at its point until dropped.
pub(crate) type Hold = oneshot::Sender<()>;

/// A listening proxy.
pub(crate) struct Proxy {
    pub(crate) port: u16,
    proxy: postrider_harness::Proxy,
    traps: Traps,
}

/// The faults that wait for a point.
#[derive(Clone, Default)]
struct Traps(Arc<Mutex<Vec<Trap>>>);

type Trap = (Point, mpsc::Sender<Hold>);

impl Proxy {
    /// Starts a proxy to the socket of a database, or to the address of a broker or receiver.
    pub(crate) fn start(upstream: Upstream) -> io::Result<Rc<Self>> {
        let traps = Traps::default();
        let of_database = matches!(upstream, Upstream::Socket(_)).then(|| traps.clone());
        let proxy =
            postrider_harness::Proxy::start(upstream, move |_| of_database.clone().map(tap))?;
        Ok(Rc::new(Self { port: proxy.address().port(), proxy, traps }))
    }

    pub(crate) fn change(&self, change: impl FnOnce(&mut Conditions)) {
        self.proxy.change(change);
    }

    /// Asks for a [`Hold`] on whatever passes `point` next.
    pub(crate) fn trap(&self, point: Point, holds: mpsc::Sender<Hold>) {
        self.traps.0.lock().unwrap_or_else(PoisonError::into_inner).push((point, holds));
    }

    /// Lets a fault that waits for `point` begin, and returns when it has.
    pub(crate) async fn pass(&self, point: Point) {
        if let Some(holds) = self.traps.at(point) {
            wait_for_release(holds).await;
        }
    }
}

impl Traps {
    fn at(&self, point: Point) -> Option<mpsc::Sender<Hold>> {
        let mut traps = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        traps.retain(|(_, holds)| !holds.is_closed());
        traps.iter().find(|(wanted, _)| *wanted == point).map(|(_, holds)| holds.clone())
    }
}

async fn wait_for_release(holds: mpsc::Sender<Hold>) {
    let (hold, released) = oneshot::channel();
    if holds.try_send(hold).is_ok() {
        let _ = released.await;
    }
}

/// Tracks one conversation with PostgreSQL, and pauses it at the points that faults wait for.
fn tap(traps: Traps) -> Tap {
    let mut conversation = Conversation::default();
    Box::new(move |direction, bytes| {
        let (length, point) = match direction {
            Direction::Request => conversation.request(bytes)?,
            Direction::Response => conversation.answer(bytes)?,
        };

        let before = if point == Some(Point::MidPayload) { length / 2 } else { 0 };
        let holds = point.and_then(|point| traps.at(point));
        Some(Message {
            length,
            hold: holds.map(|holds| (before, Box::pin(wait_for_release(holds)) as _)),
        })
    })
}
