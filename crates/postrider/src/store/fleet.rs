//! Tables `fleet_process`, in the main database, and `fleet_lease` and `fleet_join`, in the others.

use std::time::Duration;

use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::route::Change;
use super::{SessionInfo, SessionState, Store, micros};
use crate::model::count::COUNT_MAX;
use crate::model::declarations::{DeclarationName, DeclarationSort, Declarations, Fingerprint};
use crate::model::fleet::{FleetOverview, Load, Report, Reporter};
use crate::sql::{self, Query};
use crate::{Error, ErrorKind};

/// A process of a fleet, as the other processes know it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Peer {
    pub(crate) id: Uuid,
    pub(crate) service: String,
    /// The hash of the names in its list.
    pub(crate) list: i64,
    /// The databases that it cannot serve, by name.
    pub(crate) failing: Vec<String>,
}

/// The work of a process, besides the subscriptions that it registers.
pub(crate) struct Duties {
    pub(crate) sinks: Vec<&'static str>,
    pub(crate) relays: bool,
    pub(crate) maintains: bool,
}

/// What the owner of a database found there.
#[derive(Debug, Clone)]
pub(crate) struct Visit {
    /// The time until the owner has work there; a day at most.
    pub(crate) work_in: Duration,
    /// The name that `fleet_visit.sql` gives to the first work, if there is any.
    pub(crate) condition: Option<String>,
    /// Whether a session is late, or has ended with jobs.
    pub(crate) needs_rescue: bool,
    pub(crate) load: Load,
}

impl Store {
    /// Renews a process for `lifetime`. Returns the processes that were live before.
    pub(crate) async fn beat(
        &self,
        process: &Peer,
        name: &str,
        lifetime: Duration,
        list_problem: Option<&str>,
        reports: Option<&[Report]>,
    ) -> Result<Vec<Peer>, Error> {
        let lifetime = micros(lifetime);
        let reports = reports.map(Json);
        let Peer { id, service, list, failing } = process;

        let query = sql::FleetBeat {
            id,
            service,
            name: &name,
            lifetime_us: &lifetime,
            list_hash: list,
            list_problem: &list_problem,
            reports: &reports,
            failing,
        };

        let peer = |row: &Row| {
            let id = row.try_get("id")?;
            let service = row.try_get("service")?;
            Ok(Peer { id, service, list: row.try_get("list")?, failing: row.try_get("failing")? })
        };
        self.for_renewals().query(query).await?.iter().map(peer).collect()
    }

    pub(crate) async fn fleet_overview(&self) -> Result<FleetOverview, Error> {
        let reporter = |row: &Row| {
            Ok(Reporter {
                name: row.try_get("name")?,
                service: row.try_get("service")?,
                list_problem: row.try_get("list_problem")?,
                gone_ms: row.try_get("gone_ms")?,
                reports: row.try_get::<_, Json<_>>("reports")?.0,
            })
        };

        let rows = self.query(sql::FleetProcesses).await?;
        Ok(FleetOverview::of(&rows.iter().map(reporter).collect::<Result<Vec<_>, Error>>()?))
    }

    /// The number of rows ever inserted into each of these databases of the server.
    pub(crate) async fn inserts(&self, databases: &[u32]) -> Result<Vec<i64>, Error> {
        let query = sql::FleetInserts { database_oids: &databases };
        Ok(self.fleet_row(query.into()).await?.try_get(0)?)
    }

    /// Whether a process of `service` owns this database.
    pub(crate) async fn is_owned(&self, service: &str) -> Result<bool, Error> {
        let query = sql::FleetStanding { name: &"", service: &service };
        let row = self.fleet_row(query.into()).await?;
        Ok(row.try_get("is_owned")?)
    }

    /// Returns the name under which this database has joined a fleet, if it has.
    pub(crate) async fn name_in_fleet(&self) -> Result<Option<String>, Error> {
        let rows = self.query(sql::FleetName).await?;
        Ok(rows.first().map(|row| row.try_get("name")).transpose()?)
    }

    /// Takes the lease on this database. Returns the database's id on its server if that worked.
    pub(crate) async fn take_database(
        &self,
        service: &str,
        session: Uuid,
        even_if_owned: bool,
    ) -> Result<Option<u32>, Error> {
        let query = sql::FleetTake {
            service: &service,
            session_id: &session,
            even_if_owned: &even_if_owned,
        };
        let rows = self.query(query).await?;
        Ok(rows.first().map(|row| row.try_get("oid")).transpose()?)
    }

