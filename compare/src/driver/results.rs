//! The samples of all rounds, and the tables of their medians and ranges.

use crate::metric::{Metric, Sample, Table, dagger, number};
use crate::systems::{Fanout, Receiver, Role, System};

/// The peer that the everyday cost of each variant of Postrider is measured against.
const EVERYDAY_PEER: &str = "graphile-worker-node";
/// The peers that the speed of Postrider for Rust is measured against one by one.
const SPEED_PEERS: [&str; 2] = ["pgmq", "river"];

/// The rounds of one metric and system.
pub struct Summary {
    pub median: f64,
    pub min: f64,
    pub max: f64,
    is_cut: bool,
    is_behind: bool,
}

impl Summary {
    /// Returns the median, with an asterisk if a run was cut short, or a dagger if one fell behind.
    pub fn label(&self) -> String {
        number(self.median) + if self.is_cut { "*" } else { "" } + dagger(self.is_behind)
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

    /// Returns the report, in which the fan-out and each everyday load have tables of their own.
    pub fn markdown(&self) -> String {
        let mut text = format!("PostgreSQL {}\n\n", self.postgres);
        for metrics in self.metrics().chunk_by(|a, b| a.table() == b.table()) {
            text += &format!("{}\n", self.table(metrics));
        }

        text += "Medians and ranges. An asterisk means that the time limit cut a run short.\n";
        if self.systems.iter().flat_map(|(_, samples)| samples).any(|sample| sample.is_behind) {
            text += "A dagger means that a system did not keep up at its default settings.\n";
        }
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
                for (title, peers) in self.peer_groups(system, metrics[0].table()) {
                    let ratios = metrics.iter().map(|metric| self.ratio(samples, *metric, &peers));
                    text += &row(&format!("{} ÷ {title}", system.name), "", ratios);
                }
            }
        }
        text
    }

    /// Returns the title and the members of each group of peers that `ours` is measured against.
    fn peer_groups(&self, ours: &System, table: Table) -> Vec<(String, Vec<&'static str>)> {
        let group = |title: &str, is_member: &dyn Fn(&System) -> bool| {
            let systems = self.systems.iter().map(|(system, _)| *system);
            let peers = systems.filter(|system| system.role == Role::Peer && is_member(system));
            (title.to_owned(), peers.map(|peer| peer.name).collect::<Vec<_>>())
        };

        let mut groups = match ours.language() {
            _ if matches!(table, Table::Everyday(_)) => {
                vec![group("best peer with a history", &|peer| peer.keeps_history)]
            }
            _ if matches!(table, Table::Listener | Table::Kafka(_) | Table::Soak) => Vec::new(),
            Some(name) => {
                vec![group(&format!("best {name} peer"), &|peer| peer.language() == Some(name))]
            }
            None => vec![
                group("best peer", &|_| true),
                group("best peer without cursors", &|peer| peer.fanout != Fanout::Cursors),
            ],
        };
        groups.dedup_by(|(_, a), (_, b)| a == b);

        let (_, single) = group("", &|peer| has_own_ratio(ours, peer, table));
        groups.extend(single.into_iter().map(|name| (name.to_owned(), vec![name])));
        groups.retain(|(_, peers)| !peers.is_empty());
        groups
    }

    fn ratio(&self, samples: &[Sample], metric: Metric, peers: &[&str]) -> String {
        let best = self.ranking(metric).into_iter().find(|(peer, _)| peers.contains(&peer.name));
        match (summarize(samples, metric), best) {
            (Some(ours), Some((_, best))) if !metric.is_noise(best.median) => {
                let mark = dagger(ours.is_behind || best.is_behind);
                format!("{:.2}{mark}", ours.median / best.median)
            }
            _ => "–".to_owned(),
        }
    }
}

