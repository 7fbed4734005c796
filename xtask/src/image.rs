//! `cargo xtask image`: tests the runtime stage of `deploy/Dockerfile` without a container engine.
//!
//! `debootstrap` stands in for the base image and `chroot` for the container, so the task needs
//! root. An instruction that it cannot replay is an error, never skipped.

use crate::package;
use crate::process::{announce, command, run as run_command};
use anyhow::{Context as _, bail, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, geteuid};
use postrider_embedded::{PrivateServer, ServerOptions};
use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;
use tokio::time::timeout;

const DOCKERFILE: &str = "deploy/Dockerfile";
/// The output of `cargo xtask package`, which stands in for the stage `program`.
const PORTABLE: &str = "target/portable";
const IMAGE: &str = "target/image";
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// How long the server may take to start and to stop.
const LIMIT: Duration = Duration::from_secs(120);

/// The last stage of a Dockerfile.
#[derive(Debug, Default)]
struct Stage {
    suite: String,
    scripts: Vec<String>,
    /// The source and destination of each copy from the stage `program`.
    copies: Vec<(String, String)>,
    user: String,
    variables: Vec<String>,
    /// `ENTRYPOINT` followed by `CMD`.
    command: Vec<String>,
}

impl Stage {
    fn parse(dockerfile: &str) -> anyhow::Result<Self> {
        let text = dockerfile.replace("\\\n", " ");
        let (_, text) = text.rsplit_once("\nFROM debian:").context("the base is not Debian")?;
        let (suite, text) = text.split_once("-slim\n").context("the base is not slim")?;

        let mut stage = Self { suite: suite.to_owned(), ..Self::default() };
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            match line.split_once(' ').unwrap_or_default() {
                ("RUN", script) if stage.user.is_empty() => stage.scripts.push(script.to_owned()),
                ("COPY", paths) => {
                    let paths = paths.strip_prefix("--from=program /");
                    let paths = paths.and_then(|paths| paths.split_once(' '));
                    let (from, to) = paths.with_context(|| format!("cannot replay {line}"))?;
                    stage.copies.push((from.to_owned(), to.to_owned()));
                }
                ("USER", user) => stage.user = user.to_owned(),
                ("ENV", pairs) => stage.variables.extend(pairs.split_whitespace().map(Into::into)),
                ("ENTRYPOINT" | "CMD", words) => {
                    stage.command.extend(serde_json::from_str::<Vec<String>>(words)?);
                }
                ("EXPOSE", _) | ("STOPSIGNAL", "SIGTERM") => {}
                _ => bail!("this instruction of deploy/Dockerfile cannot be replayed: {line}"),
            }
        }

        Ok(stage)
    }

    async fn assemble(&self) -> anyhow::Result<()> {
        // An interrupted debootstrap may have left file systems mounted.
        run_command(command("rm", &["-rf", "--one-file-system", IMAGE])).await?;
        let mut bootstrap = command("debootstrap", &["--variant=minbase", &self.suite, IMAGE]);
        bootstrap.stdout(Stdio::null());
        run_command(bootstrap).await.context("the task needs debootstrap and a Debian mirror")?;

        // A container engine supplies this file too.
        fs::copy("/etc/hosts", format!("{IMAGE}/etc/hosts"))?;
        for script in &self.scripts {
            let mut step = command("chroot", &[IMAGE, "sh", "-c", script]);
            step.env("PATH", PATH).env_remove("TMPDIR");
            run_command(step).await?;
        }

        for (from, to) in &self.copies {
            let from = format!("{PORTABLE}/{from}");
            let to = format!("{IMAGE}{to}");
            run_command(command("cp", &["-R", &from, &to])).await?;
        }

        Ok(())
    }

    /// Builds the image's command, with its user and environment but on a free local port.
    fn container(&self, url: &str) -> Command {
        let mut container = command("chroot", &["--userspec", &self.user, IMAGE]);
        container.args(&self.command).env_clear().env("PATH", PATH);
        container.envs(self.variables.iter().filter_map(|pair| pair.split_once('=')));
        container.env("DATABASE_URL", url).env("POSTRIDER_LISTEN", "127.0.0.1:0");
        container.stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true);
        container
    }

    async fn check(&self, url: &str) -> anyhow::Result<()> {
        announce("the program finds the system's CA certificates");
        // It loads them before it learns that the private server has no TLS.
        let output = self.container(url).env("PGSSLROOTCERT", "system").output().await?;
        let error = String::from_utf8_lossy(&output.stderr);
        ensure!(error.contains("does not offer TLS"), "with sslrootcert=system: {error}");

        announce("the program has the sinks that the default build omits");
        for sink in ["kafka", "pubsub", "sns", "sqs"] {
            let mut list = command("chroot", &["--userspec", &self.user, IMAGE, "postrider"]);
            list.args(["subscriptions", "sinks", sink]).stdout(Stdio::null());
            list.env_clear().env("PATH", PATH);
            run_command(list).await?;
        }

        announce("the server starts with an OTLP endpoint, and stops on SIGTERM");
        let collector = std::net::TcpListener::bind("127.0.0.1:0")?;
        let endpoint = format!("http://{}", collector.local_addr()?);
        let mut child = self.container(url).env("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint).spawn()?;
        let mut lines = BufReader::new(child.stdout.take().context("no output")?).lines();
        eprintln!("{}", lines.next_line().await?.context("the server did not start")?);
        kill(Pid::from_raw(child.id().context("the server exited")?.try_into()?), Signal::SIGTERM)?;
        let status = child.wait().await?;
        ensure!(status.success(), "the server exited with {status}");
        Ok(())
    }
}

/// Assembles the image around `program`, or around the packaged program, and runs it.
///
/// # Errors
///
/// When a step fails, or the server does not work in the image. The directory is then kept.
pub(crate) async fn run(program: Option<&str>) -> anyhow::Result<()> {
    ensure!(geteuid().is_root(), "`cargo xtask image` uses chroot, so it must run as root");
    let stage = Stage::parse(&fs::read_to_string(DOCKERFILE)?)?;

    if program.is_some() || !Path::new(PORTABLE).is_dir() {
        let mut arguments = vec!["program".to_owned()];
        arguments.extend(program.map(|path| format!("--program={path}")));
        package::build(&arguments).await?;
    }

    stage.assemble().await?;
    let server = PrivateServer::start(ServerOptions::fast_and_unsafe()).await?;
    timeout(LIMIT, stage.check(&server.url())).await.context("the server hangs")??;

    server.stop().await?;
    run_command(command("rm", &["-rf", "--one-file-system", IMAGE])).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_image_installs_certificates_and_runs_the_server_without_root() {
        let stage = Stage::parse(include_str!("../../deploy/Dockerfile")).unwrap();
        assert!(stage.scripts.iter().any(|script| script.contains(" ca-certificates ")));
        assert_eq!(stage.copies[0], ("postrider".into(), "/usr/local/bin/postrider".into()));
        assert_eq!(stage.user, "65534:65534");
        assert_eq!(stage.command, ["postrider", "serve", "--migrate"]);
    }

    #[test]
    fn the_compose_file_keeps_the_password_out_of_urls_and_checks_health_over_tcp() {
        let compose = include_str!("../../deploy/compose.yml");
        assert!(compose.contains("PGPASSWORD: ${POSTGRES_PASSWORD}\n"));
        assert!(compose.contains(r#""pg_isready", "--host", "127.0.0.1""#));
    }
}
