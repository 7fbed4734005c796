//! Table `session`: opening, renewing and expiring the sessions of processes.
//!
//! An ended session can never be renewed.

use std::collections::HashMap;
use std::time::Duration;

use postrider_core::Subscription;
use tokio_postgres::{Client, Row};
use uuid::Uuid;

use super::pool::silent;
use super::{PooledTransaction, Store, micros};
use crate::model::count::{COUNT_MAX, Count};
use crate::model::session::{
    ConnectedPeriod, NewSession, Renewal, RunningJob, SessionWork, Workload,
};
use crate::sql::{self, Query};
use crate::{Error, ErrorKind};

/// The limit of each list of names in a [`Workload`].
const NAMES_MAX: i32 = 1_000;
/// The limit of the jobs in a [`Workload`].
const JOBS_MAX: i32 = 20;

/// The result of a renewal.
#[derive(Debug)]
pub(crate) struct Renewed {
    /// The running jobs of the session that were asked to stop.
    pub(crate) cancelled: Vec<i64>,
    pub(crate) renewal: Renewal,
}

impl Store {
    /// Opens a session of `lease` length.
    pub(crate) async fn open_session(
        &self,
        id: Uuid,
        new: &NewSession<'_>,
        lease: Duration,
    ) -> Result<Renewal, Error> {
        let NewSession { name, host, runs_relay, is_piped, sinks, master_key_ids } = new;
        let version = env!("CARGO_PKG_VERSION");
        let lease = micros(lease);

        let query = sql::SessionOpen {
            id: &id,
            name,
            version: &version,
            runs_relay,
            lease_us: &lease,
            master_key_ids,
            host,
            sinks,
            is_piped,
        };

        let rows = self.query(query).await?;
        renewal(rows.first().ok_or_else(|| Error::new(ErrorKind::Bug, "no session was opened"))?)
    }

    /// Notes the subscriptions whose sinks a session cannot open.
    pub(crate) async fn note_unopened_sinks(
        &self,
        session: Uuid,
        ids: &[i32],
    ) -> Result<(), Error> {
        let query = sql::SessionUnopenedSinks { session: &session, subscription_ids: &ids };
        self.query(query).await.map(drop)
    }

    /// Notes that a session handles subscriptions which are declared already.
    pub(crate) async fn register(
        &self,
        session: Uuid,
        subscriptions: &[(i32, Subscription)],
    ) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        for (id, subscription) in subscriptions {
            self.register_on(&transaction, session, *id, subscription).await?;
        }

