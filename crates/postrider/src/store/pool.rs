//! The connection pool, which assumes neither that the server has another connection, nor that it
//! says so.
//!
//! * A caller waits in line, and gets whichever connection is ready first: one that is returned, or
//!   one that was opened in the background ([`opening`]).
//! * Leases come first. Their renewals pass the line, and while an engine runs, one connection is
//!   reserved for them ([`Reservation`]). The listener comes after the first connection for work,
//!   and before all others ([`Room`]).
//! * The pool stays as small as its use allows ([`demand`]).
//!
//! [`state`] decides who gets what. This file has the waits and tasks around those decisions.

mod demand;
mod opening;
mod state;
#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::{sleep, timeout};

pub(super) use self::state::Open;
use self::state::{State, Ticket, Trouble};
use super::Store;
use crate::connect::Planning;
use crate::{Database, Error, ErrorKind, Schema};

/// How long to wait for a connection before reporting the pool as exhausted.
const POOL_WAIT: Duration = Duration::from_secs(30);

/// What a connection is taken for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Renewal,
    Work,
    /// A statement that an idle engine sends too.
    Background,
}

/// Who uses the backends of a pool's connections.
#[derive(Debug, Clone)]
pub(super) enum Backends {
    /// Each connection has its own.
    Dedicated,
    /// Other clients use them between transactions, as behind a pooler.
    Shared,
    /// They are shared, and keep the plans of this schema's frequent statements.
    KeepingPlans(Schema),
}

impl Backends {
    pub(super) fn are_shared(&self) -> bool {
        !matches!(self, Self::Dedicated)
    }

    pub(super) fn planning(&self) -> Planning {
        if matches!(self, Self::Shared) { Planning::Anew } else { Planning::Kept }
    }
}

/// The connections to one database.
pub(super) struct Pool {
    pub(super) database: Database,
    pub(super) backends: Backends,
    state: Mutex<State>,
}

impl Pool {
    /// Creates a pool. No connection is opened yet.
    pub(super) fn new(database: Database, backends: Backends) -> Arc<Self> {
        let state = Mutex::new(State::new(database.pool_size_max()));
        Arc::new(Self { database, backends, state })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state, then serves the waiting callers and starts the tasks that are missing.
    fn change<T>(self: &Arc<Self>, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state();
        let result = change(&mut state);
        state.serve_waiters();

        // A connection may be dropped outside the runtime. The next change starts the tasks then.
        if state.lacks_tasks()
            && let Ok(runtime) = Handle::try_current()
        {
            state.start_attempts(|attempt| {
                runtime.spawn(opening::run(Arc::downgrade(self), attempt)).abort_handle()
            });
            state.start_shrinking(|| drop(runtime.spawn(shrink(Arc::downgrade(self)))));
        }
        result
    }

    /// Takes a connection, which the caller must pass to [`Pool::give_back`]. Cancel-safe.
    pub(super) async fn take(self: &Arc<Self>, purpose: Purpose) -> Result<Open, Error> {
        match self.change(|state| state.take_or_join_line(purpose)) {
            Ok(open) => Ok(open),
            Err(ticket) => Waiting { pool: self, ticket }.until_served().await,
        }
    }

    /// Ends a checkout. Without `reusable`, the connection was discarded.
    pub(super) fn give_back(self: &Arc<Self>, purpose: Purpose, reusable: Option<Open>) {
        self.change(|state| state.give_back(purpose, reusable));
    }

    /// Discards the idle connections now, and the others when they are returned.
    pub(super) fn discard_all(self: &Arc<Self>) {
        self.change(State::discard_all);
    }

    /// Closes the idle connections, except the reserved one, and opens none that nobody waits for.
    pub(super) fn close_idle(self: &Arc<Self>) {
        self.change(State::close_idle);
    }

    /// The number of open connections.
    pub(super) fn size(&self) -> usize {
        self.state().size()
    }
}

/// A caller in the line. Dropping it leaves the line, and passes on a connection that it just got.
struct Waiting<'a> {
    pool: &'a Arc<Pool>,
    ticket: Ticket,
}

