//! The receipt with which a client answers for a pulled job.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{Invalid, JobLease};

/// Identifies one lease of one event. Clients receive it as a string and could alter it, so it
/// proves only that the sender knows the session id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Receipt {
    pub(super) session: Uuid,
    pub(super) lease: JobLease,
    /// The event's lane, which earlier releases of Postrider need.
    pub(super) lane: Option<i64>,
}

impl Receipt {
    /// Returns whether the job is ordered or limited. Such a job must stop once its lease may have
    /// expired, because the next of its key can then start.
    #[must_use]
    pub fn is_in_lane(&self) -> bool {
        self.lane.is_some()
    }
}

impl fmt::Display for Receipt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.session.simple(), self.lease.token, self.lease.job_id)?;
        self.lane.map_or(Ok(()), |lane| write!(f, ".{lane}"))
    }
}

impl From<Receipt> for String {
    fn from(receipt: Receipt) -> Self {
        receipt.to_string()
    }
}

impl FromStr for Receipt {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let parse = || {
            let mut parts = text.split('.');
            let session = Uuid::try_parse(parts.next()?).ok()?;
            let token = parts.next()?.parse().ok()?;
            let job_id = parts.next()?.parse().ok()?;
            let lease = JobLease { job_id, token };
            let lane = parts.next().map(str::parse).transpose().ok()?;
            parts.next().is_none().then_some(Self { session, lease, lane })
        };
        parse().ok_or_else(|| Invalid::new("receipt", "is not a receipt from a pull"))
    }
}

impl TryFrom<String> for Receipt {
    type Error = Invalid;

    fn try_from(text: String) -> Result<Self, Invalid> {
        text.parse()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_receipt_round_trips_through_text() {
        let lease = JobLease { job_id: 7, token: 42 };
        for lane in [None, Some(-9)] {
            let receipt = Receipt { session: Uuid::from_u128(1), lease, lane };
            assert_eq!(receipt.to_string().parse(), Ok(receipt));
        }
        for text in ["", "7", "x.42.7", "00000000000000000000000000000001.42", "1.2.3.4"] {
            assert!(text.parse::<Receipt>().is_err(), "{text}");
        }
    }
}
