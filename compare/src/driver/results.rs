//! The samples of all rounds, and the tables of their medians and ranges.

use std::fmt;

use crate::systems::{Fanout, Role, System};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Metric {
    WriteRatio,
    WriteRate,
    Batches,
    Drain,
    Stream,
    Snapshot,
    Steps,
    Children,
    LatencyP50,
    LatencyP99,
    // The fan-out, with its number of subscribers.
    Deliveries(u32),
    ServerTime(u32),
    Wal(u32),
    FurtherWal,
}

impl Metric {
    pub fn title(self) -> String {
        match self {
            Self::WriteRatio => "write ÷ bare insert".to_owned(),
            Self::WriteRate => "writes/s".to_owned(),
            Self::Batches => "batches, jobs/s".to_owned(),
            Self::Drain => "drain, jobs/s".to_owned(),
            Self::Stream => "stream, jobs/s".to_owned(),
            Self::Snapshot => "snapshot, jobs/s".to_owned(),
            Self::Steps => "three steps, jobs/s".to_owned(),
            Self::Children => "ten children, parents/s".to_owned(),
            Self::LatencyP50 => "p50, ms".to_owned(),
            Self::LatencyP99 => "p99, ms".to_owned(),
            Self::Deliveries(subscribers) => format!("to {subscribers}, deliveries/s"),
            Self::ServerTime(subscribers) => format!("to {subscribers}, server µs/event"),
            Self::Wal(subscribers) => format!("to {subscribers}, WAL bytes/event"),
            Self::FurtherWal => "further subscriber, WAL bytes/event".to_owned(),
        }
    }

    pub fn is_latency(self) -> bool {
        matches!(self, Self::LatencyP50 | Self::LatencyP99)
    }

    pub fn is_cost(self) -> bool {
        matches!(self, Self::ServerTime(_) | Self::Wal(_) | Self::FurtherWal)
    }

    fn is_of_fanout(self) -> bool {
        self.is_cost() || matches!(self, Self::Deliveries(_))
    }

    pub fn sample(self, value: f64) -> Sample {
        Sample { metric: self, value, is_cut: false }
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Sample {
    metric: Metric,
    value: f64,
    /// The time limit ended the run early.
    is_cut: bool,
}

impl Sample {
    pub fn cut(self, is_cut: bool) -> Self {
        Self { is_cut, ..self }
    }
}

impl fmt::Display for Sample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.metric.title(), number(self.value))
    }
}

/// The rounds of one metric and system.
pub struct Summary {
    pub median: f64,
    pub min: f64,
    pub max: f64,
    is_cut: bool,
}

impl Summary {
    /// Returns the median, with an asterisk if a run was cut short.
    pub fn label(&self) -> String {
        number(self.median) + if self.is_cut { "*" } else { "" }
    }
}

