//! Keeps the tests' temporary files in memory if there is enough space, and otherwise on disk.
//!
//! Test databases are created, filled and dropped. On disk that takes twice as long, and on some
//! disks the deletion alone takes minutes.

use std::os::unix::process::CommandExt as _;

/// A directory in memory, on Linux.
pub(crate) const MEMORY: &str = "/dev/shm";

/// The variable that names the temporary directory.
const VARIABLE: &str = "TMPDIR";

/// The minimum free space, in kilobytes. Tests use up to two gigabytes at a time.
const FREE_MIN: u64 = 6 << 20;

/// Re-executes this program with `TMPDIR` in memory, if there is enough space and the variable is
/// unset. Otherwise returns.
pub(crate) fn use_for_temp_files() {
    if std::env::var_os(VARIABLE).is_none()
        && has_space()
        && let Ok(program) = std::env::current_exe()
    {
        let mut command = std::process::Command::new(program);
        // `exec` returns only on failure, in which case we continue on disk.
        let _ = command.args(std::env::args_os().skip(1)).env(VARIABLE, MEMORY).exec();
    }
}

/// Returns whether both the file system and the machine's memory have enough space.
pub(crate) fn has_space() -> bool {
    let output = std::process::Command::new("df").args(["-Pk", MEMORY]).output();
    let df = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
    let meminfo = std::fs::read_to_string("/proc/meminfo").unwrap_or_default();
    free(&df.unwrap_or_default()).min(available(&meminfo)) >= FREE_MIN
}

/// Parses the free space, in kilobytes, from the output of `df`.
fn free(df: &str) -> u64 {
    let line = df.lines().nth(1).unwrap_or_default();
    line.split_whitespace().nth(3).and_then(|number| number.parse().ok()).unwrap_or(0)
}

/// Parses the available memory, in kilobytes, from `/proc/meminfo`.
fn available(meminfo: &str) -> u64 {
    let line = meminfo.lines().find_map(|line| line.strip_prefix("MemAvailable:"));
    line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::{available, free};

    #[test]
    fn available_memory_is_parsed() {
        assert_eq!(available("MemFree: 1 kB\nMemAvailable:   20171000 kB\n"), 20_171_000);
        assert_eq!(available(""), 0);
    }

    #[test]
    fn free_space_is_parsed() {
        let df = "Filesystem 1024-blocks Used Available Capacity Mounted on\n\
                    tmpfs 24683724 22000 24661724 1% /dev/shm\n";
        assert_eq!(free(df), 24_661_724);
        assert_eq!(free(""), 0);
    }
}
