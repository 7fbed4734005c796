//! `postrider up`: a development server on a private, persistent PostgreSQL.
//!
//! PostgreSQL never outlives this process. If it is not available or the directory is unusable, the
//! command says what to install or change and exits with code 2.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use postrider_embedded::{PrivateServer, ServerOptions, StartError};

use super::context::Context;
use super::failure::Failure;
use super::serve::{self, EngineArgs, Serving};
use super::signals::Signals;
use super::web::WebArgs;
use super::webhooks::WebhookArgs;
use crate::database_url::DatabaseUrl;

const AFTER_HELP: &str = "\
Starts PostgreSQL on 127.0.0.1 with a random password, installs the schema,
prints the URL, and runs the relay until stopped. The data is kept for the next
`up` with the same directory. DATABASE_URL is ignored and --database-url is
rejected; use `postrider serve` to run on your own database.

Examples:
  postrider up
  postrider up --data-dir ./dev-data --port 54321
  postrider up --json > up.json &            # scripts can read the URL from the file";

/// Arguments of `up`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The directory for the data, the password and the log. [default: postrider/up in
    /// $XDG_DATA_HOME or ~/.local/share; /var/lib/postrider/up for root]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// The port on 127.0.0.1. [default: any free one]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    #[command(flatten)]
    engine: EngineArgs,
    #[command(flatten)]
    webhooks: WebhookArgs,
    #[command(flatten)]
    web: WebArgs,
}

pub(super) async fn run(mut args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let signals = Signals::new();
    let directory = match args.data_dir.take() {
        Some(directory) => directory,
        None => default_directory()?,
    };
    let mut options = ServerOptions::new().directory(&directory);
    if let Some(port) = args.port {
        options = options.port(port);
    }
    eprintln!("starting PostgreSQL in {}", directory.display());
    let server = PrivateServer::start(options).await.map_err(start_failure)?;
    let url = server.url();
    let context = context.with_url(DatabaseUrl::private(&server));
    let serving = match start(&mut args, &directory, &context).await {
        Ok(serving) => serving,
        Err(failure) => {
            // Report the original failure, even if stopping fails too.
            let _ = server.stop().await;
            return Err(failure);
        }
    };
    let printed = serve::ready(&context, Some(&url), &format!("DATABASE_URL={url}"), &serving);
    let ended = match printed {
        Ok(()) => serving.run(signals).await,
        Err(failure) => {
            serving.shutdown().await;
            Err(failure)
        }
    };
    server.stop().await.map_err(Failure::operation)?;
    ended.map(|()| ExitCode::SUCCESS)
}

/// Starts the engine, using the data directory's master key unless one was given.
async fn start(args: &mut Args, directory: &Path, context: &Context) -> Result<Serving, Failure> {
    if let Some(key) = args.webhooks.for_development(directory)? {
        eprintln!(
            "for `postrider endpoints`: POSTRIDER_WEBHOOK_ALLOW=127.0.0.1 \
             POSTRIDER_MASTER_KEY_FILE={}",
            key.display()
        );
    }
    serve::start(&args.engine, &args.webhooks, &args.web, true, context).await
}

/// Rejects `--database-url`, because silently using a different database would be surprising.
pub(super) fn database_url_rejected() -> Failure {
    Failure::usage("`up` starts its own PostgreSQL and does not accept --database-url")
        .hint("to run the relay on that database: postrider serve --migrate --database-url URL")
}

/// Returns the default data directory.
fn default_directory() -> Result<PathBuf, Failure> {
    if nix::unistd::geteuid().is_root() {
        // PostgreSQL runs as another user, who cannot access root's home directory.
        return Ok(PathBuf::from("/var/lib/postrider/up"));
    }
    let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty());
    let share = set("XDG_DATA_HOME").map(PathBuf::from);
    let share = share.or_else(|| Some(PathBuf::from(set("HOME")?).join(".local/share")));
    share.map(|share| share.join("postrider/up")).ok_or_else(|| {
        Failure::usage("no home directory found for the data").hint("pass --data-dir DIR")
    })
}

fn start_failure(error: StartError) -> Failure {
    let mut message = error.to_string();
    let mut source = std::error::Error::source(&error);
    while let Some(cause) = source {
        message.push_str(&format!(": {cause}"));
        source = cause.source();
    }
    Failure::usage(message)
}
