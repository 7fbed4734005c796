//! `postrider serve`: relay, maintenance and sinks, without handlers.
//!
//! How it fails: exit code 2 for a schema that is missing or a pool that is too small, 3 when the
//! database does not answer at the start. Once it runs, an outage is waited out; exit code 1 when a
//! task of the engine ended by itself, which is a bug. Invariant: SIGTERM
//! and SIGINT end it in order, with exit code 0; a second one ends it at once.

use std::net::SocketAddr;
use std::process::ExitCode;

use postrider::admin::Admin;
use postrider::webhook::Webhooks;
use postrider::{Database, Engine, EngineBuilder, Handle};
use postrider_http::{Listen, Server, Web};
use serde::Serialize;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

use super::config::Config;
use super::context::Context;
use super::fail::Failure;
use super::logs;
use super::signals::Signals;
use super::web::WebArgs;
use super::webhooks::WebhookArgs;
use crate::database_url::DatabaseUrl;

const AFTER_HELP: &str = "\
Turns owed events into jobs, takes jobs of dead processes back, makes and drops
partitions, sends the events of subscriptions whose sink is a broker, with a
master key sends webhooks, and serves the panel and the HTTP API. Handlers run
elsewhere: in your program, or in `postrider tail`. Any number of these may run
at once.

Examples:
  postrider serve
  postrider serve --migrate -v
  postrider serve --listen 0.0.0.0:8340          after: postrider tokens create
  postrider serve --poll-only                    behind a pooler in transaction mode
  postrider serve --session-url postgres://…     with a direct way beside the pooler
  postrider serve --also-database-url postgres://…   for a second database";

/// How to serve.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    #[command(flatten)]
    pub(super) engine: EngineArgs,
    #[command(flatten)]
    webhooks: WebhookArgs,
    #[command(flatten)]
    web: WebArgs,
    /// Bring the schema up to date first.
    #[arg(long)]
    migrate: bool,
    /// Further databases to do the same for, URLs with spaces between. The panel, the API, health
    /// and metrics stay those of the first.
    #[arg(long, env = "POSTRIDER_ALSO_DATABASE_URL", hide_env_values = true, value_name = "URLS")]
    #[arg(value_delimiter = ' ')]
    also_database_url: Vec<DatabaseUrl>,
}

/// How to run an engine.
#[derive(Debug, clap::Args)]
pub(super) struct EngineArgs {
    /// How many pooled connections there may be, beside the two that listen and lock.
    #[arg(long, env = "POSTRIDER_POOL_SIZE", hide_env_values = true)]
    #[arg(value_name = "N", default_value_t = 8)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) pool_size: u16,
    /// Neither listen nor keep session locks: for a pooler in transaction mode. Events are then
    /// found by looking every second.
    #[arg(long, env = "POSTRIDER_POLL_ONLY", hide_env_values = true)]
    #[arg(conflicts_with = "session_url")]
    poll_only: bool,
    /// The direct way to the same database, for the two connections that listen and lock, when
    /// DATABASE_URL leads through a pooler in transaction mode.
    #[arg(long, env = "POSTRIDER_SESSION_URL", hide_env_values = true, value_name = "URL")]
    session_url: Option<DatabaseUrl>,
    /// Where the panel and the API are served: HOST:PORT, or `off`. As long as no token was made
    /// they answer this machine alone. [default: 127.0.0.1:8340, if it is free]
    #[arg(long, env = "POSTRIDER_LISTEN", hide_env_values = true, value_name = "ADDRESS")]
    listen: Option<Listen>,
}

/// What this is called in the log, where filters name it so.
const LOG: &str = "postrider::cli::serve";
/// How many connections to the database the panel and the API may use together.
const HTTP_POOL_SIZE: usize = 4;

/// The one line that says that everything runs.
#[derive(Debug, Serialize)]
pub(super) struct Ready<'a> {
    ready: bool,
    schema: &'a str,
    pub(super) database_url: Option<&'a str>,
    /// Where the panel and the API are.
    http_url: Option<String>,
}

