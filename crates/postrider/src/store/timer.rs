//! Timers, which are rows of the table `watch`.

use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::watch::{no_table, one, report};
use super::{Store, micros};
use crate::Error;
use crate::model::duration::bounded;
use crate::model::timer::{RowComparison, StoredTimer, Timer, TimerReport};
use crate::sql::{self, Query};

/// Makes a statement that includes the part `timer_arguments` from that part's parameters.
type OfTimer = for<'a> fn(sql::TimerArguments<'a>) -> Query<'a>;

impl Store {
    /// Sets a timer, but not the jobs of its existing rows.
    pub(crate) async fn set_timer(&self, timer: &Timer) -> Result<(), Error> {
        let put: OfTimer = |timer_arguments| sql::TimerPut { timer_arguments }.into();
        self.query_timer(put, timer).await.map(drop)
    }

    /// The statements that setting the timer would run.
    pub(crate) async fn timer_preview(&self, timer: &Timer) -> Result<Vec<String>, Error> {
        let preview: OfTimer = |timer_arguments| sql::TimerPreview { timer_arguments }.into();
        Ok(self.query_timer(preview, timer).await?.try_get("statements")?)
    }

    async fn query_timer(&self, statement: OfTimer, timer: &Timer) -> Result<Row, Error> {
        let arguments = sql::TimerArguments {
            kind: &timer.kind,
            table: &timer.table,
            column: &timer.column,
            before_us: &timer.before.map(bounded).map(micros),
            after_us: &timer.after.map(bounded).map(micros),
            key: &timer.key,
            tenant: &timer.tenant,
            time_zone: &timer.time_zone,
            include_past: &timer.include_past,
            // Zero stands for no limit, so a span of zero is passed as one that is refused.
            expires_after_us: &timer.expires_after.map_or(0, |span| micros(bounded(span)).max(1)),
        };

        let rows = self.query(statement(arguments)).await;
        one(rows.map_err(|error| no_table(error, &timer.table))?)
    }

    /// Deletes a timer, but not its jobs. Returns whether it existed.
    pub(crate) async fn delete_timer(&self, kind: &str) -> Result<bool, Error> {
        Ok(one(self.query(sql::TimerEnd { kind: &kind }).await?)?.try_get("existed")?)
    }

    /// Cancels up to `jobs_max` waiting jobs of a deleted timer, and returns how many.
    pub(crate) async fn clear_timer(&self, kind: &str, jobs_max: i32) -> Result<i32, Error> {
        let query = sql::TimerClear { kind: &kind, jobs_max: &jobs_max };
        Ok(self.unaudited().only_row(query).await?.try_get("jobs")?)
    }

    /// Cancels the jobs whose rows are gone, among some after an id. Returns the id after which to
    /// go on, which is the same if something was locked.
    pub(crate) async fn sweep_timer(
        &self,
        kind: &str,
        after_id: i64,
    ) -> Result<Option<i64>, Error> {
        let query = sql::TimerSweep { kind: &kind, after_id: &after_id };
        Ok(self.unaudited().only_row(query).await?.try_get("last_id")?)
    }

    /// Compares about `rows_max` rows with their jobs. `None` if the table cannot be read.
    pub(crate) async fn compare_timer(
        &self,
        id: i32,
        rows_max: usize,
    ) -> Result<Option<RowComparison>, Error> {
        let rows_max = i32::try_from(rows_max).unwrap_or(i32::MAX);
        let row = self.only_row(sql::TimerCompare { id: &id, rows_max: &rows_max }).await?;
        let Some(rows) = row.try_get("rows")? else { return Ok(None) };

        Ok(Some(RowComparison {
            rows,
            is_whole: row.try_get("is_whole")?,
            missing: row.try_get("missing")?,
            overdue: row.try_get("overdue")?,
            outdated: row.try_get("outdated")?,
            orphaned: row.try_get("orphaned")?,
            examples: row.try_get::<_, Option<_>>("examples")?.unwrap_or_default(),
            has_memory: row.try_get("has_memory")?,
        }))
    }

    /// Whether a timer's table was altered in a way that can change rows without its triggers.
    pub(crate) async fn is_timer_altered(&self, id: i32) -> Result<bool, Error> {
        Ok(self.only_row(sql::TimerAltered { id: &id }).await?.try_get("is_altered")?)
    }

    /// Notes the timers that a session's code declares.
    pub(crate) async fn note_timers(&self, session: Uuid, timers: &[Timer]) -> Result<(), Error> {
        let query = sql::SessionTimersPut { session: &session, timers: &Json(timers) };
        self.query(query).await.map(drop)
    }

    /// The timers that running code declares, under the current names of their kinds. One with an
    /// option of a later release is left out.
    pub(crate) async fn running_timers(&self) -> Result<Vec<Timer>, Error> {
        let names = self.former_names().await?;
        let rows = self.query(sql::SessionTimers).await?;

        let timers = rows.iter().filter_map(|row| row.try_get::<_, Json<Timer>>("timer").ok());
        let renamed = |Json(timer): Json<Timer>| Timer {
            kind: names.current(&timer.kind).to_owned(),
            ..timer
        };
        Ok(timers.map(renamed).collect())
    }

    /// Every timer, by table and kind.
    pub(crate) async fn timers(&self) -> Result<Vec<TimerReport>, Error> {
        let mut timers = Vec::new();
        for row in self.query(sql::WatchList).await? {
            if let Some(Json(stored)) = row.try_get::<_, Option<Json<StoredTimer>>>("timer")? {
                timers.push(TimerReport::new(report(&row)?, stored));
            }
        }
        Ok(timers)
    }

    /// The timer of the job kind that has or had this name.
    pub(crate) async fn timer(&self, kind: &str) -> Result<Option<TimerReport>, Error> {
        let names = self.former_names().await?;
        let timers = self.timers().await?;
        Ok(timers.into_iter().find(|timer| timer.declared.kind == names.current(kind)))
    }
}
