//! What claims know of webhooks.
//!
//! The expansion in `relay/endpoints.rs` creates deliveries in lanes, so it cannot insert them as
//! running, as a fan-out does. It makes an ordinary claim in its transaction instead, and hands
//! that claim's jobs over.

use tokio_postgres::Row;

use super::{Handover, SlotOffer};
use crate::Error;
use crate::engine::claim::claimer;
use crate::engine::claim::leases::SessionLeases;
use crate::model::scan_bounds::Scope;
use crate::sql::Query;
use crate::store::ClaimRequest;

impl Handover {
    /// Reserves slots for a claim from `subscription` if a quarter of its queue's slots are free.
    /// Half would be too much to ask, because an idle worker reserves that many for each claim.
    pub(crate) fn offer_to_claim(&self, subscription: i32) -> Option<SlotOffer> {
        let mut offer = self.offer_of(|capacity, served| {
            served.contains(&subscription) && capacity.free() * 4 >= capacity.limit()
        })?;
        offer.subscriptions = vec![subscription];
        Some(offer)
    }
}

impl SlotOffer {
    /// Runs `first`, claims in lanes in the same transaction, and hands the jobs over. Returns the
    /// rows of `first`, and whether more jobs may be due.
    pub(crate) async fn claim_after(self, first: Query<'_>) -> Result<(Vec<Row>, bool), Error> {
        let SessionLeases { store, session, bounds, .. } = &*self.worker.leases;
        let scope = Scope { subscriptions: &self.subscriptions, in_lanes: true };
        let request = ClaimRequest::new(*session, scope, self.reserved[0].count());
        let request = ClaimRequest { first: Some(first), ..request };
        let claim = claimer::claim(store, bounds, &request).await?;
        drop(request);

        self.hand_over(claim.jobs);
        Ok((claim.first, claim.again_in.is_zero()))
    }
}