    /// Renews the lease on this database, and looks for work. Returns `None` if the lease is lost.
    pub(crate) async fn visit(
        &self,
        session: Uuid,
        lifetime: Duration,
        Duties { sinks, relays, maintains }: &Duties,
        late: Duration,
    ) -> Result<Option<Visit>, Error> {
        let lifetime = micros(lifetime);
        let late = micros(late);

        let query = sql::FleetVisit {
            session_id: &session,
            lifetime_us: &lifetime,
            sinks,
            relays,
            maintains,
            late_us: &late,
            count_max: &COUNT_MAX,
        };
        let rows = self.for_renewals().query(query).await?;

        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(Visit {
            work_in: Duration::from_micros(row.try_get::<_, i64>("work_in_us")?.unsigned_abs()),
            condition: row.try_get("condition")?,
            needs_rescue: row.try_get("needs_rescue")?,
            load: Load {
                owed: row.try_get("owed")?,
                due: row.try_get("due")?,
                lag_ms: row.try_get("lag_ms")?,
                alerts: row.try_get("alerts")?,
            },
        }))
    }

    /// Reads what this database has declared, to compare it with another.
    pub(crate) async fn declarations(&self) -> Result<Declarations, Error> {
        let declaration = |row: &Row| {
            let sort = DeclarationSort::from_name(row.try_get("sort")?)
                .ok_or_else(|| Error::new(ErrorKind::Bug, "a declaration has an unknown sort"))?;
            let name = DeclarationName { sort, name: row.try_get("name")? };
            Ok((name, Fingerprint { hash: row.try_get("hash")?, secrets: row.try_get("secrets")? }))
        };

        let rows = self.query(sql::FleetCompare).await?;
        rows.iter().map(declaration).collect::<Result<_, Error>>().map(Declarations)
    }

    /// Copies the declarations of `main`, unless this database has joined. Returns whether it did.
    pub(crate) async fn join_fleet(&self, main: &Self) -> Result<bool, Error> {
        let Some(listed) = self.listed() else { return Ok(false) };
        let standing = sql::FleetStanding { name: &listed.name(), service: &"" };
        if self.fleet_row(standing.into()).await?.try_get("has_joined")? {
            return Ok(false);
        }

        // A fleet's engines start only after the joining, so these sessions are those of others.
        let earlier = self.sessions().await.unwrap_or_default();

        match self.acting("fleet.join", listed.name()).copy(main, listed.name()).await {
            Ok(None) => {
                warn_of_earlier_engines(listed.name(), &earlier);
                // The database has joined, so a failed comparison costs only the warning.
                let _ = self.warn_of_own_settings(main, listed.name()).await;
                Ok(true)
            }
            Ok(Some(file)) => {
                let message =
                    format!("it lacks endpoints, sources or watches of the plan `{file}`");
                Err(Error::new(ErrorKind::Conflict, message)
                    .with_hint("run `postrider apply` with that file on the fleet"))
            }
            Err(error) if error.sqlstate() == Some("42501") => {
                let message = "it has not joined the fleet, which takes the operator's privileges";
                Err(Error::new(ErrorKind::Configuration, message)
                    .with_hint("run `postrider migrate` on the fleet"))
            }
            Err(error) => Err(error),
        }
    }

    /// Names the declarations that joining left alone, although `main` has other settings for them.
    async fn warn_of_own_settings(&self, main: &Self, name: &str) -> Result<(), Error> {
        let mut differences = self.declarations().await?.compare(&main.declarations().await?);
        differences.missing.clear();
        differences.extra.clear();

        for sentence in differences.sentences() {
            tracing::warn!(
                "`{name}` has joined the fleet, but {sentence}; unless intended, run `postrider \
                 apply` with your plan file on the fleet"
            );
        }
        Ok(())
    }

    /// Copies the declarations of `main`. Returns the name of a plan that must still be applied.
    async fn copy(&self, main: &Self, name: &str) -> Result<Option<String>, Error> {
        let row = main.fleet_row(sql::FleetDeclarations.into()).await?;
        let declarations: Json<Box<RawValue>> = row.try_get(0)?;

        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;

        let join = sql::FleetJoin { declarations: &declarations, name: &name };
        let row = only(self.query_on(&transaction, join).await?)?;

        let types = row.try_get("types")?;
        let ids: Vec<i32> = row.try_get("subscriptions")?;
        let change = Change { types, created: ids.len(), subscriptions: ids.into_iter().collect() };

        self.reroute(&transaction, change).await?;
        transaction.commit().await?;
        Ok(row.try_get("file")?)
    }

    async fn fleet_row(&self, query: Query<'_>) -> Result<Row, Error> {
        only(self.query(query).await?)
    }
}

/// Names the engines that ran in a database before it joined. They read its name only at a start.
fn warn_of_earlier_engines(name: &str, sessions: &[SessionInfo]) {
    let engines = sessions.iter().filter(|one| one.is_engine && one.state == SessionState::Lives);
    let processes = Vec::from_iter(engines.take(10).map(|one| one.name.as_str())).join(", ");
    if !processes.is_empty() {
        tracing::warn!(
            "`{name}` has joined the fleet; restart the processes that already serve it, because \
             until then their messages lack its name, and their {{database}} is `main`: {processes}"
        );
    }
}

fn only(mut rows: Vec<Row>) -> Result<Row, Error> {
    rows.pop().ok_or_else(|| Error::new(ErrorKind::Bug, "a statement of the fleet returned no row"))
}