/// An engine that runs, and what is served beside it.
pub(super) struct Serving {
    engine: Handle,
    /// Those on further databases.
    others: Vec<Handle>,
    http: Option<Server>,
}

impl Serving {
    /// Runs until the first signal, then stops in order: it is not ready any more, the engines
    /// drain, the last requests finish.
    pub(super) async fn run(self, signals: Signals) -> Result<(), Failure> {
        let stopping = self.http.as_ref().map(Server::stopping);
        let (stop, _) = watch::channel(false);
        let others: Vec<_> = self
            .others
            .into_iter()
            .map(|engine| tokio::spawn(run_one(engine, stop.clone())))
            .collect();
        let signalled = stop.clone();
        tokio::spawn(async move {
            signals.first().await;
            if let Some(stopping) = stopping {
                stopping.send_replace(true);
            }
            signalled.send_replace(true);
        });
        let mut ended = run_one(self.engine, stop).await;
        for other in others {
            ended = ended.and(other.await.map_err(Failure::operation)?);
        }
        if let Some(http) = self.http {
            http.close().await;
        }
        Ok(ended?)
    }

    /// Stops at once what was only started.
    pub(super) async fn shutdown(self) {
        for engine in std::iter::once(self.engine).chain(self.others) {
            engine.shutdown().await;
        }
    }
}

/// Runs an engine until all are to stop. One that ends by itself ends the others: the process has
/// to be started anew.
async fn run_one(engine: Handle, stop: watch::Sender<bool>) -> Result<(), postrider::Error> {
    let mut stopped = stop.subscribe();
    let ended = engine.run_until(async move {
        // It fails without a sender, and there is one here.
        let _ = stopped.wait_for(|stop| *stop).await;
    });
    let ended = ended.await;
    stop.send_replace(true);
    ended
}

impl EngineArgs {
    /// The database with the pool that was asked for.
    pub(super) fn database(&self, context: &Context) -> Result<Database, Failure> {
        Ok(context.database()?.pool_size(usize::from(self.pool_size)))
    }

    /// An engine that listens where it was told to, or not at all.
    pub(super) fn reaches(&self, builder: EngineBuilder) -> Result<EngineBuilder, Failure> {
        if self.poll_only {
            return Ok(builder.poll_only());
        }
        let Some(url) = self.session_url.as_deref().filter(|url| !url.is_empty()) else {
            return Ok(builder);
        };
        let database = Database::new(url).map_err(Failure::of_setting("session_url"));
        Ok(builder.session_database(database.map_err(|error| error.prefixed("--session-url: "))?))
    }
}

/// Checks the further URLs before anything is started or migrated.
fn other_databases(urls: &[DatabaseUrl]) -> Result<Vec<&DatabaseUrl>, Failure> {
    let urls: Vec<_> = urls.iter().filter(|url| !url.trim().is_empty()).collect();
    for url in &urls {
        // Each word of `host=a dbname=b` would name a database of its own.
        if !url.contains("://") && !url.starts_with("host=") {
            return Err(Failure::usage("an entry does not begin with postgres://")
                .hint("spaces separate the entries: use URLs, and write a space in one as %20"));
        }
        url.database()?;
    }
    Ok(urls)
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let signals = Signals::new();
    let Args { engine, webhooks, web, migrate, also_database_url } = &args;
    let others = other_databases(also_database_url)
        .map_err(Failure::of_setting("also_database_url"))
        .map_err(|error| error.prefixed("--also-database-url: "))?;
    if !others.is_empty() && engine.session_url.as_deref().is_some_and(|url| !url.is_empty()) {
        let message = "--session-url leads to one database, and --also-database-url names others";
        return Err(Failure::usage(message).hint("use --poll-only, or a `serve` for each of them"));
    }
    let mut serving = start(engine, webhooks, web, *migrate, context).await?;
    let webhooks = web.told(webhooks.webhooks()?)?;
    for url in others {
        let other = context.with_url(url.clone());
        match start_engine(engine, &webhooks, *migrate, &other).await {
            Ok(engine) => serving.others.push(engine),
            Err(failure) => {
                serving.shutdown().await;
                let failure = Failure::of_setting("also_database_url")(failure);
                return Err(failure.prefixed("--also-database-url: "));
            }
        }
    }
    let web = serving.http.as_ref().map(|http| (http.web(), http.address));
    tokio::spawn(reload(context.config.clone(), web));
    ready(context, None, "relay and maintenance run; stop with Ctrl-C", &serving)?;
    serving.run(signals).await?;
    Ok(ExitCode::SUCCESS)
}

