//! Table `owed`: finding out from where the relay has to scan for pending events.

use uuid::Uuid;

use super::Store;
use crate::Error;

/// What the floor needs to know about running transactions.
#[derive(Debug, Clone)]
pub(crate) struct FloorLook {
    /// The transaction id that is handed out next.
    pub(crate) next_id: i64,
    /// From this id on none has ended.
    pub(crate) ended_before: i64,
    /// The ids before that which run, in order.
    pub(crate) running: Vec<i64>,
    pub(crate) oldest_owed: Option<i64>,
}

/// Marks that were found in a range.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Marks {
    pub(crate) count: i32,
    pub(crate) first: i64,
    pub(crate) last: i64,
}

impl Store {
    /// The newest sequence number drawn so far.
    pub(crate) async fn newest_seq(&self) -> Result<i64, Error> {
        let rows = self.query(&self.statements.floor_probe, &[]).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("seq")?))
    }

    /// The running transactions and the oldest owed event above `floor`.
    pub(crate) async fn floor_look(&self, floor: i64) -> Result<FloorLook, Error> {
        let connection = self.connection().await?;
        let rows = self.query_on(&connection, &self.statements.floor_settle, &[&floor]).await?;
        let row = rows.first().ok_or_else(|| {
            Error::new(crate::ErrorKind::Bug, "the floor statement returned no row")
        })?;
        Ok(FloorLook {
            next_id: row.try_get("next_id")?,
            ended_before: row.try_get("ended_before")?,
            running: row.try_get("running")?,
            oldest_owed: row.try_get("oldest_owed")?,
        })
    }

    /// The newest sequence number, and what a relay kept of what it knew of the marks.
    pub(crate) async fn kept_floor(&self) -> Result<(i64, Option<Vec<i64>>), Error> {
        let rows = self.query(&self.statements.floor_load, &[]).await?;
        let Some(row) = rows.first() else { return Ok((0, None)) };
        Ok((row.try_get("newest")?, row.try_get("numbers")?))
    }

    /// Keeps what a relay knows of the marks.
    pub(crate) async fn keep_floor(&self, session: Uuid, known: &[i64]) -> Result<(), Error> {
        self.query(&self.statements.floor_keep, &[&session, &known]).await?;
        Ok(())
    }

    /// The visible marks above `from` up to `to`, `most` of them at most.
    pub(crate) async fn marks_between(
        &self,
        (from, to): (i64, i64),
        most: i64,
    ) -> Result<Option<Marks>, Error> {
        let rows = self.query(&self.statements.floor_search, &[&from, &to, &most]).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        let (first, last): (Option<i64>, Option<i64>) =
            (row.try_get("first")?, row.try_get("last")?);
        let count = i32::try_from(row.try_get::<_, i64>("marks")?).unwrap_or(i32::MAX);
        Ok(first.zip(last).map(|(first, last)| Marks { count, first, last }))
    }

    /// The smallest visible mark up to `floor` in some pages of the table, and how many pages it
    /// has.
    pub(crate) async fn walk_marks(
        &self,
        (page, end): (i64, i64),
        floor: i64,
    ) -> Result<(Option<i64>, i64), Error> {
        let rows = self.query(&self.statements.floor_walk, &[&page, &end, &floor]).await?;
        let Some(row) = rows.first() else { return Ok((None, 0)) };
        Ok((row.try_get("first")?, row.try_get("pages")?))
    }
}