pub struct Results {
    pub postgres: String,
    /// Lines to print below the tables.
    pub notes: Vec<String>,
    systems: Vec<(&'static System, Vec<Sample>)>,
}

impl Results {
    pub fn new(postgres: String) -> Self {
        Self { postgres, notes: Vec::new(), systems: Vec::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.systems.is_empty()
    }

    pub fn add(&mut self, system: &'static System, samples: Vec<Sample>) {
        match self.systems.iter_mut().find(|(known, _)| known.name == system.name) {
            Some((_, known)) => known.extend(samples),
            None => self.systems.push((system, samples)),
        }
    }

    /// Returns the metrics that were measured.
    pub fn metrics(&self) -> Vec<Metric> {
        let samples = self.systems.iter().flat_map(|(_, samples)| samples);
        let mut metrics: Vec<Metric> = samples.map(|sample| sample.metric).collect();
        metrics.sort();
        metrics.dedup();
        metrics
    }

    /// Returns the systems that have a result for `metric`, the best first.
    pub fn ranking(&self, metric: Metric) -> Vec<(&'static System, Summary)> {
        let summaries = self.systems.iter();
        let mut ranking: Vec<_> = summaries
            .filter_map(|(system, samples)| Some((*system, summarize(samples, metric)?)))
            .collect();
        ranking.sort_by(|(_, a), (_, b)| a.median.total_cmp(&b.median));
        if !metric.is_latency() && !metric.is_cost() {
            ranking.reverse();
        }
        ranking
    }

    /// Returns the report, in which the fan-out has a table of its own.
    pub fn markdown(&self) -> String {
        let (fanout, others): (Vec<_>, Vec<_>) =
            self.metrics().into_iter().partition(|metric| metric.is_of_fanout());
        let mut text = format!("PostgreSQL {}\n\n", self.postgres);
        for metrics in [others, fanout].iter().filter(|metrics| !metrics.is_empty()) {
            text += &format!("{}\n", self.table(metrics));
        }
        text += "Medians and ranges. An asterisk means that the time limit cut a run short.\n";
        self.notes.iter().fold(text, |text, note| text + note + "\n")
    }

    /// Returns the table of the systems with these metrics, and Postrider's ratios to its peers.
    fn table(&self, metrics: &[Metric]) -> String {
        let mut text = row("system", "history", metrics.iter().map(|metric| metric.title()));
        text += &row("---", "---", metrics.iter().map(|_| "--:".to_owned()));
        let systems = (self.systems.iter())
            .filter(|(_, samples)| samples.iter().any(|sample| metrics.contains(&sample.metric)));
        for (system, samples) in systems.clone() {
            let history = if system.keeps_history { "yes" } else { "no" };
            text += &row(system.name, history, metrics.iter().map(|metric| cell(samples, *metric)));
        }
        for (system, samples) in systems {
            if system.role == Role::Postrider {
                for (title, peers) in self.peer_groups(system) {
                    let ratios = metrics.iter().map(|metric| self.ratio(samples, *metric, &peers));
                    text += &row(&format!("{} ÷ {title}", system.name), "", ratios);
                }
            }
        }
        text
    }

    /// Returns the title and the members of each group of peers that `ours` is measured against.
    fn peer_groups(&self, ours: &System) -> Vec<(String, Vec<&'static str>)> {
        let group = |title: &str, is_member: &dyn Fn(&System) -> bool| {
            let systems = self.systems.iter().map(|(system, _)| *system);
            let peers = systems.filter(|system| system.role == Role::Peer && is_member(system));
            (title.to_owned(), peers.map(|peer| peer.name).collect::<Vec<_>>())
        };
        let mut groups = match ours.language() {
            Some(name) => {
                vec![group(&format!("best {name} peer"), &|peer| peer.language() == Some(name))]
            }
            None => vec![
                group("best peer", &|_| true),
                group("best peer without cursors", &|peer| peer.fanout != Fanout::Cursors),
            ],
        };
        groups.dedup_by(|(_, a), (_, b)| a == b);
        // Systems that do the same kind of fan-out are also compared one by one.
        if ours.fanout == Fanout::Deliveries {
            let (_, alike) = group("", &|peer| peer.fanout == ours.fanout);
            groups.extend(alike.into_iter().map(|name| (name.to_owned(), vec![name])));
        }
        groups.retain(|(_, peers)| !peers.is_empty());
        groups
    }

    fn ratio(&self, samples: &[Sample], metric: Metric, peers: &[&str]) -> String {
        let best = self.ranking(metric).into_iter().find(|(peer, _)| peers.contains(&peer.name));
        match (summarize(samples, metric), best) {
            // A cost below one byte or microsecond is noise.
            (Some(ours), Some((_, best))) if !metric.is_cost() || best.median >= 1.0 => {
                format!("{:.2}", ours.median / best.median)
            }
            _ => "–".to_owned(),
        }
    }
}

fn summarize(samples: &[Sample], metric: Metric) -> Option<Summary> {
    let samples = samples.iter().filter(|sample| sample.metric == metric);
    let values: Vec<f64> = samples.clone().map(|sample| sample.value).collect();
    (!values.is_empty()).then(|| Summary {
        median: quantile(&values, 0.5),
        min: quantile(&values, 0.0),
        max: quantile(&values, 1.0),
        is_cut: samples.into_iter().any(|sample| sample.is_cut),
    })
}

fn cell(samples: &[Sample], metric: Metric) -> String {
    match summarize(samples, metric) {
        Some(summary) if summary.min == summary.max => summary.label(),
        Some(summary) => {
            format!("{} ({}–{})", summary.label(), number(summary.min), number(summary.max))
        }
        None => "–".to_owned(),
    }
}

fn row(name: &str, history: &str, cells: impl Iterator<Item = String>) -> String {
    format!("| {name} | {history} | {} |\n", cells.collect::<Vec<_>>().join(" | "))
}

/// Returns a quantile of `values`, which must not be empty, interpolating between neighbours.
pub fn quantile(values: &[f64], share: f64) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let place = share * (sorted.len() - 1) as f64;
    let below = sorted[place.floor() as usize];
    let above = sorted[place.ceil() as usize];
    below + (above - below) * place.fract()
}

/// Rounds to two or three digits, since the noise is larger than that.
fn number(value: f64) -> String {
    match value {
        ..0.995 => format!("{value:.2}"),
        ..9.95 => format!("{value:.1}"),
        ..999.5 => format!("{value:.0}"),
        _ => format!("{:.1}k", value / 1000.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems::SYSTEMS;

    fn results(metric: Metric, systems: &[(&str, &[f64])]) -> Results {
        let mut results = Results::new("15".to_owned());
        for (name, values) in systems {
            let system = SYSTEMS.iter().find(|system| system.name == *name).expect("it is known");
            for value in *values {
                results.add(system, vec![metric.sample(*value)]);
            }
        }
        results
    }

    #[test]
    fn a_cell_has_the_median_and_the_range() {
        let text = results(Metric::Drain, &[("awa", &[9000.0, 800.0, 2500.0])]).markdown();
        assert!(text.contains("| awa | yes | 2.5k (800–9.0k) |"), "{text}");
    }

    #[test]
    fn the_best_peer_has_the_highest_rate_or_the_lowest_latency_and_is_never_the_baseline() {
        let systems: [(&str, &[f64]); 4] =
            [("postrider-jobs", &[4.0]), ("awa", &[2.0]), ("pgmq", &[8.0]), ("sql", &[16.0])];
        for (metric, ratio) in [(Metric::Drain, "0.50"), (Metric::LatencyP50, "2.00")] {
            let text = results(metric, &systems).markdown();
            assert!(text.contains(&format!("÷ best peer |  | {ratio} |")), "{text}");
        }
    }

    #[test]
    fn a_cost_is_measured_against_the_cheapest_peer_with_and_without_cursors_and_against_pgmq() {
        let systems: [(&str, &[f64]); 4] =
            [("postrider-batched", &[4.0]), ("pgq", &[2.0]), ("awa", &[8.0]), ("pgmq", &[16.0])];
        let text = results(Metric::Wal(10), &systems).markdown();
        for ratio in ["best peer |  | 2.00", "without cursors |  | 0.50", "÷ pgmq |  | 0.25"] {
            assert!(text.contains(ratio), "{text}");
        }
    }

    #[test]
    fn a_package_is_measured_against_the_peers_of_its_language() {
        let systems: [(&str, &[f64]); 3] =
            [("postrider-python", &[4.0]), ("pgqueuer", &[2.0]), ("pg-boss", &[8.0])];
        let text = results(Metric::Drain, &systems).markdown();
        assert!(text.contains("÷ best Python peer |  | 2.00 |"), "{text}");
    }

    #[test]
    fn a_run_that_was_cut_short_is_marked() {
        let samples = [Metric::Drain.sample(20.0), Metric::Drain.sample(10.0).cut(true)];
        assert_eq!(cell(&samples, Metric::Drain), "15* (10–20)");
    }
}
