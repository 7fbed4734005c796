//! Table `stream`: the owners of streams, and what a fan-out hands to them.

use std::collections::HashMap;

use tokio_postgres::Row;
use uuid::Uuid;

use super::lease::ClaimedLease;
use super::{BatchRow, ClaimRequest, ClaimedJob, OwnerClaim, Store};
use crate::model::scan_bounds::Scope;
use crate::model::subscription::StreamOwner;
use crate::{Error, sql};

/// The answer to a bid for a stream.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bid {
    pub(crate) is_owner: bool,
    /// Whether the owner may start jobs.
    pub(crate) is_clear: bool,
    pub(crate) owner_rank: Option<i16>,
    /// Every later lease has a higher token.
    pub(crate) last_token: i64,
}

/// What the owner of some streams asks of a fan-out. The first three lists run in parallel.
#[derive(Debug, Default)]
pub(crate) struct StreamOffer {
    pub(crate) session: Uuid,
    /// The streams whose new jobs it would take.
    pub(crate) streams: Vec<i32>,
    /// The most jobs that it would take of each.
    pub(crate) rooms: Vec<i32>,
    /// The latest lease that it has received of each.
    pub(crate) last_tokens: Vec<i64>,
    /// The lanes of the keys of which it wants no jobs.
    pub(crate) keys_away: Vec<i64>,
    /// Rows of shared lanes whose jobs have all completed.
    pub(crate) completed: Vec<BatchRow>,
    pub(crate) raises_floors: bool,
}

/// What a fan-out has done for the owner of some streams.
pub(crate) struct Handed {
    /// Whether it has completed the rows of the offer. It completes all or none.
    pub(crate) has_completed: bool,
    /// The rows of `stream_jobs`.
    pub(super) rows: Vec<Row>,
    /// The rows of `stream_events`, by seq.
    pub(super) events: HashMap<i64, Row>,
}

impl Store {
    /// Makes a session the owner of a stream if it may be, and stores its rank.
    pub(crate) async fn bid_for_stream(
        &self,
        session: Uuid,
        subscription: i32,
        rank: i16,
    ) -> Result<Bid, Error> {
        let query = sql::StreamBid { session: &session, subscription: &subscription, rank: &rank };
        let row = self.only_row(query).await?;
        Ok(Bid {
            is_owner: row.try_get("is_owner")?,
            is_clear: row.try_get("is_clear")?,
            owner_rank: row.try_get("owner_rank")?,
            last_token: row.try_get("last_token")?,
        })
    }

    pub(crate) async fn stream_owner(
        &self,
        subscription: &str,
    ) -> Result<Option<StreamOwner>, Error> {
        let rows = self.query(sql::StreamOwner { subscription: &subscription }).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        let is_clear: bool = row.try_get("is_clear")?;
        Ok(Some(StreamOwner { engine: row.try_get("engine")?, is_waiting: !is_clear }))
    }

    /// Releases a stream. Returns whether the session was its owner.
    pub(crate) async fn release_stream(
        &self,
        session: Uuid,
        subscription: i32,
    ) -> Result<bool, Error> {
        let query = sql::StreamRelease { session: &session, subscription: &subscription };
        Ok(!self.query(query).await?.is_empty())
    }

    /// Returns the jobs that a fan-out has leased to the owner of one stream, in the order of their
    /// events. Only large payloads need a further trip.
    pub(crate) async fn read_handed(
        &self,
        session: Uuid,
        subscription: i32,
        handed: &Handed,
    ) -> Result<Vec<ClaimedJob>, Error> {
        let is_own = |row: &&Row| row.try_get("subscription_id").ok() == Some(subscription);
        let rows = Vec::from_iter(handed.rows.iter().filter(is_own));
        let Some(lease) = ClaimedLease::of_stream(rows.first().copied())? else {
            return Ok(Vec::new());
        };

        let scope = Scope { subscriptions: &[subscription], in_lanes: true };
        let request = ClaimRequest {
            as_owner: Some(OwnerClaim { last_token: lease.token, keys_away: &[] }),
            ..ClaimRequest::new(session, scope, usize::MAX)
        };
        self.jobs_of_rows(&lease, &request, &rows, &handed.events).await
    }
}
