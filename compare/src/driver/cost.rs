//! What a run costs the server: its WAL and its processor time.

use anyhow::Result;
use sqlx::PgConnection;

/// Linux reports processor time in hundredths of a second.
const MICROSECONDS_PER_TICK: f64 = 10_000.0;

#[derive(Debug, Clone, Copy)]
pub struct Cost {
    pub wal_bytes: f64,
    /// Known only on Linux.
    pub microseconds: Option<f64>,
}

impl Cost {
    /// Reads the server's totals, without the processor time of the `observer` itself.
    pub async fn total(postmaster: u32, observer: &mut PgConnection) -> Result<Self> {
        let query = "select (pg_current_wal_insert_lsn() - '0/0')::float8, pg_backend_pid()";
        let (wal_bytes, backend): (f64, i32) = sqlx::query_as(query).fetch_one(observer).await?;
        let ticks = ticks(postmaster, backend.try_into()?);
        Ok(Self {
            wal_bytes,
            microseconds: ticks.map(|ticks| ticks as f64 * MICROSECONDS_PER_TICK),
        })
    }

    /// Divides the cost since `before` among `events`.
    pub fn for_each(self, events: f64, before: Self) -> Self {
        let share = |(now, before): (f64, f64)| (now - before) / events;
        Self {
            wal_bytes: share((self.wal_bytes, before.wal_bytes)),
            microseconds: self.microseconds.zip(before.microseconds).map(share),
        }
    }
}

/// Returns the processor time of the postmaster and of its children, living or ended, but one.
fn ticks(postmaster: u32, except: u32) -> Option<u64> {
    loop {
        let before = Process::read(postmaster)?;
        let entries = std::fs::read_dir("/proc").ok()?.flatten();
        let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let children = (pids.filter(|pid| *pid != except).filter_map(Process::read))
            .filter(|process| process.parent == postmaster);
        let living: u64 = children.map(|child| child.ticks).sum();
        // A child that ended meanwhile may be missing from both numbers.
        if Process::read(postmaster)? == before {
            return Some(before.ticks + living);
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
struct Process {
    parent: u32,
    /// User and system time, with that of the children that have ended.
    ticks: u64,
}

impl Process {
    fn read(pid: u32) -> Option<Self> {
        Self::parse(&std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
    }

    /// Reads the fields `ppid`, `utime`, `stime`, `cutime` and `cstime` of proc(5).
    fn parse(stat: &str) -> Option<Self> {
        let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
        let times = fields.get(11..15)?.iter().map(|field| field.parse::<u64>().ok());
        Some(Self { parent: fields[1].parse().ok()?, ticks: times.sum::<Option<u64>>()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_of_a_process_includes_that_of_its_ended_children() {
        let stat = "71 (a) b) S 70 71 71 0 -1 4194368 812 9 9 9 1000 200 30 4 20 0 1 0 5112";
        assert_eq!(Process::parse(stat), Some(Process { parent: 70, ticks: 1234 }));
    }
}
