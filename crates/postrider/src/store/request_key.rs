//! Table `request_key`: idempotency keys of requests.
//!
//! How it fails: [`ErrorKind::Conflict`] for a key that another request has used. Invariants: a key
//! is kept in the transaction that makes what it stands for, so there is both or neither; a token
//! finds nothing of an earlier one of its name, since that was made before the token was.

use uuid::Uuid;

use super::{LinkTransaction, Param, Store};
use crate::model::request_key::RequestKey;
use crate::{Enqueued, Error, ErrorKind};

/// What was made under a key.
pub(super) struct Made {
    pub(super) id: i64,
    /// How a job was enqueued.
    result: Option<String>,
}

impl Store {
    /// Takes a key for what this transaction makes, or tells what was made under it before.
    pub(super) async fn take_request_key(
        &self,
        transaction: &LinkTransaction<'_>,
        key: &RequestKey,
    ) -> Result<Option<Made>, Error> {
        let (hash, request): (&[u8], &[u8]) = (&key.hash, &key.request);
        let params: &[Param<'_>] = &[&hash, &request, &self.clock.shift()];
        if !self.query_on(transaction, &self.statements.request_key_take, params).await?.is_empty()
        {
            return Ok(None);
        }
        let params: &[Param<'_>] = &[&hash, &request];
        let rows = self.query_on(transaction, &self.statements.request_key_find, params).await?;
        let Some(row) = rows.first() else {
            return Err(Error::new(ErrorKind::Busy, "the key of the request was just forgotten"));
        };
        if !row.try_get::<_, bool>("is_same")? {
            let message = "the key was used for another request";
            return Err(Error::new(ErrorKind::Conflict, message).with_field("idempotency-key"));
        }
        let (id, result): (Option<i64>, _) = (row.try_get("made")?, row.try_get("result")?);
        Ok(id.map(|id| Made { id, result }))
    }

    /// Keeps what the transaction made under its key.
    pub(super) async fn keep_request_key(
        &self,
        transaction: &LinkTransaction<'_>,
        key: &RequestKey,
        made: i64,
    ) -> Result<(), Error> {
        self.keep_request_result(transaction, key, made, None).await
    }

    /// Forgets what an earlier token of the same name has made under a key.
    pub(crate) async fn free_request_key(&self, key: &RequestKey, token: i32) -> Result<(), Error> {
        let hash: &[u8] = &key.hash;
        self.query(&self.statements.token_key_free, &[&hash, &token]).await?;
        Ok(())
    }

    /// Whether the events of a request have ids by its token, since those by the name of the token
    /// are an earlier one's.
    pub(crate) async fn events_go_by_token(
        &self,
        by_name: &[Uuid],
        by_token: &[Uuid],
        token: i32,
    ) -> Result<bool, Error> {
        let params: &[Param<'_>] = &[&by_name, &by_token, &token];
        let rows = self.query(&self.statements.token_event_ids, params).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("by_token")?))
    }

    async fn keep_request_result(
        &self,
        transaction: &LinkTransaction<'_>,
        key: &RequestKey,
        made: i64,
        result: Option<&str>,
    ) -> Result<(), Error> {
        let hash: &[u8] = &key.hash;
        let params: &[Param<'_>] = &[&hash, &made, &result];
        self.query_on(transaction, &self.statements.request_key_keep, params).await?;
        Ok(())
    }

    /// Enqueues a job once, however often the request is repeated.
    pub(crate) async fn enqueue_once(
        &self,
        job: &crate::NewJob,
        key: &RequestKey,
    ) -> Result<Enqueued, Error> {
        let mut connection = self.connection().await?;
        let mut transaction = connection.begin().await?;
        if let Some(made) = self.take_request_key(&transaction, key).await? {
            // Earlier versions did not keep the result.
            let result = made.result.as_deref().unwrap_or("inserted");
            return Enqueued::parse(&format!("{} {result}", made.id));
        }
        let enqueued = crate::Recorder::new(&self.schema).enqueue(&mut transaction, job).await?;
        let result = match enqueued {
            Enqueued::Inserted(_) => "inserted",
            Enqueued::Exists(_) => "exists",
            Enqueued::Replaced(_) => "replaced",
        };
        self.keep_request_result(&transaction, key, enqueued.job_id(), Some(result)).await?;
        transaction.commit().await?;
        Ok(enqueued)
    }

    /// Enqueues a job of a periodic job as [`Store::run_periodic`] does, however often the request
    /// is repeated.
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
        let params: &[Param<'_>] = &[&name, &self.clock.shift()];
        let rows = self.query_on(&transaction, &self.statements.periodic_run, params).await?;
        let ran = super::periodic::ran(&rows)?;
        // What could not be done may be asked for again.
        if let Some(Some(job)) = ran {
            self.keep_request_key(&transaction, key, job).await?;
            transaction.commit().await?;
        }
        Ok(ran)
    }
}
