//! Table `request_key`: idempotency keys of requests.
//!
//! A key commits together with the object that its request created. Reusing a key for a different
//! request yields [`ErrorKind::Conflict`]. A token never sees keys from before its creation, which
//! belong to an earlier token of the same name.

use uuid::Uuid;

use super::{PooledTransaction, Store};
use crate::model::request_key::RequestKey;
use crate::sql;
use crate::{Enqueued, Error, ErrorKind};

/// The stored result of a request.
pub(super) struct StoredResult {
    pub(super) id: i64,
    /// How a job was enqueued.
    result: Option<String>,
}

impl Store {
    /// Reserves a key for this transaction, or returns the result of an earlier request.
    pub(super) async fn take_request_key(
        &self,
        transaction: &PooledTransaction<'_>,
        key: &RequestKey,
    ) -> Result<Option<StoredResult>, Error> {
        let hash: &[u8] = &key.hash;
        let request: &[u8] = &key.request;
        let query = sql::RequestKeyTake { key_hash: &hash, request_hash: &request };
        if !self.query_on(transaction, query).await?.is_empty() {
            return Ok(None);
        }

        let query = sql::RequestKeyFind { key_hash: &hash, request_hash: &request };
        let rows = self.query_on(transaction, query).await?;
        let Some(row) = rows.first() else {
            return Err(Error::new(ErrorKind::Busy, "the idempotency key has just expired"));
        };

        if !row.try_get::<_, bool>("is_same")? {
            let message = "the idempotency key was used for another request";
            return Err(Error::new(ErrorKind::Conflict, message).with_field("idempotency-key"));
        }

        let id: Option<i64> = row.try_get("made")?;
        let result = row.try_get("result")?;
        Ok(id.map(|id| StoredResult { id, result }))
    }

    /// Stores the transaction's result under its key.
    pub(super) async fn keep_request_key(
        &self,
        transaction: &PooledTransaction<'_>,
        key: &RequestKey,
        made: i64,
    ) -> Result<(), Error> {
        self.keep_request_result(transaction, key, made, None).await
    }

    /// The events and the jobs that were created with these keys.
    pub(crate) async fn created_with_keys(
        &self,
        event_ids: &[Uuid],
        job_keys: &[[u8; 32]],
    ) -> Result<(Vec<i64>, Vec<i64>), Error> {
        let hashes: Vec<&[u8]> = job_keys.iter().map(|hash| &hash[..]).collect();
        let query = sql::RequestKeyResults { event_ids: &event_ids, key_hashes: &hashes };
        let row = self.only_row(query).await?;
        Ok((row.try_get("events")?, row.try_get("jobs")?))
    }

    /// Deletes a key left by an earlier token of the same name.
    pub(crate) async fn free_request_key(&self, key: &RequestKey, token: i32) -> Result<(), Error> {
        let hash: &[u8] = &key.hash;
        self.query(sql::TokenKeyFree { key_hash: &hash, token_id: &token }).await?;
        Ok(())
    }

    /// Whether a request's event ids must derive from the token's id, because an earlier token has
    /// used the ids that derive from its name.
    pub(crate) async fn events_go_by_token(
        &self,
        by_name: &[Uuid],
        by_token: &[Uuid],
        token: i32,
    ) -> Result<bool, Error> {
        let query =
            sql::TokenEventIds { ids_by_name: &by_name, ids_by_token: &by_token, token_id: &token };
        let rows = self.query(query).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("by_token")?))
    }

    async fn keep_request_result(
        &self,
        transaction: &PooledTransaction<'_>,
        key: &RequestKey,
        made: i64,
        result: Option<&str>,
    ) -> Result<(), Error> {
        let hash: &[u8] = &key.hash;
        let query = sql::RequestKeyKeep { key_hash: &hash, made: &made, result: &result };
        self.query_on(transaction, query).await?;
        Ok(())
    }

    /// Enqueues a job once, however often the request is repeated.
    pub(crate) async fn enqueue_once(
        &self,
        job: &crate::JobRequest,
        key: &RequestKey,
    ) -> Result<Enqueued, Error> {
        let mut connection = self.connection().await?;
        let mut transaction = connection.begin().await?;

        if let Some(made) = self.take_request_key(&transaction, key).await? {
            // A key that an earlier release stored has no result.
            let result = made.result.as_deref().unwrap_or("inserted");
            return Enqueued::parse(&format!("{} {result}", made.id));
        }

        let enqueued =
            crate::Recorder::new(&self.schema).enqueue_request(&mut transaction, job).await?;
        let result = match enqueued {
            Enqueued::Inserted(_) => "inserted",
            Enqueued::Exists(_) => "exists",
            Enqueued::Replaced(_) => "replaced",
        };

        self.keep_request_result(&transaction, key, enqueued.job_id(), Some(result)).await?;
        transaction.commit().await?;
        Ok(enqueued)
    }

    /// The idempotent form of [`Store::run_periodic`].
    pub(crate) async fn run_periodic_once(
        &self,
        name: &str,
        key: &RequestKey,
    ) -> Result<Option<Option<i64>>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        if let Some(made) = self.take_request_key(&transaction, key).await? {
            return Ok(Some(Some(made.id)));
        }

        let rows = self.query_on(&transaction, sql::PeriodicRun { name: &name }).await?;
        let ran = super::periodic::ran(&rows)?;

        // A failed request keeps no key, so it can be repeated.
        if let Some(Some(job)) = ran {
            self.keep_request_key(&transaction, key, job).await?;
            transaction.commit().await?;
        }
        Ok(ran)
    }
}
