//! What a claim asks for. It also limits how much of the claimed jobs is read.

use uuid::Uuid;

use super::RecentEvents;
use crate::model::scan_bounds::Scope;
use crate::sql::Query;

/// What to claim.
pub(crate) struct ClaimRequest<'a> {
    pub(crate) session: Uuid,
    /// One of these subscriptions gets its turn.
    pub(crate) scope: Scope<'a>,
    /// Whether those are batched, if they have lanes.
    pub(crate) is_batched: bool,
    /// Those of them whose consumer keeps the order of several jobs of a key.
    pub(crate) may_pipeline: Vec<i32>,
    /// Set if the claim is for the owner of a stream.
    pub(crate) as_owner: Option<OwnerClaim<'a>>,
    /// The maximum number of jobs or, in ordered lanes without batches, of lanes.
    pub(crate) most: usize,
    /// How many more jobs than `most` may come, so that a batch need not be split.
    pub(crate) surplus: usize,
    /// The events that this process has just read, which claims of batches share.
    pub(crate) recent: Option<&'a RecentEvents>,
    /// The maximum number of jobs from each ordered lane.
    pub(crate) depth: usize,
    /// Jobs return to pending once the payloads before them reach this size.
    pub(crate) bytes_max: usize,
    /// Whether another claim follows a full one, and so finds the jobs that commit out of order.
    pub(crate) is_repeated: bool,
    /// A statement to run first, in the same transaction and round trip.
    pub(crate) first: Option<Query<'a>>,
}

/// What the owner of a stream tells its claim.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwnerClaim<'a> {
    /// The latest lease that it has received.
    pub(crate) last_token: i64,
    /// The lanes of the keys of which it wants no jobs.
    pub(crate) keys_away: &'a [i64],
}

impl<'a> ClaimRequest<'a> {
    /// The default of `bytes_max`. It bounds the wait, because no job starts before its whole claim
    /// is read, and the queue's next claim waits for that too.
    const BYTES_MAX: usize = 32 << 20;

    pub(crate) fn new(session: Uuid, scope: Scope<'a>, most: usize) -> Self {
        Self {
            session,
            scope,
            is_batched: false,
            may_pipeline: Vec::new(),
            as_owner: None,
            most,
            surplus: 0,
            recent: None,
            depth: 1,
            bytes_max: Self::BYTES_MAX,
            is_repeated: true,
            first: None,
        }
    }
}
