//! Who owns a stream. `sql/functions/core/order/streams.sql` has the database's side.
//!
//! Every session that has opened a stream's sink bids for it with a [`Rank`]. The highest gets it,
//! and of equals the first. So one engine usually is the relay's leader and owns all streams, and
//! the others stand by. They bid again when the poll reports a change of owners.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::standing::{Rank, Standing};
use super::{Owner, Stream};
use crate::Error;
use crate::engine::consume::caller::Caller;

/// The bounds of the wait before a new owner looks again whether its predecessor's jobs have ended.
const CLEAR_AGAIN_MIN: Duration = Duration::from_millis(10);
const CLEAR_AGAIN_MAX: Duration = Duration::from_secs(1);
/// How often a session that stands by bids, in case its polls miss a change of owners. If it has
/// lost the stream to an outage, it also checks its sink.
const CHECK_EVERY: Duration = Duration::from_secs(10);

impl Owner {
    /// Bids for a stream or releases it, if that is due. Returns when to call this again.
    pub(super) async fn tend(&self, stream: &Stream) -> Result<Option<Instant>, Error> {
        let (rank, has_bid) = {
            let state = stream.state();
            let rank = if state.caller.is_down() { Rank::CutOff } else { self.rank() };
            let rank = (!state.is_closed).then_some(rank);

            let Standing { rank: last_rank, bid_at, .. } = state.standing;
            if rank == last_rank && bid_at.is_none_or(|at| at > Instant::now()) {
                return Ok(bid_at);
            }
            (rank, last_rank.is_some())
        };

        match rank {
            Some(rank) => self.bid(stream, rank).await?,
            None => {
                if has_bid {
                    self.release(stream).await?;
                }
                stream.state().standing = Standing::default();
            }
        }
        Ok(stream.state().standing.bid_at)
    }

    fn rank(&self) -> Rank {
        match self.engine_rank {
            Rank::WithRelay if self.signals.wakes.is_leader() => Rank::Leader,
            rank => rank,
        }
    }

    async fn bid(&self, stream: &Stream, rank: Rank) -> Result<(), Error> {
        // The rank stays unknown after an error, so that the next round bids again or releases.
        stream.state().standing.rank = Some(rank);
        stream.state().standing.doubt();
        let began = Instant::now();
        let answer = self.store.bid_for_stream(self.session(), stream.id, rank as i16).await?;

        let now = Instant::now();
        let mut state = stream.state();
        let before = std::mem::take(&mut state.standing);
        let owned_since = answer.is_owner.then(|| before.owned_since.unwrap_or(now));
        let may_start = answer.is_owner && answer.is_clear;

        let check_at = (!answer.is_owner && rank == Rank::CutOff)
            .then(|| check_if_due(&state.caller, before.check_at, now));
        let bid_at = match owned_since {
            Some(since) if !may_start => {
                Some(now + ((now - since) / 4).clamp(CLEAR_AGAIN_MIN, CLEAR_AGAIN_MAX))
            }
            Some(_) => None,
            None => check_at.or(Some(now + CHECK_EVERY)),
        };

        state.standing = Standing {
            rank: Some(rank),
            // A doubt that came during the bid still stands.
            bid_at: before.bid_at.filter(|at| *at > began).or(bid_at),
            check_at,
            owned_since,
            last_token: may_start.then(|| before.last_token.unwrap_or(answer.last_token)),
            is_with_other_relay: !answer.is_owner
                && answer.owner_rank >= Some(Rank::WithRelay as i16),
            is_forgotten: false,
        };
        if may_start && before.last_token.is_none() {
            state.expect_jobs(now);
        }
        if !may_start && before.owned_since.is_some() {
            // After a failover, the running jobs may be this session's own, from a lost commit.
            self.suspect_lost_jobs();
        }

        if owned_since.is_some() != before.owned_since.is_some() {
            let subscription = &*state.caller.supervisor.name;
            tracing::info!(subscription, is_owner = answer.is_owner, "a stream changed its owner");
            self.note_new_owners();
        }
        Ok(())
    }

    /// Gives up a stream, and tells the other engines. Its successor waits for the jobs in the
    /// line.
    async fn release(&self, stream: &Stream) -> Result<(), Error> {
        if self.store.release_stream(self.session(), stream.id).await? {
            self.store.notify("changed").await?;
        }
        Ok(())
    }
}

/// Starts a check of a sink if that is due, and returns the time of the next. The first one waits
/// too, because a sink may pass its check and still deliver nothing.
fn check_if_due(caller: &Arc<Caller>, due_at: Option<Instant>, now: Instant) -> Instant {
    if due_at.is_some_and(|at| at <= now) {
        // A connection that the check opens stays on its runtime, and serves the calls.
        let runtime = caller.stream_runtime();
        let caller = Arc::clone(caller);
        runtime.spawn(async move { tokio::time::timeout(CHECK_EVERY, caller.check()).await });
    }
    due_at.filter(|at| *at > now).unwrap_or(now + CHECK_EVERY)
}
