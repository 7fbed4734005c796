//! Checks whether the other relays on this host are alive.
//!
//! A service manager may restart a process long before the old session misses a heartbeat. The new
//! relay needs to know about the crash, because the next owed event may have caused it. Session
//! names contain the host and process id, so the operating system can be asked.
//!
//! In doubt, a neighbour is presumed dead, which only costs one chunk of event-by-event fan-out. A
//! running relay of this same process is never presumed dead.

use std::sync::{Mutex, PoisonError};

use uuid::Uuid;

/// The sessions of the engines in this process.
static OURS: Mutex<Vec<Uuid>> = Mutex::new(Vec::new());

/// Registers a session as belonging to this process until dropped.
#[derive(Debug)]
pub(crate) struct Presence(Uuid);

impl Presence {
    pub(crate) fn of(session: Uuid) -> Self {
        OURS.lock().unwrap_or_else(PoisonError::into_inner).push(session);
        Self(session)
    }
}

impl Drop for Presence {
    fn drop(&mut self) {
        OURS.lock().unwrap_or_else(PoisonError::into_inner).retain(|session| *session != self.0);
    }
}

/// Whether one of the open sessions of this host may belong to a process that died.
pub(crate) fn may_have_died(neighbours: &[(Uuid, String)]) -> bool {
    let ours = OURS.lock().unwrap_or_else(PoisonError::into_inner).clone();
    neighbours.iter().any(|(session, name)| !ours.contains(session) && !is_running(name))
}

/// Whether the process in a session's name is running. If the id is our own, it was reused (as PID
/// 1 is in a container) and its previous owner is gone.
fn is_running(name: &str) -> bool {
    let Some(id) = name.split_once(':').and_then(|(_, id)| id.parse::<u32>().ok()) else {
        return false;
    };
    id != std::process::id() && postrider_system::is_running(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn neighbour(name: &str) -> [(Uuid, String); 1] {
        [(Uuid::new_v4(), name.to_owned())]
    }

    #[test]
    fn a_process_that_is_gone_may_have_died_and_one_that_runs_has_not() {
        // Above the largest process id on Linux.
        assert!(may_have_died(&neighbour("here:4194305")));
        assert_eq!(may_have_died(&neighbour("here:1")), cfg!(windows));
    }

    #[test]
    fn a_name_without_a_process_id_tells_nothing() {
        assert!(may_have_died(&neighbour("here:worker")));
        assert!(may_have_died(&neighbour("here")));
    }

    #[test]
    fn our_own_process_id_under_another_session_was_used_again_unless_we_run_that_one_too() {
        let named = neighbour(&format!("here:{}", std::process::id()));
        assert!(may_have_died(&named));
        let _presence = Presence::of(named[0].0);
        assert!(!may_have_died(&named));
    }
}