impl Waiting<'_> {
    async fn until_served(mut self) -> Result<Open, Error> {
        if let Some(turn) = self.ticket.turn {
            if let Ok(Ok(served)) = timeout(turn, &mut self.ticket.served).await {
                return served;
            }
            self.pool.change(|state| state.ask_for_new(&self.ticket));
        }

        loop {
            if let Ok(Ok(served)) = timeout(POOL_WAIT, &mut self.ticket.served).await {
                return served;
            }

            // An attempt that is logging in has timeouts of its own, and then a better error.
            self.pool.change(|_| ());
            let state = self.pool.state();
            if !state.is_opening() {
                return Err(exhausted(state.limit()));
            }
            if state.trouble() == Some(Trouble::Stalled) {
                return Err(silent(POOL_WAIT));
            }
        }
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.pool.change(|state| state.leave_line(&mut self.ticket));
    }
}

fn exhausted(size: usize) -> Error {
    Error::new(ErrorKind::Busy, format!("all {size} pooled connections are in use"))
        .with_hint("raise the pool size, or run fewer handlers at once")
}

/// The error for a response that did not come within `limit`.
pub(super) fn silent(limit: Duration) -> Error {
    let message = format!("the database did not respond within {} ms", limit.as_millis());
    Error::new(ErrorKind::Unreachable, message)
        .with_hint("check whether the server is overloaded, stopped or unreachable")
}

/// Closes the connections that are no longer needed, for as long as the pool exists.
async fn shrink(pool: Weak<Pool>) {
    loop {
        sleep(demand::PERIOD).await;
        let Some(pool) = pool.upgrade() else { return };
        pool.change(State::end_period);
    }
}

/// While this exists, the pool keeps one connection beyond its limit for the renewals of leases.
///
/// If that connection is lost, the next that becomes ready takes its place. Work gets it only if
/// the server gives the pool no other, because a lease is of no use to an engine that cannot work.
pub(crate) struct Reservation(Arc<Pool>);

impl Drop for Reservation {
    fn drop(&mut self) {
        self.0.change(State::end_reservation);
    }
}

/// Lets a connection outside the pool have a slot of the server that the pool's work occupies.
pub(crate) struct Room(Option<Arc<Pool>>);

impl Room {
    /// Closes one more connection as soon as one is free, unless it is the last for work. The pool
    /// does not grow again before [`Room::release`].
    pub(crate) fn make(&self) {
        if let Some(pool) = &self.0 {
            pool.change(State::lower_ceiling);
        }
    }

    pub(crate) fn release(&self) {
        if let Some(pool) = &self.0 {
            pool.change(State::lift_ceiling);
        }
    }
}

impl Drop for Room {
    fn drop(&mut self) {
        self.release();
    }
}

impl Store {
    /// Returns a store whose statements renew leases, and so get a connection before all others.
    pub(crate) fn for_renewals(&self) -> Self {
        Self { purpose: Purpose::Renewal, ..self.clone() }
    }

    /// Returns a store for the statements that an idle engine sends too. They take turns on one
    /// connection, however long the server takes.
    pub(crate) fn in_background(&self) -> Self {
        Self { purpose: Purpose::Background, ..self.clone() }
    }

    /// Reserves a connection for renewals, and opens it if need be.
    pub(crate) fn reserve_for_renewals(&self) -> Reservation {
        self.pool.change(State::add_reservation);
        Reservation(Arc::clone(&self.pool))
    }

    /// Whether a renewal waits for a connection while work holds some.
    pub(crate) fn is_renewal_crowded_out(&self) -> bool {
        self.pool.state().is_renewal_crowded_out()
    }

    /// Returns the means to free a slot for a connection to `database`. It does nothing if the pool
    /// connects elsewhere.
    pub(crate) fn room_for(&self, database: &Database) -> Room {
        Room(self.pool.database.is_same_login(database).then(|| Arc::clone(&self.pool)))
    }

    /// Limits the pool of a fleet's database. Returns the new limit, which is higher if more
    /// connections are in use.
    pub(crate) fn resize(&self, connections: usize) -> usize {
        self.pool.change(|state| state.resize(connections))
    }

    /// Closes the idle connections, to free them on the server.
    pub(crate) fn close_idle(&self) {
        self.pool.close_idle();
    }
}
