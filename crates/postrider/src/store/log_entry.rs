//! Table `log_entry`: the logs of jobs.

use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use crate::model::job_log::{LogEntry, LogLevel, NewEntry};
use crate::{Error, JobLease, sql};

impl Store {
    /// Appends entries, unless the run's `chunk` is stored already. Returns whether the log has
    /// room for more.
    pub(crate) async fn append_log(
        &self,
        lease: JobLease,
        chunk: i32,
        entries: &[NewEntry],
    ) -> Result<bool, Error> {
        let columns = entries.iter().map(|entry| match entry {
            NewEntry::Value { level, json } => {
                (level.map(LogLevel::as_str), Some(json.as_str()), 0)
            }
            NewEntry::Gap(dropped) => (None, None, *dropped),
        });
        let (levels, json_texts, gaps): (Vec<_>, Vec<_>, Vec<_>) = columns.collect();

        let query = sql::LogAppend {
            job_id: &lease.job_id,
            token: &lease.token,
            chunk: &chunk,
            levels: &levels,
            json_texts: &json_texts,
            gaps: &gaps,
        };
        let has_room = self.only_row(query).await?.try_get("has_room")?;

        self.followers.note_news();
        Ok(has_room)
    }

    /// The next entries of a job's log.
    pub(crate) async fn read_log(&self, job_id: i64, after: i32) -> Result<Vec<LogEntry>, Error> {
        self.query(sql::LogRead { job_id: &job_id, after: &after })
            .await?
            .iter()
            .map(entry)
            .collect()
    }

    /// The number of a log's last entry, or zero.
    pub(crate) async fn log_length(&self, job_id: i64) -> Result<i32, Error> {
        Ok(self.only_row(sql::LogLength { job_id: &job_id }).await?.try_get("length")?)
    }
}

fn entry(row: &Row) -> Result<LogEntry, Error> {
    let level: Option<&str> = row.try_get("level")?;
    let value: Option<Json<Box<RawValue>>> = row.try_get("value")?;
    Ok(LogEntry {
        number: row.try_get("number")?,
        at: row.try_get("at")?,
        attempt: row.try_get("attempt")?,
        level: level.map(str::parse).transpose()?,
        value: value.map(|Json(value)| value).unwrap_or_default(),
        dropped: row.try_get("dropped")?,
    })
}
