//! Sending one delivery again, once for all requests under a key.
//!
//! How it fails: [`crate::ErrorKind::Conflict`] for a key that another request has used. Invariant:
//! the key is kept in the transaction that brings the delivery back, and only if one was: what
//! could not be done may be asked for again.

use super::{Again, Store};
use crate::model::delivery::Recalled;
use crate::model::job::Retried;
use crate::model::request_key::RequestKey;
use crate::{Error, JobState};

/// What a delivery that was sent again came to. The place here is what is kept under the key.
static KEPT: [Recalled; 4] = [
    Recalled::SentAgain,
    Recalled::Retried(Retried::DueNow),
    Recalled::Retried(Retried::WasDue),
    Recalled::Retried(Retried::Revived),
];

impl Store {
    /// Sends a delivery again: one that waits now, one that was given up with new attempts, one
    /// that was delivered once more, as `again` says. With a key, however often the request is
    /// repeated.
    pub(crate) async fn recall(
        &self,
        job: i64,
        again: &Again<'_>,
        key: Option<&RequestKey>,
    ) -> Result<Recalled, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        if let Some(key) = key
            && let Some(made) = self.take_request_key(&transaction, key).await?
        {
            let known = usize::try_from(made.id).ok().and_then(|place| KEPT.get(place));
            return Ok(known.copied().unwrap_or(Recalled::SentAgain));
        }
        let recalled = match self.retry_job_in(&transaction, job).await? {
            Retried::Conflict(JobState::Completed) => {
                let sent = self.send_again_in(&transaction, again, (0, 1), 0).await?;
                if sent.meant > 0 { Recalled::SentAgain } else { Recalled::NotWanted }
            }
            retried => Recalled::Retried(retried),
        };
        let place = KEPT.iter().position(|kept| *kept == recalled);
        if let Some(made) = place.and_then(|place| i64::try_from(place).ok()) {
            if let Some(key) = key {
                self.keep_request_key(&transaction, key, made).await?;
            }
            self.query_on(&transaction, &self.statements.bell_ring, &[&"changed"]).await?;
            transaction.commit().await?;
        }
        Ok(recalled)
    }
}
