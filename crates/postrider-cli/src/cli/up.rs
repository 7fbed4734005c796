//! `postrider up`: a development server on a private, persistent PostgreSQL.
//!
//! PostgreSQL never outlives this process. If it is not available or the directory is unusable, the
//! command says what to install or change and exits with code 2.

mod ports;

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use postrider_embedded::{PrivateServer, ServerOptions, StartError};

use self::ports::Ports;
use super::context::Context;
use super::discovery::Announcement;
use super::failure::Failure;
use super::serve::{self, EngineArgs, Serving};
use super::signals::Signals;
use super::web::WebArgs;
use super::webhooks::WebhookArgs;
use crate::database_url::DatabaseUrl;

const AFTER_HELP: &str = "\
Starts PostgreSQL on 127.0.0.1 with a random password, installs the schema,
prints the URL, and runs the relay until stopped. The data, the ports and the
master key are kept for the next `up` with the same data directory.

Commands in the same working directory use this server unless they are given a
database. `up` itself ignores DATABASE_URL and rejects --database-url; use
`postrider serve` to run on your own database.

Examples:
  postrider up
  postrider up --data-dir ./dev-data --port 54321
  postrider up --json > up.json &            # scripts can read the URL from the file";

/// Arguments of `up`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The directory for the data, the password and the log. [default: postrider/up in
    /// $XDG_DATA_HOME or ~/.local/share, on Windows in %LOCALAPPDATA%; /var/lib/postrider/up for
    /// root]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// PostgreSQL's port on 127.0.0.1. [default: the same as last time, at first any free one]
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
    // A trailing slash or `.` would put the files that belong beside the directory inside it.
    let directory = std::path::absolute(&directory)
        .map_err(|error| Failure::usage(format!("--data-dir: {error}")))?;
    let directory: PathBuf = directory.components().collect();

    let mut ports = Ports::load(&directory);
    eprintln!("starting PostgreSQL in {}", directory.display());
    let server = start_postgres(&directory, args.port, &mut ports).await.map_err(start_failure)?;
    let url = server.url();

    let context = context.with_url(DatabaseUrl::private(&server));
    let serving = match start(&mut args, &directory, &mut ports, &context).await {
        Ok(serving) => serving,
        Err(failure) => {
            // Report the original failure, even if stopping fails too.
            let _ = server.stop().await;
            return Err(failure);
        }
    };

    ports.save(&directory);
    let announced = announce(&args.webhooks, &directory, &url, &serving, &context);
    let printed = serve::ready(&context, Some(&url), &format!("DATABASE_URL={url}"), &serving);
    let ended = match printed {
        Ok(()) => serving.run(signals).await,
        Err(failure) => {
            serving.shutdown().await;
            Err(failure)
        }
    };

    drop(announced);
    server.stop().await.map_err(Failure::operation)?;
    ended.map(|()| ExitCode::SUCCESS)
}

/// Starts PostgreSQL on the requested port, or else on the saved one if it is free.
async fn start_postgres(
    directory: &Path,
    requested: Option<u16>,
    ports: &mut Ports,
) -> Result<PrivateServer, StartError> {
    let options = ServerOptions::new().directory(directory);
    ports.postgres = requested.or(ports.postgres);
    if let Some(port) = ports.postgres {
        match PrivateServer::start(options.clone().port(port)).await {
            Err(StartError::NoPort { .. }) if requested.is_none() => {
                ports::warn_taken("PostgreSQL", port, "--port");
            }
            started => return started,
        }
    }

    let server = PrivateServer::start(options).await?;
    ports.postgres.get_or_insert(server.port());
    Ok(server)
}

/// Keeps the user's tables out of Postrider's schema, which has the role's name and would therefore
/// lead the default search path. Existing data may already rely on that path.
async fn set_search_path(context: &Context) -> Result<(), Failure> {
    let client = context.database()?.connect().await?;
    let sql = "do $$ begin if to_regnamespace(current_user) is null then
        alter role current_user set search_path = public; end if; end $$";
    Ok(client.batch_execute(sql).await.map_err(postrider::Error::from)?)
}

/// Starts the engine, using the data directory's master key unless one was given.
async fn start(
    args: &mut Args,
    directory: &Path,
    ports: &mut Ports,
    context: &Context,
) -> Result<Serving, Failure> {
    args.webhooks.for_development(directory)?;
    set_search_path(context).await?;

    if args.engine.session_url.take().is_some() {
        eprintln!("warning: `up` ignores the session URL, which is meant for another database");
    }

    let saves_port = args.engine.listen.is_some() || ports.http.is_none();
    args.engine.listen.get_or_insert_with(|| ports.choose_http());
    let serving = serve::start(&args.engine, &args.webhooks, &args.web, true, context).await?;

    let local = serving.http_address().filter(|address| address.ip() == Ipv4Addr::LOCALHOST);
    if saves_port && let Some(address) = local {
        ports.http = Some(address.port());
    }
    Ok(serving)
}

/// Lets commands in the working directory find this server, while the returned file is open.
fn announce(
    webhooks: &WebhookArgs,
    directory: &Path,
    url: &str,
    serving: &Serving,
    context: &Context,
) -> Option<File> {
    // A key given as text takes precedence over the file, and a pipe cannot be read again.
    let key_file = webhooks.master_key_file.as_ref().filter(|_| webhooks.master_key.is_none());
    let key_file = key_file.filter(|path| path.is_file()).map(|path| path.display().to_string());

    let announcement = Announcement {
        database_url: url.to_owned(),
        schema: context.schema.name().to_owned(),
        listen: serving.http_address().map(|address| address.to_string()),
        master_key_file: key_file,
        webhook_allow: webhooks.webhook_allow.join(","),
    };

    let published = announcement.publish(directory);
    match &published {
        Ok(_) => eprintln!("commands in this directory use this server unless given a database"),
        Err(error) => eprintln!("warning: other commands will not find this server: {error}"),
    }
    if let Some(path) = &announcement.master_key_file {
        let command = postrider_system::set_variables_command(&[
            ("POSTRIDER_WEBHOOK_ALLOW", &announcement.webhook_allow),
            ("POSTRIDER_MASTER_KEY_FILE", path),
        ]);
        eprintln!("elsewhere, set DATABASE_URL and: {command}");
    }
    published.ok()
}

/// Rejects `--database-url`, because silently using a different database would be surprising.
pub(super) fn database_url_rejected() -> Failure {
    Failure::usage("`up` starts its own PostgreSQL and does not accept --database-url")
        .hint("to run the relay on that database: postrider serve --migrate --database-url URL")
}

/// Returns the default data directory.
fn default_directory() -> Result<PathBuf, Failure> {
    if postrider_system::is_root() {
        // PostgreSQL runs as another user, who cannot access root's home directory.
        return Ok(PathBuf::from("/var/lib/postrider/up"));
    }

    postrider_system::data_home().map(|home| home.join("postrider/up")).ok_or_else(|| {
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
