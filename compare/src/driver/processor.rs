//! The processor time and the memory of processes, from Linux's `/proc`.

use std::collections::HashMap;

/// Linux reports the time of ended children in hundredths of a second.
const MICROSECONDS_PER_TICK: f64 = 10_000.0;

/// The microseconds that the postmaster and its children have used so far.
#[derive(Debug)]
pub struct ProcessorTime {
    /// By process id, from the scheduler's clock, which counts nanoseconds.
    living: HashMap<u32, f64>,
    /// The whole lives of all children that have ended, rounded down to ticks.
    ended: f64,
}

impl ProcessorTime {
    /// Reads the clocks. Returns `None` on a system that lacks them.
    pub fn read(postmaster: u32) -> Option<Self> {
        loop {
            let before = Process::read(postmaster)?;

            let mut living: HashMap<u32, f64> = children_of(postmaster)?
                .filter_map(|pid| Some((pid, scheduled_microseconds(pid)?)))
                .collect();
            living.insert(postmaster, scheduled_microseconds(postmaster)?);

            // A child that ended meanwhile may be missing from both numbers.
            if Process::read(postmaster)? == before {
                let ended = before.ticks_of_ended_children as f64 * MICROSECONDS_PER_TICK;
                return Some(Self { living, ended });
            }
        }
    }

    /// Returns the microseconds since `before` of all processes, including those that have ended.
    pub fn of_all_since(&self, before: &Self) -> f64 {
        let gone = before.living.iter().filter(|(pid, _)| !self.living.contains_key(pid));
        let used_earlier: f64 = gone.map(|(_, microseconds)| microseconds).sum();
        // Rounding to ticks can make a whole life look shorter than its first part.
        let ended = (self.ended - before.ended - used_earlier).max(0.0);

        ended + self.of_living_since(before, self.living.keys().copied())
    }

    /// Returns the microseconds since `before` of those `pids` that still exist.
    pub fn of_living_since(&self, before: &Self, pids: impl IntoIterator<Item = u32>) -> f64 {
        let used = |pid| Some(self.living.get(&pid)? - before.living.get(&pid).unwrap_or(&0.0));
        pids.into_iter().filter_map(used).sum()
    }
}

/// Returns the resident memory of a process's children.
pub fn megabytes_of_children(parent: u32) -> Option<f64> {
    let kibibytes = |pid| {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
        status.split_once("VmRSS:")?.1.split_whitespace().next()?.parse::<f64>().ok()
    };
    Some(children_of(parent)?.filter_map(kibibytes).sum::<f64>() * 1024.0 / 1e6)
}

fn children_of(parent: u32) -> Option<impl Iterator<Item = u32>> {
    let entries = std::fs::read_dir("/proc").ok()?.flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    Some(pids.filter(move |pid| Process::read(*pid).is_some_and(|child| child.parent == parent)))
}

/// Reads the time of a process's first thread. PostgreSQL's processes have no other.
fn scheduled_microseconds(pid: u32) -> Option<f64> {
    let schedstat = std::fs::read_to_string(format!("/proc/{pid}/schedstat")).ok()?;
    let nanoseconds: f64 = schedstat.split(' ').next()?.parse().ok()?;
    Some(nanoseconds / 1000.0)
}

#[derive(Debug, PartialEq, Eq)]
struct Process {
    parent: u32,
    ticks_of_ended_children: u64,
}

impl Process {
    fn read(pid: u32) -> Option<Self> {
        Self::parse(&std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
    }

    /// Reads the fields `ppid`, `cutime` and `cstime` of proc(5).
    fn parse(stat: &str) -> Option<Self> {
        let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
        let times = fields.get(13..15)?.iter().map(|field| field.parse::<u64>().ok());
        let ticks_of_ended_children = times.sum::<Option<u64>>()?;
        Some(Self { parent: fields[1].parse().ok()?, ticks_of_ended_children })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(living: &[(u32, f64)], ended: f64) -> ProcessorTime {
        ProcessorTime { living: living.iter().copied().collect(), ended }
    }

    #[test]
    fn a_process_has_the_user_and_system_time_of_its_ended_children() {
        let stat = "71 (a) b) S 70 71 71 0 -1 4194368 812 9 9 9 1000 200 30 4 20 0 1 0 5112";
        assert_eq!(Process::parse(stat), Some(Process { parent: 70, ticks_of_ended_children: 34 }));
    }

    #[test]
    fn a_new_process_counts_from_its_start() {
        let before = time(&[(1, 100.0)], 0.0);
        let after = time(&[(1, 130.0), (2, 7.0)], 0.0);
        assert_eq!(after.of_all_since(&before), 37.0);
        assert_eq!(after.of_living_since(&before, [2, 3]), 7.0);
    }

    #[test]
    fn an_ended_process_counts_without_its_earlier_time() {
        let before = time(&[(2, 8000.0)], 10_000.0);
        assert_eq!(time(&[], 40_000.0).of_all_since(&before), 22_000.0);
    }

    #[test]
    fn a_process_that_no_reading_saw_counts() {
        assert_eq!(time(&[], 20_000.0).of_all_since(&time(&[], 0.0)), 20_000.0);
    }

    #[test]
    fn the_rounding_of_an_ended_process_takes_nothing_from_the_others() {
        let before = time(&[(1, 100.0), (2, 8000.0)], 0.0);
        assert_eq!(time(&[(1, 130.0)], 0.0).of_all_since(&before), 30.0);
    }
}
