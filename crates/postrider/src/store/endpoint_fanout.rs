//! Table `endpoint_fanout`: turning an event into one delivery for each endpoint.
//!
//! The statement that creates the deliveries also settles the job of the event.

use time::OffsetDateTime;
use uuid::Uuid;

use super::endpoint::one;
use super::scan_bounds::Since;
use super::{LaneClaim, Param, Store};
use crate::Error;

/// The result of one expansion pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Expanded {
    pub(crate) events: i64,
    pub(crate) deliveries: i64,
    /// Whether an event has more endpoints than the pass took.
    pub(crate) has_more: bool,
    /// The priority and due time of the first event's job.
    pub(crate) head: Option<(i16, OffsetDateTime)>,
}

/// A claim of deliveries that follows an expansion in its transaction.
pub(crate) struct DeliveryClaim {
    pub(crate) session: Uuid,
    /// The id of the delivery job kind.
    pub(crate) kind: i32,
    pub(crate) most: i64,
    /// The scan bounds of the lanes.
    pub(crate) from: Since,
}

impl Store {
    /// Expands up to `events` fan-out jobs into at most `endpoints` deliveries each, scanning from
    /// the bounds `from`. With a `claim`, one commit both creates deliveries and starts them.
    pub(crate) async fn expand_endpoints(
        &self,
        (events, endpoints): (i32, i32),
        from: &[OffsetDateTime],
        claim: Option<&DeliveryClaim>,
    ) -> Result<(Expanded, LaneClaim), Error> {
        let (events, endpoints) = (i64::from(events), i64::from(endpoints));
        let statement = &self.statements.endpoint_expand;
        let params: &[Param<'_>] = &[&events, &endpoints, &self.clock.shift(), &from];
        let (rows, claimed) = match claim {
            Some(&DeliveryClaim { session, kind, most, from: [turn, call, ..] }) => {
                let first = Some((statement, params));
                self.claim_lanes_after(first, session, &[kind], (most, 1), (turn, call)).await?
            }
            None => (self.query(statement, params).await?, LaneClaim::default()),
        };
        let row = one(&rows)?;
        let priority: Option<i16> = row.try_get("head_priority")?;
        let expanded = Expanded {
            head: priority.zip(row.try_get("head_due_at")?),
            events: row.try_get("events")?,
            deliveries: row.try_get("deliveries")?,
            has_more: row.try_get("has_more")?,
        };
        Ok((expanded, claimed))
    }

    /// Postpones the job whose expansion fails.
    pub(crate) async fn put_off_expansion(&self, error: &str) -> Result<(), Error> {
        let error = postrider_core::text::storable(error);
        let params: &[Param<'_>] = &[&error, &self.clock.shift()];
        self.query(&self.statements.endpoint_expand_put_off, params).await?;
        Ok(())
    }
}
