//! The memory of processes, from Linux's `/proc`.

use super::BenchError;

/// Returns a process's resident memory in megabytes.
pub(super) fn resident_mb(pid: u32) -> Result<f64, BenchError> {
    megabytes(pid, "VmRSS:")
}

/// Returns this process's peak resident memory in megabytes.
pub(super) fn peak_mb() -> Result<f64, BenchError> {
    megabytes(std::process::id(), "VmHWM:")
}

fn megabytes(pid: u32, field: &str) -> Result<f64, BenchError> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix(field));
    let kilobytes = line.and_then(|line| line.split_whitespace().next()?.parse::<f64>().ok());

    let unknown = || BenchError::new("cannot read the memory usage; this benchmark needs Linux");
    Ok(kilobytes.ok_or_else(unknown)? / 1024.0)
}