        transaction.commit().await
    }

    pub(super) async fn register_on(
        &self,
        transaction: &PooledTransaction<'_>,
        session: Uuid,
        id: i32,
        own: &Subscription,
    ) -> Result<(), Error> {
        let query = sql::RegistrationPut {
            session: &session,
            subscription_id: &id,
            globs: &own.globs.to_texts(),
            version: &own.version,
        };
        self.query_on(transaction, query).await.map(drop)
    }

    /// Renews a session. Returns `None` if the session has ended.
    pub(crate) async fn renew_session(
        &self,
        id: Uuid,
        lease: Duration,
    ) -> Result<Option<Renewed>, Error> {
        let query = sql::SessionRenew { session: &id, lease_us: &micros(lease) };
        self.for_renewals().query(query).await?.first().map(renewed).transpose()
    }

    /// Like [`Store::renew_session`], on a connection from outside the pool.
    pub(crate) async fn renew_session_on(
        &self,
        client: &Client,
        id: Uuid,
        lease: Duration,
    ) -> Result<Option<Renewed>, Error> {
        let lease = micros(lease);
        let query = Query::from(sql::SessionRenew { session: &id, lease_us: &lease });
        let clock_shift = self.clock.shift();
        let params = query.typed(&clock_shift);

        let renewing = client.query_typed(self.texts.of(query.statement), &params);
        let rows = tokio::time::timeout(self.limit, renewing).await;
        rows.map_err(|_| silent(self.limit))??.first().map(renewed).transpose()
    }

    /// Whether a session has not ended.
    pub(crate) async fn session_is_live(&self, id: Uuid) -> Result<bool, Error> {
        let rows = self.query(sql::SessionLive { session: &id }).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("live")?))
    }

    /// What these sessions serve and run, by id.
    pub(crate) async fn session_work(
        &self,
        ids: &[Uuid],
    ) -> Result<HashMap<Uuid, SessionWork>, Error> {
        let query = sql::SessionWork {
            count_max: &COUNT_MAX,
            sessions: &ids,
            names_max: &NAMES_MAX,
            jobs_max: &JOBS_MAX,
        };
        let rows = self.query(query).await?;
        rows.iter().map(|row| Ok((row.try_get("id")?, work(row)?))).collect()
    }

    /// Closes a session gracefully.
    pub(crate) async fn close_session(&self, id: Uuid) -> Result<(), Error> {
        self.query(sql::SessionClose { session: &id }).await?;
        Ok(())
    }

    /// Expires the sessions that missed heartbeats for a whole lease while this process was
    /// connected. Returns their ids and names.
    pub(crate) async fn expire_sessions(
        &self,
        connected: &ConnectedPeriod,
    ) -> Result<Vec<(Uuid, String)>, Error> {
        let since = connected.since;
        let last = connected.last.at;
        let lease = micros(connected.lease);
        let late = micros(connected.late);

        let query = sql::SessionExpire {
            renewing_since: &since,
            renewing_min_us: &lease,
            renewed_at: &last,
            renewed_max_us: &late,
        };

        let rows = self.query(query).await?;
        rows.iter().map(|row| Ok((row.try_get("id")?, row.try_get("name")?))).collect()
    }

    /// Terminates the backends of `lost` sessions, and of stalled clients that block other
    /// sessions. Returns the number terminated.
    pub(crate) async fn end_silent(&self, lost: &[Uuid]) -> Result<i64, Error> {
        let rows = self.query(sql::SilentEnd { lost_sessions: &lost }).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("ended")?))
    }

    /// Whether another relay may have crashed recently, and the other open relay sessions on this
    /// host. `lease` is the lifetime of a session.
    pub(crate) async fn other_relays(
        &self,
        id: Uuid,
        lease: Duration,
    ) -> Result<(bool, Vec<(Uuid, String)>), Error> {
        let query = sql::SessionOthers { session: &id, lease_us: &micros(lease) };
        let rows = self.query(query).await?;

        let Some(row) = rows.first() else { return Ok((false, Vec::new())) };
        let ids: Vec<Uuid> = row.try_get("neighbour_ids")?;
        let names: Vec<String> = row.try_get("neighbour_names")?;
        Ok((row.try_get("suspect")?, ids.into_iter().zip(names).collect()))
    }
}

fn renewed(row: &Row) -> Result<Renewed, Error> {
    Ok(Renewed { cancelled: row.try_get("cancelled")?, renewal: renewal(row)? })
}

fn renewal(row: &Row) -> Result<Renewal, Error> {
    let at = row.try_get("at")?;
    let server_started_at = row.try_get("server_started_at")?;
    Ok(Renewal { at, server_started_at })
}

fn work(row: &Row) -> Result<SessionWork, Error> {
    let ids: Vec<i64> = row.try_get("job_ids")?;
    let names: Vec<String> = row.try_get("job_names")?;
    let starts: Vec<time::OffsetDateTime> = row.try_get("job_starts")?;
    let job = |((id, subscription), started_at)| RunningJob { id, subscription, started_at };

    Ok(SessionWork {
        host: row.try_get("host")?,
        is_piped: row.try_get("is_piped")?,
        started_at: row.try_get("started_at")?,
        over_at: row.try_get("over_at")?,
        work: Workload {
            subscriptions: row.try_get("subscriptions")?,
            kinds: row.try_get("kinds")?,
            queues: row.try_get("queues")?,
            running: Count::scanned(row.try_get("jobs")?, row.try_get("is_cut")?),
            jobs: ids.into_iter().zip(names).zip(starts).map(job).collect(),
        },
    })
}
