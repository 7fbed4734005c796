//! Table `session`: opening, renewing and expiring the sessions of processes.
//!
//! How it fails: the database's error. Invariant: a session that has ended never lives again.

use std::time::Duration;

use tokio_postgres::Row;
use uuid::Uuid;

use super::{Param, Store, micros};
use crate::model::session::{Heard, Unbroken};
use crate::{Error, ErrorKind};

/// What a renewal brings.
#[derive(Debug)]
pub(crate) struct Renewed {
    /// The running jobs of the session that were asked to stop.
    pub(crate) cancelled: Vec<i64>,
    pub(crate) heard: Heard,
}

impl Store {
    /// Opens a session of `lease` length.
    pub(crate) async fn open_session(
        &self,
        id: Uuid,
        name: &str,
        runs_relay: bool,
        lease: Duration,
    ) -> Result<Heard, Error> {
        let version = env!("CARGO_PKG_VERSION");
        let params: &[Param<'_>] = &[&id, &name, &version, &runs_relay, &micros(lease)];
        let rows = self.query(&self.statements.session_open, params).await?;
        heard(rows.first().ok_or_else(|| Error::new(ErrorKind::Bug, "no session was opened"))?)
    }

    /// Renews a session. `None`: it has ended.
    pub(crate) async fn renew_session(
        &self,
        id: Uuid,
        lease: Duration,
    ) -> Result<Option<Renewed>, Error> {
        let rows = self.query(&self.statements.session_renew, &[&id, &micros(lease)]).await?;
        let renewed =
            |row: &Row| Ok(Renewed { cancelled: row.try_get("cancelled")?, heard: heard(row)? });
        rows.first().map(renewed).transpose()
    }

    /// Whether a session has not ended.
    pub(crate) async fn session_is_live(&self, id: Uuid) -> Result<bool, Error> {
        let rows = self.query(&self.statements.session_live, &[&id]).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("live")?))
    }

    /// Ends a session in order.
    pub(crate) async fn close_session(&self, id: Uuid) -> Result<(), Error> {
        self.query(&self.statements.session_close, &[&id]).await?;
        Ok(())
    }

    /// Ends the sessions that were silent for a lease while this process reached the database;
    /// returns them with their names.
    pub(crate) async fn bury_sessions(
        &self,
        unbroken: &Unbroken,
    ) -> Result<Vec<(Uuid, String)>, Error> {
        let (since, last) = (unbroken.since, unbroken.last.at);
        let (lease, late) = (micros(unbroken.lease), micros(unbroken.late));
        let params: &[Param<'_>] = &[&since, &lease, &last, &late];
        let rows = self.query(&self.statements.session_bury, params).await?;
        rows.iter().map(|row| Ok((row.try_get("id")?, row.try_get("name")?))).collect()
    }

    /// Ends what silent processes have left open on the server: those whose sessions were `lost`,
    /// and those that others wait for. Returns how many connections that were.
    pub(crate) async fn end_silent(&self, lost: &[Uuid]) -> Result<i64, Error> {
        let rows = self.query(&self.statements.silent_end, &[&lost]).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("ended")?))
    }

    /// Whether another relay may have died lately of an event, and which relays on this host are
    /// open and not suspect so far. `lease` is how long sessions live.
    pub(crate) async fn other_relays(
        &self,
        id: Uuid,
        lease: Duration,
    ) -> Result<(bool, Vec<(Uuid, String)>), Error> {
        let rows = self.query(&self.statements.session_others, &[&id, &micros(lease)]).await?;
        let Some(row) = rows.first() else { return Ok((false, Vec::new())) };
        let ids: Vec<Uuid> = row.try_get("neighbour_ids")?;
        let names: Vec<String> = row.try_get("neighbour_names")?;
        Ok((row.try_get("suspect")?, ids.into_iter().zip(names).collect()))
    }
}

fn heard(row: &Row) -> Result<Heard, Error> {
    let (at, server_started_at) = (row.try_get("at")?, row.try_get("server_started_at")?);
    Ok(Heard { at, server_started_at })
}