/// Reads what can change while the process runs at each SIGHUP.
async fn reload(config: Config, web: Option<(Web, SocketAddr)>) {
    let Ok(mut hangups) = signal(SignalKind::hangup()) else { return };
    while hangups.recv().await.is_some() {
        match read_again(&config, web.as_ref()) {
            Ok(()) => tracing::info!(target: LOG, "the configuration was read again"),
            Err(failure) => {
                tracing::error!(target: LOG, "it stays as it was: {}", failure.message());
            }
        }
    }
}

/// Takes what can change from the file as it is now. Flags and environment are stronger, as at the
/// start. Nothing changes when a part of it cannot be.
fn read_again(config: &Config, web: Option<&(Web, SocketAddr)>) -> Result<(), Failure> {
    let (global, args) = super::server_again(&config.again()?)?;
    logs::change(&global)?;
    if let Some((web, address)) = web {
        web.set(args.web.settings(*address));
        web.set_base_path(args.web.base_path());
    }
    Ok(())
}

/// Starts an engine with every sink and without handlers.
async fn start_engine(
    args: &EngineArgs,
    webhooks: &Webhooks,
    migrate: bool,
    context: &Context,
) -> Result<Handle, Failure> {
    let mut builder = Engine::builder(args.database(context)?).schema(context.schema.clone());
    if migrate {
        builder = builder.migrate_on_start();
    }
    builder = postrider_sinks::all().into_iter().fold(builder, EngineBuilder::sink);
    Ok(args.reaches(builder)?.webhooks(webhooks.clone()).start().await?)
}

/// Starts an engine, and the HTTP server.
pub(super) async fn start(
    args: &EngineArgs,
    webhooks: &WebhookArgs,
    web: &WebArgs,
    migrate: bool,
    context: &Context,
) -> Result<Serving, Failure> {
    let listener = postrider_http::bind(args.listen.as_ref()).await.map_err(Failure::usage);
    let listener = listener.map_err(Failure::of_setting("listen"))?;
    let keys = webhooks.keys()?;
    let webhooks = web.told(webhooks.webhooks()?)?;
    let engine = start_engine(args, &webhooks, migrate, context).await?;
    let others = Vec::new();
    let Some(listener) = listener else { return Ok(Serving { engine, others, http: None }) };
    let database = context.database()?.pool_size(HTTP_POOL_SIZE);
    let admin = Admin::connect(&database, &context.schema).await?;
    let admin = admin.with_sinks(postrider_sinks::all()).with_master_keys(keys);
    let (observer, settings) = (engine.observer(), web.settings(listener.local_addr()?));
    let (base, pages) = (web.base_path(), context.pages);
    let http =
        Server::start_under(base, listener, admin, webhooks, observer, settings, pages).await?;
    Ok(Serving { engine, others, http: Some(http) })
}

/// Says that everything runs: one line, whatever the form.
pub(super) fn ready(
    context: &Context,
    database_url: Option<&str>,
    words: &str,
    serving: &Serving,
) -> Result<(), Failure> {
    use std::io::Write as _;
    let http_url = serving.http.as_ref().map(|http| format!("http://{}", http.address));
    let panel = http_url.as_ref().map(|url| format!("; panel and API: {url}")).unwrap_or_default();
    let ready = Ready { ready: true, schema: context.schema.name(), database_url, http_url };
    let line = match context.output.json {
        true => serde_json::to_string(&ready).map_err(std::io::Error::other)?,
        false => format!("ready: {words}{panel}"),
    };
    let mut out = std::io::stdout().lock();
    writeln!(out, "{line}")?;
    out.flush()?;
    Ok(())
}
