//! Table `owed`: the queries behind the relay's watermark.

use uuid::Uuid;

use super::Store;
use crate::Error;
use crate::sql;

/// The running transactions and the oldest owed event.
#[derive(Debug, Clone)]
pub(crate) struct Snapshot {
    /// The next transaction id to be assigned.
    pub(crate) next_id: i64,
    /// No transaction with this id or a higher id has finished.
    pub(crate) ended_before: i64,
    /// The running ids below `ended_before`, in order.
    pub(crate) running: Vec<i64>,
    pub(crate) oldest_owed: Option<i64>,
}

/// The owed rows found in a range.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwedRows {
    pub(crate) count: i32,
    pub(crate) first: i64,
    pub(crate) last: i64,
}

impl Store {
    /// The newest sequence number drawn so far.
    pub(crate) async fn newest_seq(&self) -> Result<i64, Error> {
        let rows = self.query(sql::WatermarkProbe).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("seq")?))
    }

    /// The first event that is owed `above` a number.
    pub(crate) async fn first_owed(&self, above: i64) -> Result<Option<i64>, Error> {
        Ok(self.only_row(sql::OwedAny { above: &above }).await?.try_get("first_seq")?)
    }

    /// Whether any event is owed `above` a number.
    pub(crate) async fn is_owed(&self, above: i64) -> Result<bool, Error> {
        Ok(self.first_owed(above).await?.is_some())
    }

    /// The running transactions and the oldest owed event above `watermark`.
    pub(crate) async fn watermark_snapshot(&self, watermark: i64) -> Result<Snapshot, Error> {
        let connection = self.connection().await?;
        let query = sql::WatermarkSnapshot { watermark: &watermark };
        let rows = self.query_on(&connection, query).await?;

        let row = rows.first().ok_or_else(|| {
            Error::new(crate::ErrorKind::Bug, "watermark_snapshot returned no row")
        })?;
        Ok(Snapshot {
            next_id: row.try_get("next_id")?,
            ended_before: row.try_get("ended_before")?,
            running: row.try_get("running")?,
            oldest_owed: row.try_get("oldest_owed")?,
        })
    }

    /// The newest sequence number and the last saved checkpoint.
    pub(crate) async fn load_checkpoint(&self) -> Result<(i64, Option<Vec<i64>>), Error> {
        let rows = self.query(sql::WatermarkLoad).await?;
        let Some(row) = rows.first() else { return Ok((0, None)) };
        Ok((row.try_get("newest")?, row.try_get("numbers")?))
    }

    /// Saves a relay's checkpoint in its session.
    pub(crate) async fn save_checkpoint(
        &self,
        session: Uuid,
        checkpoint: &[i64],
    ) -> Result<(), Error> {
        self.query(sql::WatermarkSave { session: &session, checkpoint: &checkpoint }).await?;
        Ok(())
    }

    /// Finds at most `most` visible owed rows in `(from, to]`.
    pub(crate) async fn owed_between(
        &self,
        from: i64,
        to: i64,
        most: i64,
    ) -> Result<Option<OwedRows>, Error> {
        let query = sql::WatermarkSearch { after_seq: &from, last_seq: &to, rows_max: &most };
        let rows = self.query(query).await?;

        let Some(row) = rows.first() else { return Ok(None) };
        let first: Option<i64> = row.try_get("first")?;
        let last: Option<i64> = row.try_get("last")?;
        let count = i32::try_from(row.try_get::<_, i64>("owed_rows")?).unwrap_or(i32::MAX);
        Ok(first.zip(last).map(|(first, last)| OwedRows { count, first, last }))
    }

    /// The lowest visible number up to `watermark` in a range of pages, and the table's page count.
    pub(crate) async fn scan_owed_pages(
        &self,
        pages: std::ops::Range<i64>,
        watermark: i64,
    ) -> Result<(Option<i64>, i64), Error> {
        let query = sql::WatermarkTableScan {
            first_page: &pages.start,
            end_page: &pages.end,
            watermark: &watermark,
        };
        let rows = self.query(query).await?;
        let Some(row) = rows.first() else { return Ok((None, 0)) };
        Ok((row.try_get("first")?, row.try_get("pages")?))
    }
}
