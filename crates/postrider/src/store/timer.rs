//! Timers, which are rows of the table `watch`.

use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::watch::{no_table, one, report};
use super::{Store, micros};
use crate::Error;
use crate::model::duration::bounded;
use crate::model::timer::{StoredTimer, Timer, TimerReport};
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
