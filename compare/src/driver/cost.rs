//! What a run costs the server: its WAL and its processor time.

use anyhow::Result;
use sqlx::PgConnection;

use crate::processor::ProcessorTime;

#[derive(Debug, Clone, Copy)]
pub struct Cost {
    pub wal_bytes: f64,
    /// Known only on Linux.
    pub microseconds: Option<f64>,
}

impl Cost {
    /// Divides the cost among `events`.
    pub fn for_each(self, events: f64) -> Self {
        Self {
            wal_bytes: self.wal_bytes / events,
            microseconds: self.microseconds.map(|microseconds| microseconds / events),
        }
    }
}

/// The server's counters at one moment.
pub struct Totals {
    wal_bytes: f64,
    time: Option<ProcessorTime>,
    observer: u32,
}

impl Totals {
    pub async fn read(postmaster: u32, observer: &mut PgConnection) -> Result<Self> {
        let query = "select (pg_current_wal_insert_lsn() - '0/0')::float8, pg_backend_pid()";
        let (wal_bytes, backend): (f64, i32) = sqlx::query_as(query).fetch_one(observer).await?;
        Ok(Self { wal_bytes, time: ProcessorTime::read(postmaster), observer: backend.try_into()? })
    }

    /// Returns the cost since `before`, without the processor time of the observer itself.
    pub fn since(&self, before: &Self) -> Cost {
        let microseconds = self.time.as_ref().zip(before.time.as_ref()).map(|(now, before)| {
            now.of_all_since(before) - now.of_living_since(before, [self.observer])
        });
        Cost { wal_bytes: self.wal_bytes - before.wal_bytes, microseconds }
    }

    /// Returns the processor time of some `backends` since `before`.
    pub fn microseconds_of(&self, backends: Vec<u32>, before: &Self) -> Option<f64> {
        Some(self.time.as_ref()?.of_living_since(before.time.as_ref()?, backends))
    }
}
