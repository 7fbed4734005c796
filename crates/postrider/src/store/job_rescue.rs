//! Table `job`: taking back the jobs of lost sessions and lost claims.

use std::time::Duration;

use tokio_postgres::Row;
use uuid::Uuid;

use super::{Store, micros};
use crate::Error;
use crate::model::attempt::AttemptOutcome;
use crate::sql;

impl Store {
    /// Makes the session's jobs pending again unless their token is in `known`, the list of
    /// confirmed claims. Returns the number of jobs.
    pub(crate) async fn return_claims(&self, session: Uuid, known: &[i64]) -> Result<i64, Error> {
        let query = sql::ClaimsReturn { session: &session, known_tokens: &known };
        self.let_go_of_returned(&self.query(query).await?).await
    }

    /// Closes a session and makes its jobs pending again, in one transaction.
    pub(crate) async fn close_and_return_claims(&self, session: Uuid) -> Result<(), Error> {
        let close = sql::SessionClose { session: &session };
        let claims = sql::ClaimsReturn { session: &session, known_tokens: &Vec::<i64>::new() };

        let mut answers = self.together(&[close.into(), claims.into()]).await?;
        self.let_go_of_returned(&answers.pop().unwrap_or_default()).await.map(drop)
    }

    /// Lets go of the leases in the answer of `claims_return`. Returns the number of its jobs.
    async fn let_go_of_returned(&self, rows: &[Row]) -> Result<i64, Error> {
        let Some(row) = rows.first() else { return Ok(0) };

        self.let_go(&row.try_get::<_, Vec<i64>>("tokens")?).await?;
        Ok(row.try_get("jobs")?)
    }

    /// Rescues the jobs of up to `leases_max` leases whose sessions ended within `lately`. Returns
    /// the numbers of leases examined and jobs rescued.
    pub(crate) async fn rescue_jobs(
        &self,
        leases_max: i32,
        lately: Duration,
    ) -> Result<(usize, i64), Error> {
        let lately = micros(lately);
        if self.query(sql::RescueCheck { ended_within_us: &lately }).await?.is_empty() {
            return Ok((0, 0));
        }

        let mut leases = 0;
        let mut jobs = 0;
        loop {
            let query = sql::RescueJobs { leases_max: &leases_max, ended_within_us: &lately };
            let row = self.only_row(query).await?;
            self.count_untimed(row.try_get("retried")?, AttemptOutcome::Retry);
            self.count_untimed(row.try_get("discarded")?, AttemptOutcome::Discarded);

            let tokens: Vec<i64> = row.try_get("tokens")?;
            self.let_go(&tokens).await?;

            leases = tokens.len().max(leases);
            jobs += row.try_get::<_, i64>("rescued")?;
            if !row.try_get::<_, bool>("has_split")? {
                return Ok((leases, jobs));
            }
        }
    }

    /// Frees the lane slots of emptied leases, and deletes the leases.
    pub(crate) async fn let_go(&self, tokens: &[i64]) -> Result<(), Error> {
        if tokens.is_empty() {
            return Ok(());
        }
        // Frees the lanes before it deletes the leases, because only the leases record them.
        let row = self.only_row(sql::LeaseLanes { tokens: &tokens }).await?;
        self.free_lanes(&row.try_get::<_, Vec<i64>>("lanes")?).await?;
        self.release_leases(&row.try_get::<_, Vec<i64>>("emptied")?).await
    }
}
