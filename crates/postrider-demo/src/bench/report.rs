//! Benchmark output: metrics with their targets, and each round's raw figures. With `--json`, the
//! report is the last line on standard output.

use serde::Serialize;
use serde_json::Value;

/// Whether higher or lower values are better.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Better {
    Higher,
    Lower,
}

/// A measured value and its target (`bar`).
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Metric {
    name: &'static str,
    value: f64,
    bar: f64,
    better: Better,
    met: bool,
}

impl Metric {
    /// Creates a metric for which higher is better.
    pub(crate) fn at_least(name: &'static str, value: f64, bar: f64) -> Self {
        Self { name, value, bar, better: Better::Higher, met: value >= bar }
    }

    /// Creates a metric for which lower is better.
    pub(crate) fn at_most(name: &'static str, value: f64, bar: f64) -> Self {
        Self { name, value, bar, better: Better::Lower, met: value <= bar }
    }
}

/// The outcome of one bench.
#[derive(Debug, Serialize)]
pub(crate) struct Report {
    pub(crate) name: &'static str,
    pub(crate) metrics: Vec<Metric>,
    pub(crate) rounds: Vec<Value>,
}

impl Report {
    /// Returns whether every target is met.
    pub(crate) fn met(&self) -> bool {
        self.metrics.iter().all(|metric| metric.met)
    }

    /// Prints the report, as one JSON line or as a table.
    pub(crate) fn print(&self, json: bool) {
        if json {
            let line =
                serde_json::to_string(self).expect("a report has only finite numbers and strings");
            println!("{line}");
            return;
        }

        for round in &self.rounds {
            println!("  {round}");
        }

        for metric in &self.metrics {
            let sign = match metric.better {
                Better::Higher => "≥",
                Better::Lower => "≤",
            };
            let word = if metric.met { "met" } else { "NOT met" };
            println!("{:32} {:>10.3}   {sign} {:<8} {word}", metric.name, metric.value, metric.bar);
        }
    }
}

/// Returns the median, or zero for an empty input.
pub(crate) fn median(figures: impl IntoIterator<Item = f64>) -> f64 {
    let mut figures: Vec<f64> = figures.into_iter().collect();
    figures.sort_by(f64::total_cmp);
    match figures.len() {
        0 => 0.0,
        length if length % 2 == 1 => figures[length / 2],
        length => f64::midpoint(figures[length / 2 - 1], figures[length / 2]),
    }
}

/// Returns the value below which `part` (0.0 to 1.0) of the figures lie.
pub(crate) fn percentile(figures: &[f64], part: f64) -> f64 {
    let mut sorted = figures.to_vec();
    sorted.sort_by(f64::total_cmp);
    let last = sorted.len().saturating_sub(1);
    let index = ((sorted.len() as f64 * part).ceil() as usize).saturating_sub(1).min(last);
    sorted.get(index).copied().unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn median_and_percentile_follow_the_standard_definitions() {
        assert!((median([3.0, 1.0, 2.0]) - 2.0).abs() < f64::EPSILON);
        assert!((median([4.0, 1.0, 2.0, 3.0]) - 2.5).abs() < f64::EPSILON);
        let hundred: Vec<f64> = (1..=100).map(f64::from).collect();
        assert!((percentile(&hundred, 0.99) - 99.0).abs() < f64::EPSILON);
        assert!((percentile(&hundred, 0.5) - 50.0).abs() < f64::EPSILON);
    }

    #[test]
    fn a_missed_target_fails_the_report() {
        let metrics = vec![Metric::at_least("a", 0.5, 0.6), Metric::at_most("b", 1.0, 2.0)];
        assert!(!Report { name: "x", metrics, rounds: Vec::new() }.met());
    }
}
