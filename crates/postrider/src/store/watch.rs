//! Tables `watch` and `watch_snapshot`. Only the schema's functions create and drop triggers.

use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use crate::model::capture::Fault;
use crate::model::timer::timer_kind;
use crate::model::watch::{
    Watch, WatchDeclaration, WatchInfo, WatchReport, WatchSnapshot, WatchState,
};
use crate::sql::{self, Query};
use crate::{Error, ErrorKind};

/// Makes a statement that includes the part `watch_arguments` from that part's parameters.
type OfWatch = for<'a> fn(sql::WatchArguments<'a>) -> Query<'a>;

impl Store {
    /// Watches a table and returns the id of the watch.
    pub(crate) async fn watch(&self, watch: &WatchDeclaration) -> Result<i32, Error> {
        let put: OfWatch = |watch_arguments| sql::WatchPut { watch_arguments }.into();
        Ok(self.query_watch(put, watch).await?.try_get("id")?)
    }

    /// Whether this role may create and remove watches.
    pub(crate) async fn may_watch(&self) -> Result<bool, Error> {
        Ok(self.only_row(sql::WatchAllowed).await?.try_get("is_allowed")?)
    }

    /// The name of a table with its schema, if it exists.
    pub(crate) async fn full_table_name(&self, table: &str) -> Result<Option<String>, Error> {
        let rows = self.query(sql::WatchTable { table: &table }).await;
        let rows = rows.map_err(|error| no_table(error, table))?;
        Ok(rows.first().map(|row| row.try_get("full_name")).transpose()?)
    }

    /// The statements that creating the watch would run.
    pub(crate) async fn watch_preview(
        &self,
        watch: &WatchDeclaration,
    ) -> Result<Vec<String>, Error> {
        let preview: OfWatch = |watch_arguments| sql::WatchPreview { watch_arguments }.into();
        Ok(self.query_watch(preview, watch).await?.try_get("statements")?)
    }

    async fn query_watch(
        &self,
        statement: OfWatch,
        declared: &WatchDeclaration,
    ) -> Result<Row, Error> {
        let WatchDeclaration { watch, tombstones } = declared;
        let arguments = sql::WatchArguments {
            table: &watch.table,
            event_type: &watch.event_type,
            subject: &watch.subject,
            columns: &watch.columns,
            include: &watch.include.as_str(),
            key: &watch.key,
            tenant: &watch.tenant,
            named_only: &watch.named_only,
            tombstones,
        };

        let rows = self.query(statement(arguments)).await;
        one(rows.map_err(|error| no_table(error, &watch.table))?)
    }

    /// Removes a watch. Returns whether it existed.
    pub(crate) async fn unwatch(&self, table: &str, event_type: &str) -> Result<bool, Error> {
        let rows = self.query(sql::WatchEnd { table: &table, event_type: &event_type }).await?;
        one(rows)?.try_get("ended").map_err(Into::into)
    }

    /// Recreates a table's triggers around a change to the table. Returns its number of watches.
    pub(crate) async fn rewatch(&self, table: &str, change: Option<&str>) -> Result<i32, Error> {
        let rows = self.query(sql::WatchAgain { table: &table, statement: &change }).await;
        let rows =
            rows.map_err(|error| if change.is_none() { no_table(error, table) } else { error })?;
        one(rows)?.try_get("watches").map_err(Into::into)
    }

    /// Records the next piece of a snapshot. Without an audit entry the commit is sent together
    /// with the statement, so a process that freezes keeps no row locked.
    pub(crate) async fn snapshot_piece(
        &self,
        table: &str,
        event_type: &str,
    ) -> Result<WatchSnapshot, Error> {
        let query = sql::WatchPiece { table: &table, event_type: &event_type };
        let row = self.unaudited().only_row(query).await;
        Ok(row.map_err(|error| no_table(error, table))?.try_get::<_, Json<_>>("progress")?.0)
    }

    /// Forgets a watch's snapshot, if it has one.
    pub(crate) async fn forget_snapshot(&self, table: &str, event_type: &str) -> Result<(), Error> {
        let query = sql::WatchEndSnapshot { table: &table, event_type: &event_type };
        let rows = self.query(query).await;
        rows.map(drop).map_err(|error| no_table(error, table))
    }

    /// The replicated tables whose triggers do not fire for that, each with the SQL that cures it.
    pub(crate) async fn replicated_tables(&self) -> Result<Vec<(String, String)>, Error> {
        let read = |row: &Row| Ok((row.try_get("name")?, row.try_get("cure")?));
        self.query(sql::DoctorReplicated).await?.iter().map(read).collect()
    }

    /// Every watch but the timers, by table and type.
    pub(crate) async fn watches(&self) -> Result<Vec<WatchReport>, Error> {
        let mut reports = self.watches_and_timers().await?;
        reports.retain(|report| timer_kind(&report.info.declared.event_type).is_none());
        Ok(reports)
    }

    /// Every watch, including those that timers are stored as.
    pub(crate) async fn watches_and_timers(&self) -> Result<Vec<WatchReport>, Error> {
        self.query(sql::WatchList).await?.iter().map(report).collect()
    }
}

/// Reports a missing table as the caller's error rather than a schema error.
pub(super) fn no_table(error: Error, table: &str) -> Error {
    match error.sqlstate() {
        Some("42P01" | "42602" | "3F000") => missing_table(table),
        _ => error,
    }
}

pub(crate) fn missing_table(table: &str) -> Error {
    Error::new(ErrorKind::Invalid, format!("there is no table `{table}`"))
        .with_field("table")
        .with_hint("write it as in SQL, with its schema if it is not on the search path")
}

pub(super) fn one(rows: Vec<Row>) -> Result<Row, Error> {
    let none = || Error::new(ErrorKind::Bug, "a statement returned no row");
    rows.into_iter().next().ok_or_else(none)
}

/// Reads the columns `fault` and `detail`.
pub(super) fn fault(row: &Row) -> Result<(Option<Fault>, &str), Error> {
    let name: Option<&str> = row.try_get("fault")?;
    let detail: Option<&str> = row.try_get("detail")?;
    Ok((name.map(Fault::of), detail.unwrap_or_default()))
}

pub(super) fn report(row: &Row) -> Result<WatchReport, Error> {
    let (fault, detail) = fault(row)?;
    let full_name: String = row.try_get("full_name")?;
    let shown: Option<String> = row.try_get("shown")?;

    let info = WatchInfo {
        id: row.try_get("id")?,
        declared: Watch {
            table: shown.unwrap_or_else(|| full_name.clone()),
            event_type: row.try_get("type")?,
            subject: row.try_get("subject")?,
            columns: Some(row.try_get("columns")?),
            include: row.try_get::<_, &str>("include")?.parse()?,
            key: row.try_get("key")?,
            tenant: row.try_get("tenant")?,
            named_only: row.try_get("named_only")?,
        },
        full_name,
        state: WatchState::of(fault),
        renamed: row.try_get("renamed")?,
        watched_at: row.try_get("watched_at")?,
    };

    let snapshot = row.try_get::<_, Option<Json<_>>>("snapshot")?.map(|json| json.0);
    Ok(WatchReport {
        snapshot,
        tombstones: row.try_get("tombstones")?,
        ..WatchReport::new(info, row.try_get("all_columns")?, fault, detail)
    })
}