/// Returns whether a table has a row for the ratio of `ours` to this one peer.
fn has_own_ratio(ours: &System, peer: &System, table: Table) -> bool {
    let fan_out_alike = ours.fanout == Fanout::Deliveries
        && peer.fanout == ours.fanout
        && peer.receiver().is_none();
    match table {
        Table::Speed => {
            fan_out_alike || (ours.language().is_none() && SPEED_PEERS.contains(&peer.name))
        }
        Table::Fanout => fan_out_alike,
        Table::Everyday(_) => peer.name == EVERYDAY_PEER,
        Table::Listener => peer.receiver() == Some(Receiver::Listener),
        Table::Kafka(_) => peer.receiver() == Some(Receiver::Kafka),
        Table::Soak => false,
    }
}

fn summarize(samples: &[Sample], metric: Metric) -> Option<Summary> {
    let samples = samples.iter().filter(|sample| sample.metric == metric);
    let values: Vec<f64> = samples.clone().map(|sample| sample.value).collect();
    (!values.is_empty()).then(|| Summary {
        median: quantile(&values, 0.5),
        min: quantile(&values, 0.0),
        max: quantile(&values, 1.0),
        is_behind: samples.clone().any(|sample| sample.is_behind),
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::case::{Case, Keys, Link};
    use crate::metric::{Figure, Load, Usage};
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
    fn an_everyday_cost_is_measured_against_graphile_worker_and_the_best_peer_with_a_history() {
        let systems: [(&str, &[f64]); 5] = [
            ("postrider-python", &[2.0]),
            (EVERYDAY_PEER, &[0.5]),
            ("river", &[4.0]),
            ("pgqueuer", &[8.0]),
            ("sql", &[1.0]),
        ];
        let text = results(Metric::Everyday(Load::Idle, Usage::Statements), &systems).markdown();
        for ratio in ["÷ graphile-worker-node |  | 4.00 |", "with a history |  | 0.50 |"] {
            assert!(text.contains(ratio), "{text}");
        }
    }

    #[test]
    fn a_peer_that_fell_behind_is_marked_and_so_is_the_ratio_to_it() {
        let metric = Metric::Everyday(Load::JobsPerSecond(20), Usage::ServerTime);
        let mut results = results(metric, &[("pg-boss", &[8.0]), ("postrider-jobs", &[2.0])]);
        results.add(results.systems[0].0, vec![metric.sample(8.0).behind(true)]);

        let text = results.markdown();
        for part in ["| pg-boss | yes | 8.0† |", "| 0.25† |", "A dagger"] {
            assert!(text.contains(part), "{text}");
        }
    }

    #[test]
    fn a_drain_is_also_measured_against_river() {
        let systems: [(&str, &[f64]); 2] = [("postrider-jobs", &[6.0]), ("river", &[4.0])];
        let text = results(Metric::Drain, &systems).markdown();
        assert!(text.contains("÷ river |  | 1.50 |"), "{text}");
    }

    #[test]
    fn each_case_of_kafka_has_a_table_with_the_ratio_to_each_relay() {
        let systems: [(&str, &[f64]); 3] = [
            ("postrider-kafka-ordered", &[6.0]),
            ("debezium", &[4.0]),
            ("hand-written-relay", &[8.0]),
        ];
        let backlog = |link| {
            Metric::Kafka(Case { link, keys: Keys::Zipf, ..Case::DEFAULT }, Figure::BacklogRate)
        };
        let mut results = results(backlog(Link::Direct), &systems);
        results.add(results.systems[0].0, vec![backlog(Link::Far).sample(3.0)]);

        let text = results.markdown();
        for part in [
            "÷ debezium |  | 1.50 |\n",
            "÷ hand-written-relay |  | 0.75 |\n",
            "| history | Kafka far zipf, backlog, events/s |\n",
        ] {
            assert!(text.contains(part), "{text}");
        }
    }

    #[test]
    fn a_run_that_was_cut_short_is_marked() {
        let samples = [Metric::Drain.sample(20.0), Metric::Drain.sample(10.0).cut(true)];
        assert_eq!(cell(&samples, Metric::Drain), "15* (10–20)");
    }
}
