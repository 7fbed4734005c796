//! Runs each workload on each system in turn, on one private server, and reports the results.

mod adapter;
mod case;
mod cost;
mod distance;
mod drawing;
mod kafka;
mod metric;
mod processor;
mod proxy;
mod results;
mod server;
mod statements;
mod systems;
mod workloads;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Parser;
use clap::builder::PossibleValuesParser;

use case::{Case, Keys, Link};
use results::Results;
use server::Server;
use systems::{SYSTEMS, Settings, System};
use workloads::{Lengths, Size, Workload};

/// All but `soak`, which takes an hour.
const USUAL_WORKLOADS: &str =
    "write,drain,stream,snapshot,latency,everyday,fanout,steps,children,listener,kafka";

/// Compares Postrider with other PostgreSQL job queues.
///
/// Set POSTRIDER_POSTGRES_BIN to the directory of the PostgreSQL version that you want.
#[derive(Parser)]
#[command(bin_name = "cargo xtask compare")]
struct Options {
    /// The systems to run [default: all]
    #[arg(long, value_delimiter = ',', value_parser = system_names())]
    systems: Vec<String>,
    /// The workloads to run
    #[arg(long, value_delimiter = ',', default_value = USUAL_WORKLOADS)]
    workloads: Vec<Workload>,
    /// How the keys are spread in `kafka`
    #[arg(long, value_delimiter = ',', default_value = "distinct,triples,zipf,one")]
    keys: Vec<Keys>,
    /// How the relay reaches the database in `kafka`
    #[arg(long, value_delimiter = ',', default_value = "direct")]
    links: Vec<Link>,
    /// The numbers of topics that get each event in `kafka`
    #[arg(long, value_delimiter = ',', default_value = "1")]
    #[arg(value_parser = clap::value_parser!(u8).range(1..=10))]
    sinks: Vec<u8>,
    /// The numbers of Postrider's engines in `kafka`
    #[arg(long, value_delimiter = ',', default_value = "1")]
    #[arg(value_parser = clap::value_parser!(u8).range(1..=5))]
    engines: Vec<u8>,
    /// How often to run everything
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100))]
    rounds: u32,
    /// The jobs or events of a run; twice as many beside a snapshot, and a tenth with steps or as
    /// children
    #[arg(long, default_value_t = 100_000)]
    #[arg(value_parser = clap::value_parser!(u32).range(1000..=10_000_000))]
    jobs: u32,
    /// The time limit for filling or draining a queue; twice as long beside a snapshot, and ten
    /// times with steps or children. Also the length of each phase of `listener` and `kafka`
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u64).range(1..=3600))]
    seconds: u64,
    /// The length of each of the three phases of `everyday`. The worker rests a quarter longer than
    /// that before the idle phase
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=3600))]
    phase_seconds: u64,
    /// The length of `soak`
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(2..=1440))]
    soak_minutes: u64,
    /// Where to write the table and the drawing
    #[arg(long, value_name = "DIRECTORY", default_value = "target/compare")]
    output: PathBuf,
    /// Only list what must be built or installed first
    #[arg(long, hide = true)]
    needs: bool,
}

impl Options {
    /// Returns the chosen workloads, `kafka` once for each of its cases.
    fn runs(&self) -> Vec<(Workload, Case)> {
        let cases = |workload| match workload {
            Workload::Kafka => Case::all(&self.keys, &self.links, &self.sinks, &self.engines),
            _ => vec![Case::DEFAULT],
        };
        let with_cases = |&workload| cases(workload).into_iter().map(move |case| (workload, case));
        self.workloads.iter().flat_map(with_cases).collect()
    }
}

fn system_names() -> PossibleValuesParser {
    PossibleValuesParser::new(SYSTEMS.map(|system| system.name))
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let options = Options::parse();
    let mut systems = SYSTEMS.to_vec();
    if !options.systems.is_empty() {
        systems.retain(|system| options.systems.iter().any(|name| name == system.name));
    }
    let runs = options.runs();
    systems.retain(|system| runs.iter().any(|(workload, case)| workload.suits(*case, system)));
    ensure!(!systems.is_empty(), "no chosen system has a chosen workload; see compare/README.md");
    if options.needs {
        systems.iter().flat_map(|system| system.needs()).for_each(|need| println!("needs {need}"));
        if runs.iter().any(|(_, case)| case.link == Link::Pooler) {
            println!("needs pooler");
        }
        return Ok(());
    }
    for system in &systems {
        system.check().await?;
    }
    std::fs::create_dir_all(&options.output)
        .with_context(|| format!("cannot create {}", options.output.display()))?;
    let mut server = Server::start().await?;
    let mut results = Results::new(server.version());
    let outcome = tokio::select! {
        outcome = run(&options, &systems, &mut server, &mut results) => outcome,
        _ = tokio::signal::ctrl_c() => Err(anyhow::anyhow!("interrupted")),
    };
    server.stop().await?;
    // An interrupted run still reports what it has measured.
    if !results.is_empty() {
        print!("{}", results.markdown());
        for (name, text) in
            [("results.md", results.markdown()), ("results.svg", drawing::svg(&results))]
        {
            let path = options.output.join(name);
            std::fs::write(&path, text)
                .with_context(|| format!("cannot write {}", path.display()))?;
            eprintln!("wrote {}", path.display());
        }
    }
    outcome
}

/// Runs the rounds. A system that fails does not stop the others.
async fn run(
    options: &Options,
    chosen: &[&'static System],
    server: &mut Server,
    results: &mut Results,
) -> Result<()> {
    let size = Size { jobs: options.jobs, time: Duration::from_secs(options.seconds) };
    let lengths = Lengths {
        phase: Duration::from_secs(options.phase_seconds),
        soak: Duration::from_secs(options.soak_minutes * 60),
    };
    let mut systems = Vec::new();
    for &system in chosen {
        if let Some(obstacle) = server.obstacle(system).await? {
            let note = format!("Skipped {}: {obstacle}.", system.name);
            eprintln!("{note}");
            results.notes.push(note);
            continue;
        }
        server
            .install(system, 1, Settings::Tuned)
            .await
            .with_context(|| format!("cannot install {}", system.name))?;
        systems.push(system);
    }
    ensure!(!systems.is_empty(), "none of the chosen systems can run");
    let mut failures = Vec::new();
    for round in 1..=options.rounds {
        for (workload, case) in options.runs() {
            for system in systems.iter().filter(|system| workload.suits(case, system)) {
                let label = match workload {
                    Workload::Kafka => format!("round {round}, Kafka {case}, {}", system.name),
                    _ => format!("round {round}, {workload:?}, {}", system.name),
                };
                match workload.run(case, system, server, size, lengths).await {
                    Ok(samples) => {
                        let texts: Vec<String> = samples.iter().map(ToString::to_string).collect();
                        eprintln!("{label}: {}", texts.join("; "));
                        results.add(system, samples);
                    }
                    Err(error) => {
                        eprintln!("{label}: {error:#}");
                        failures.push(label);
                    }
                }
            }
        }
        // A machine that speeds up or slows down then favours nobody.
        systems.reverse();
    }
    if !failures.is_empty() {
        bail!("these runs failed and are missing from the results: {}", failures.join("; "));
    }
    Ok(())
}
