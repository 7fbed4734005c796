//! Limits the connections to the listed databases of one server.
//!
//! A request needs a turn, and turns are granted in order. Only the [`SERVER_TURNS`] databases with
//! the latest turns keep their pools open. One database cannot have all turns, so one that hangs
//! does not delay the others.

use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep, timeout};

use super::{Member, lock, unavailable};
use crate::Problem;

pub(super) const POOL_SIZE: usize = 2;
const SERVER_TURNS: usize = 8;
pub(super) const DATABASE_TURNS: usize = 3;
/// How many large incoming webhooks a database records at once. One connection stays free for its
/// other requests.
pub(super) const LARGE_BODY_TURNS: usize = POOL_SIZE - 1;
/// How many turns searches may have.
const SEARCH_TURNS: usize = 4;
/// How many requests may keep their turn while they wait.
const LONG_TURNS: usize = 2;
const TURN_WAIT_MAX: Duration = Duration::from_secs(20);
/// How long an unused pool stays open.
const IDLE_MAX: Duration = Duration::from_secs(3);
/// The least time between two polls on one server, if the polled database's pool is open.
const OPEN_POLL_GAP: Duration = Duration::from_millis(5);
/// The least time between two polls on one server, if the poll has to log in first.
const CLOSED_POLL_GAP: Duration = Duration::from_millis(50);

/// A PostgreSQL server.
pub(super) struct Server {
    turns: Arc<Semaphore>,
    pub(super) searches: Semaphore,
    pub(super) long_turns: Arc<Semaphore>,
    polls: tokio::sync::Mutex<()>,
    open: Mutex<Vec<OpenPool>>,
}

struct OpenPool {
    member: Weak<Member>,
    turns: usize,
    used_at: Instant,
}

/// The right to use a database.
pub(super) struct Turn {
    pub(super) member: Arc<Member>,
    _permits: [OwnedSemaphorePermit; 2],
}

impl Default for Server {
    fn default() -> Self {
        Self {
            turns: Arc::new(Semaphore::new(SERVER_TURNS)),
            searches: Semaphore::new(SEARCH_TURNS),
            long_turns: Arc::new(Semaphore::new(LONG_TURNS)),
            polls: tokio::sync::Mutex::default(),
            open: Mutex::default(),
        }
    }
}

impl OpenPool {
    fn is_of(&self, member: &Member) -> bool {
        std::ptr::eq(self.member.as_ptr(), member)
    }
}

impl Turn {
    pub(super) async fn take(member: &Arc<Member>) -> Result<Self, Problem> {
        let both = async {
            let own = Arc::clone(&member.turns).acquire_owned().await.ok()?;
            Some([own, Arc::clone(&member.server.turns).acquire_owned().await.ok()?])
        };
        let Ok(Some(permits)) = timeout(TURN_WAIT_MAX, both).await else {
            return Err(unavailable(member.listed.name(), "or its server has too many requests"));
        };

        if let Some(evicted) = member.open() {
            evicted.evict();
        }
        Ok(Self { member: Arc::clone(member), _permits: permits })
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut open = lock(&self.member.server.open);
        if let Some(pool) = open.iter_mut().find(|pool| pool.is_of(&self.member)) {
            pool.turns -= 1;
            pool.used_at = Instant::now();
        }
    }
}

impl Member {
    /// Counts a new turn. Returns the database whose pool must close for it.
    fn open(self: &Arc<Self>) -> Option<Arc<Self>> {
        let mut open = lock(&self.server.open);
        match open.iter_mut().find(|pool| pool.is_of(self)) {
            Some(pool) => pool.turns += 1,
            None => {
                let member = Arc::downgrade(self);
                open.push(OpenPool { member, turns: 1, used_at: Instant::now() });
            }
        }

        open.sort_by_key(|pool| (pool.turns, pool.used_at));
        (open.len() > SERVER_TURNS).then(|| open.remove(0))?.member.upgrade()
    }

    fn evict(self: Arc<Self>) {
        self.close_if_unused();
        // A source writes its request counts up to a second later, which opens a connection again.
        // So the pool of a database with sources is closed repeatedly for that long.
        if self.incoming.get().is_some() {
            tokio::spawn(async move {
                for _ in 0..50 {
                    sleep(Duration::from_millis(25)).await;
                    self.close_if_unused();
                }
            });
        }
    }

    fn is_open(&self) -> bool {
        let is_used = |pool: &OpenPool| pool.turns > 0 || pool.used_at.elapsed() < IDLE_MAX;
        lock(&self.server.open).iter().any(|pool| pool.is_of(self) && is_used(pool))
    }

    pub(super) fn close_if_unused(&self) {
        if let Some(admin) = self.admin.get().filter(|_| !self.is_open()) {
            admin.close_idle_connections();
        }
    }

    /// Waits in line with the other polls of its server, which would otherwise flood it with
    /// logins.
    pub(super) async fn pace_poll(&self) {
        let _first = self.server.polls.lock().await;
        sleep(if self.is_open() { OPEN_POLL_GAP } else { CLOSED_POLL_GAP }).await;
    }
}
