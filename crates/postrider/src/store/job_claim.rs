//! Table `job`: claiming due jobs.

use tokio_postgres::Row;

use super::lane::LaneClaim;
use super::lease::ClaimedLease;
use super::{ClaimRequest, Store};
use crate::Error;
use crate::model::scan_bounds::{Scope, Since};
use crate::sql::{self, Query};

/// The answer to a claim, which has committed. [`Store::read_claimed`] gets its jobs.
pub(crate) struct ClaimAnswer {
    /// The rows of [`ClaimRequest::first`].
    pub(crate) first: Vec<Row>,
    pub(crate) lease: Option<ClaimedLease>,
    pub(crate) lanes: LaneClaim,
}

impl Store {
    /// Claims due jobs, scanning from the bounds `from`. In lanes, the wake-ups are drained first.
    pub(crate) async fn claim(
        &self,
        request: &ClaimRequest<'_>,
        from: &Since,
    ) -> Result<ClaimAnswer, Error> {
        let ClaimRequest { session, scope: Scope { subscriptions, in_lanes }, .. } = request;
        let jobs_max = &i64::try_from(request.most).unwrap_or(i64::MAX);
        let [batched_max, surplus, prefetch_depth] =
            &[request.most, request.surplus, request.depth]
                .map(|jobs| i32::try_from(jobs).unwrap_or(1));
        let [turn, wake_up, ..] = from;
        let scan_bounds = &from.as_slice();
        let (last_token, keys_away) =
            &request.as_owner.map(|owner| (owner.last_token, owner.keys_away)).unzip();

        let mut queries = Vec::from_iter(request.first.clone());
        if *in_lanes {
            let drain = sql::LanesDrainWakeUps {
                subscriptions,
                wake_up_scan_bound: wake_up,
                turn_scan_bound: turn,
            };
            let claim = if request.is_batched {
                Query::from(sql::ClaimBatches {
                    session,
                    subscriptions,
                    jobs_max: batched_max,
                    surplus,
                    scan_bound: turn,
                    may_pipeline: &request.may_pipeline,
                    last_token,
                    keys_away,
                })
            } else {
                Query::from(sql::ClaimLanes {
                    session,
                    subscriptions,
                    jobs_max,
                    scan_bound: turn,
                    prefetch_depth,
                })
            };
            queries.extend([drain.into(), claim]);
        } else {
            queries.push(sql::ClaimJobs { session, subscriptions, jobs_max, scan_bounds }.into());
        }

        // The answers are taken from the end: the claim's, the drain's, and that of `first`.
        let mut answers = self.alone_or_together(&queries).await?;
        let mut last = || answers.pop().unwrap_or_default();
        let claimed = last();
        let (lease, lanes) = if *in_lanes {
            (ClaimedLease::in_lanes(claimed.first())?, LaneClaim::of(&last(), &claimed)?)
        } else {
            (ClaimedLease::of(claimed.first())?, LaneClaim::default())
        };

        Ok(ClaimAnswer { first: last(), lease, lanes })
    }
}
