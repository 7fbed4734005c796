//! Installs other versions of brokers than the system's, for the long tier's suite of faults.
//!
//! Each goes into a directory of its own, and changes nothing else on the machine.

use super::detect::program;
use crate::process::{command, output, run};
use anyhow::{Context as _, ensure};
use std::path::{Path, PathBuf};

/// Has a directory for each broker. `crates/postrider-sinks/tests/it/faults` looks there.
const BROKERS: &str = "target/ci-tools/brokers";
/// The file whose content names the package that is completely installed in its directory.
const MARK: &str = "installed";

/// One version of a broker.
#[derive(Debug, Clone, Copy)]
struct Broker {
    /// The name of its directory.
    name: &'static str,
    origin: Origin,
}

#[derive(Debug, Clone, Copy)]
enum Origin {
    /// A package of conda-forge, with its version.
    Conda(&'static str),
    /// A package of a Debian release, which must run without its dependencies.
    Debian { release: &'static str, package: &'static str },
}

const fn conda(name: &'static str, package: &'static str) -> Broker {
    Broker { name, origin: Origin::Conda(package) }
}

const fn nats(name: &'static str, release: &'static str) -> Broker {
    Broker { name, origin: Origin::Debian { release, package: "nats-server" } }
}

/// The oldest supported version of each broker, the newest to be had, and those that differ from
/// both. Kafka's come from Maven, and the oldest Mosquitto is the system's.
const ALL: [Broker; 8] = [
    nats("nats-oldest", "bookworm"),
    nats("nats-2.10", "trixie"),
    nats("nats-newest", "sid"),
    conda("rabbitmq-oldest", "rabbitmq-server=3.10"),
    conda("rabbitmq-newest", "rabbitmq-server=4.2"),
    conda("redis-oldest", "redis-server=6.2"),
    conda("redis-newest", "redis-server=8.8"),
    conda("mosquitto-newest", "mosquitto=2.0.20"),
];

impl Broker {
    fn directory(self) -> PathBuf {
        Path::new(BROKERS).join(self.name)
    }

    fn mark(self) -> String {
        format!("{:?}", self.origin)
    }

    fn is_installed(self) -> bool {
        std::fs::read_to_string(self.directory().join(MARK)).is_ok_and(|mark| mark == self.mark())
    }

    async fn install(self) -> anyhow::Result<()> {
        let directory = std::path::absolute(self.directory())?;
        if directory.exists() {
            std::fs::remove_dir_all(&directory)?;
        }

        match self.origin {
            Origin::Conda(package) => from_conda(package, &directory).await?,
            Origin::Debian { release, package } => {
                from_debian(release, package, &directory).await?;
            }
        }
        Ok(std::fs::write(directory.join(MARK), self.mark())?)
    }
}

pub(super) fn has_all() -> bool {
    ALL.into_iter().all(Broker::is_installed)
}

/// Installs the brokers that are missing.
pub(super) async fn install() -> anyhow::Result<()> {
    for broker in ALL.into_iter().filter(|broker| !broker.is_installed()) {
        broker.install().await.with_context(|| format!("cannot install {}", broker.name))?;
    }
    Ok(())
}

async fn from_conda(package: &str, directory: &Path) -> anyhow::Result<()> {
    ensure!(program("micromamba"), "it comes from conda-forge, so install micromamba first");

    let mut create = command("micromamba", &["create", "--yes", "--quiet", package]);
    create.args(["--override-channels", "--channel", "conda-forge", "--prefix"]).arg(directory);
    run(create).await
}

/// Unpacks a package from the system's own mirror of Debian.
async fn from_debian(release: &str, package: &str, directory: &Path) -> anyhow::Result<()> {
    let mirrors = ["indextargets", "--format", "$(REPO_URI)", "Label: Debian"];
    let mirrors = output(&mut command("apt-get", &mirrors)).await;
    let mirrors = mirrors.context("it is a package of Debian, which this system is not")?;
    let mirror = mirrors.lines().next().context("apt knows no mirror; run `apt-get update`")?;

    let state = directory.join("apt");
    std::fs::create_dir_all(state.join("lists/partial"))?;
    std::fs::write(state.join("sources.list"), format!("deb {mirror} {release} main\n"))?;

    for action in [&["update"][..], &["download", package]] {
        let mut apt = command("apt-get", &["-qq", "-o", "Dir::Etc::SourceParts=-"]);
        for (option, path) in
            [("Etc::SourceList", "sources.list"), ("State::Lists", "lists"), ("Cache", "")]
        {
            apt.arg("-o").arg(format!("Dir::{option}={}", state.join(path).display()));
        }
        apt.args(action).current_dir(&state);
        run(apt).await?;
    }

    let mut unpack = command("sh", &["-c", "dpkg-deb --extract ./*.deb .."]);
    unpack.current_dir(&state);
    run(unpack).await?;
    Ok(std::fs::remove_dir_all(state)?)
}
