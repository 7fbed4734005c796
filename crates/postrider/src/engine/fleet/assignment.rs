//! Which process of a service is to serve which database.
//!
//! Rendezvous hashing gives every process the same answer, and moves only the databases of a
//! process that comes or goes. All releases must use the same hash.

use crate::schema::fnv1a;
use crate::store::fleet::Peer;

/// What this process does about the lease on one database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// The database is assigned to this process, which takes the lease even from another process.
    Assignee,
    /// This process takes the lease only if it is free. That is its role when the assignee is
    /// unknown, cannot serve the database, or has another list, which may lack the database.
    Standby,
    /// This process leaves the lease to the assignee.
    Bystander,
}

/// The live processes as this process last saw them, which decide its role for each database.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Assignment {
    /// The processes of this service, this one first. Empty while the main database is down.
    pub(super) peers: Vec<Peer>,
    /// The number of processes of all services, when it was last known.
    pub(super) processes: usize,
}

impl Assignment {
    pub(super) fn role(&self, database: &str) -> Role {
        let name_hash = fnv1a(database.as_bytes());
        let assignee =
            self.peers.iter().max_by_key(|peer| mix(name_hash ^ peer.id.as_u64_pair().1));
        let Some((assignee, this_process)) = assignee.zip(self.peers.first()) else {
            return Role::Standby;
        };
        if assignee.id == this_process.id {
            return Role::Assignee;
        }

        let is_failing =
            assignee.failing.binary_search_by(|name| name.as_str().cmp(database)).is_ok();
        if is_failing || assignee.list != this_process.list {
            Role::Standby
        } else {
            Role::Bystander
        }
    }
}

/// The finalizer of the `SplitMix64` generator: each bit of the input changes half of the output.
fn mix(value: u64) -> u64 {
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(ids: &[u128]) -> Assignment {
        let peer = |id: &u128| Peer {
            id: uuid::Uuid::from_u128(*id),
            service: String::new(),
            list: 0,
            failing: Vec::new(),
        };
        Assignment { peers: ids.iter().map(peer).collect(), processes: ids.len() }
    }

    fn with_role(view: &Assignment, role: Role) -> Vec<String> {
        (0..900).map(|n| format!("tenant{n}")).filter(|name| view.role(name) == role).collect()
    }

    #[test]
    fn processes_get_even_shares_and_keep_them_when_another_dies() {
        let shares =
            [[1, 2, 3], [2, 3, 1], [3, 1, 2]].map(|ids| with_role(&view(&ids), Role::Assignee));
        assert_eq!(shares.concat().len(), 900);
        assert!(shares.iter().all(|share| (250..350).contains(&share.len())));

        let later = with_role(&view(&[1, 2]), Role::Assignee);
        assert!(shares[0].iter().all(|name| later.contains(name)));
        assert!(!shares[1].iter().any(|name| later.contains(name)));
    }

    #[test]
    fn a_process_stands_by_where_the_assignee_is_unknown_fails_or_has_another_list() {
        assert_eq!(with_role(&view(&[]), Role::Standby).len(), 900);

        let mut two = view(&[1, 2]);
        let others = with_role(&two, Role::Bystander);
        two.peers[1].failing = others[..1].to_vec();
        assert_eq!(with_role(&two, Role::Standby), others[..1]);

        two.peers[1].list = 7;
        assert_eq!(with_role(&two, Role::Standby), others);
    }
}
