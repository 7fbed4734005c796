//! Formats the current statistics as lines that fit a terminal, or as a single log line.

use super::numbers::thousands;

/// The sparkline's bars, from lowest to highest.
const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
/// The number of samples in the sparkline.
pub(super) const CHART_MAX: usize = 30;

/// A snapshot of the displayed statistics.
#[derive(Debug, Default, Clone)]
pub(super) struct Stats {
    pub(super) seconds: f64,
    pub(super) target: i64,
    pub(super) recorded: i64,
    /// The current recording rate, in events per second.
    pub(super) rate: f64,
    /// Recent rates in jobs handled per second, newest last.
    pub(super) handled_rates: Vec<f64>,
    pub(super) fanned_out: i64,
    pub(super) owed: i64,
    pub(super) pending: i64,
    pub(super) running: i64,
    pub(super) handled: i64,
    pub(super) retries: i64,
    /// Processes that wait for a payment.
    pub(super) waiting: i64,
    /// Processes that have finished.
    pub(super) processes: i64,
    /// Webhooks that partners accepted.
    pub(super) webhooks: u64,
    pub(super) refused_webhooks: u64,
    pub(super) kills: u64,
    pub(super) running_at_kill: u64,
    pub(super) rescued: u64,
    /// Each worker's number, process id and running jobs (`None` while it starts).
    pub(super) workers: Vec<(usize, u32, Option<i64>)>,
}

impl Stats {
    /// Formats the statistics for a terminal.
    pub(super) fn lines(&self, has_color: bool, width: usize) -> Vec<String> {
        let rate = self.handled_rates.last().copied().unwrap_or(0.0);
        let mut lines = vec![
            (
                "recorded",
                format!(
                    "{} of {} events, {}/s",
                    thousands(self.recorded),
                    thousands(self.target),
                    thousands(self.rate as i64)
                ),
            ),
            (
                "fanned out",
                format!(
                    "{}, {} owed (awaiting fan-out)",
                    thousands(self.fanned_out),
                    thousands(self.owed)
                ),
            ),
            (
                "jobs",
                format!(
                    "{} pending, {} running, {} handled, {} attempts retried",
                    thousands(self.pending),
                    thousands(self.running),
                    thousands(self.handled),
                    thousands(self.retries)
                ),
            ),
            (
                "processes",
                format!(
                    "{} waiting for a payment, {} finished",
                    thousands(self.waiting),
                    thousands(self.processes)
                ),
            ),
            (
                "webhooks",
                format!(
                    "{} accepted by three partners, {} rejected at first",
                    self.webhooks, self.refused_webhooks
                ),
            ),
            (
                "speed",
                format!("{:>6} jobs/s {}", thousands(rate as i64), chart(&self.handled_rates)),
            ),
        ];

        let workers: Vec<String> = self.workers.iter().map(worker).collect();
        lines.push(("workers", workers.join(" · ")));
        if self.kills > 0 {
            let kills = self.kills;
            let running = self.running_at_kill;
            let rescued = self.rescued;
            lines.push((
                "kills",
                format!("{kills}, with {running} jobs running; {rescued} rescued"),
            ));
        }
        lines.iter().map(|(label, text)| line(label, text, has_color, width)).collect()
    }
}

fn worker((number, pid, running): &(usize, u32, Option<i64>)) -> String {
    match running {
        Some(running) => format!("{number}: pid {pid}, {running} running"),
        None => format!("{number}: starting"),
    }
}

/// Formats a label and its text, truncated to `width`.
fn line(label: &str, text: &str, has_color: bool, width: usize) -> String {
    let label = format!("  {label:<11}");
    let room = width.saturating_sub(label.len() + 1);
    let text: String = text.chars().take(room).collect();
    if has_color { format!("\x1b[2m{label}\x1b[0m{text}") } else { format!("{label}{text}") }
}

/// Draws a sparkline scaled to the highest rate.
fn chart(rates: &[f64]) -> String {
    let most = rates.iter().copied().fold(1.0, f64::max);
    let bar = |rate: &f64| {
        let index = (rate.max(0.0) / most * (BARS.len() - 1) as f64).round();
        BARS[(index as usize).min(BARS.len() - 1)]
    };
    rates.iter().map(bar).collect()
}

/// Formats the statistics as one line.
pub(super) fn plain_line(stats: &Stats) -> String {
    let handled_rate = stats.handled_rates.last().copied().unwrap_or(0.0);
    format!(
        "{:5.1} s: {} of {} events recorded, {} fanned out, {} owed; jobs: {} pending, {} running, \
         {} handled ({}/s), {} retried",
        stats.seconds,
        thousands(stats.recorded),
        thousands(stats.target),
        thousands(stats.fanned_out),
        thousands(stats.owed),
        thousands(stats.pending),
        thousands(stats.running),
        thousands(stats.handled),
        thousands(handled_rate as i64),
        thousands(stats.retries),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stats() -> Stats {
        Stats {
            target: 5000,
            recorded: 1234,
            kills: 1,
            handled_rates: vec![0.0, 50.0, 100.0],
            workers: vec![(1, 4242, Some(20)), (2, 0, None)],
            ..Stats::default()
        }
    }

    #[test]
    fn no_line_is_wider_than_the_terminal() {
        for width in [0, 20, 40, 80] {
            let lines = stats().lines(false, width);
            assert!(lines.iter().all(|line| line.chars().count() <= width.max(13)), "{lines:#?}");
        }
    }

    #[test]
    fn the_chart_scales_with_the_rate_and_color_is_optional() {
        assert_eq!(chart(&[0.0, 50.0, 100.0]), "▁▅█");
        assert_eq!(chart(&[]), "");
        assert!(!stats().lines(false, 80).concat().contains('\x1b'));
        assert!(stats().lines(true, 80).concat().contains('\x1b'));
    }
}
