//! How much processor time processes have used. Only Linux tells it, so it is zero elsewhere.

use std::time::Duration;

/// The unit of the times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// Returns the time of this process, with the descendants that have ended and been waited for.
pub(crate) fn so_far() -> Duration {
    of_status(&read(std::process::id(), "stat"))
}

/// Returns the time of a running process and all its descendants.
pub(crate) fn of_tree(pid: u32) -> Duration {
    let own = of_status(&read(pid, "stat"));

    let children = read(pid, &format!("task/{pid}/children"));
    let children = children.split_whitespace().filter_map(|child| child.parse().ok());
    own + children.map(of_tree).sum::<Duration>()
}

fn read(pid: u32, file: &str) -> String {
    std::fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default()
}

/// Adds up the fields 14 to 17 of `/proc/PID/stat`: the times of a process and its ended children.
fn of_status(status: &str) -> Duration {
    // The second field is the program's name in parentheses, which may hold any character.
    let from_third = status.rsplit(')').next().unwrap_or_default().split_whitespace();
    TICK * from_third.skip(11).take(4).filter_map(|ticks| ticks.parse::<u32>().ok()).sum::<u32>()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_charged_with_its_own_time_and_that_of_its_ended_children() {
        let status = "7 (a) b) S 1 7 7 0 -1 4194560 900 800 0 0 1 20 300 4000 20 0 1 0 55";
        assert_eq!(of_status(status), Duration::from_millis(43_210));
        assert_eq!(of_status(""), Duration::ZERO);
    }
}
