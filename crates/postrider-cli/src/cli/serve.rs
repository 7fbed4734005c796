//! `postrider serve`: relay, maintenance and sinks, without handlers.
//!
//! At startup, a missing schema or an undersized pool exits with code 2, an unreachable database
//! with code 3. Later outages are waited out. Code 1 means that an engine task stopped
//! unexpectedly, which is a bug. SIGTERM or SIGINT shuts down gracefully with code 0; a second
//! signal exits immediately.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::Admin;
use postrider::fields::parse_duration;
use postrider::webhook::Webhooks;
use postrider::{Database, Engine, EngineBuilder, Error, Handle, Schema};
use postrider_http::{IncomingServer, Listen, Server, Site, Web};
use postrider_system::ReloadSignal;
use serde::Serialize;
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::config::Config;
use super::context::Context;
use super::failure::Failure;
use super::logs;
use super::once::{self, OnceArgs};
use super::signals::Signals;
use super::web::{WebArgs, databases};
use super::webhooks::WebhookArgs;
use crate::database_url::DatabaseUrl;

const AFTER_HELP: &str = "\
Fans out recorded events into jobs, recovers jobs from dead processes, creates
and drops partitions, publishes events to brokers, sends webhooks (given a
master key), and serves the panel and the HTTP API. Handlers run elsewhere: in
your program or in `postrider tail`. You can run any number of servers at once.

Examples:
  postrider serve
  postrider serve --migrate -v
  postrider serve --listen 0.0.0.0:8340          after: postrider tokens create
  postrider serve --once --deadline 4m           from cron: run what is due, and exit
  postrider serve --poll-only                    behind a pooler in transaction mode
  postrider serve --session-url postgres://…     with a direct connection that bypasses the pooler
  postrider serve --also-database-url postgres://…   for a second database
  postrider serve --fleet fleet.txt              for many databases, operated as one";

/// Arguments of `serve`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    #[command(flatten)]
    once: OnceArgs,
    #[command(flatten)]
    pub(super) engine: EngineArgs,
    #[command(flatten)]
    webhooks: WebhookArgs,
    #[command(flatten)]
    web: WebArgs,
    /// Bring the schema up to date first.
    #[arg(long, help_heading = None)]
    migrate: bool,
    /// Additional databases to serve, as space-separated URLs. The panel, the API, sources, health
    /// checks and metrics cover only the first database.
    #[arg(long, env = "POSTRIDER_ALSO_DATABASE_URL", hide_env_values = true, value_name = "URLS")]
    #[arg(value_delimiter = ' ', help_heading = None)]
    also_database_url: Vec<DatabaseUrl>,
}

/// Options of the commands that run an engine.
#[derive(Debug, clap::Args)]
pub(super) struct EngineArgs {
    /// The connection pool size, excluding the connection for LISTEN and session locks.
    #[arg(long, env = "POSTRIDER_POOL_SIZE", hide_env_values = true)]
    #[arg(value_name = "N", default_value_t = 8)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) pool_size: u16,
    /// Poll for events every second instead of using LISTEN and session locks. Use this behind a
    /// pooler in transaction mode.
    #[arg(long, env = "POSTRIDER_POLL_ONLY", hide_env_values = true)]
    #[arg(conflicts_with = "session_url")]
    pub(super) poll_only: bool,
    /// A direct URL to the same database, used for LISTEN and session locks when DATABASE_URL
    /// points to a pooler in transaction mode.
    #[arg(long, env = "POSTRIDER_SESSION_URL", hide_env_values = true, value_name = "URL")]
    pub(super) session_url: Option<DatabaseUrl>,
    /// The address of the panel and the API: HOST:PORT, or `off`. Until a token is created, only
    /// local requests are accepted. [default: 127.0.0.1:8340, if it is free]
    #[arg(long, env = "POSTRIDER_LISTEN", hide_env_values = true, value_name = "ADDRESS")]
    pub(super) listen: Option<Listen>,
    /// How many connections the engines of all processes together open to each server of a fleet.
    #[arg(long, env = "POSTRIDER_FLEET_CONNECTIONS", hide_env_values = true)]
    #[arg(value_name = "N", default_value_t = 60)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    fleet_connections: u16,
    /// How long an idle database of a fleet keeps its engine and its connections.
    #[arg(long, env = "POSTRIDER_FLEET_SLEEP_AFTER", hide_env_values = true)]
    #[arg(value_name = "SPAN", default_value = "30s", value_parser = parse_duration)]
    fleet_sleep_after: Duration,
}

/// The log target. Users' log filters depend on this name.
const LOG: &str = "postrider::cli::serve";
/// The size of the connection pool of each HTTP listener.
const HTTP_POOL_SIZE: usize = 4;

/// The line printed when startup is complete.
#[derive(Debug, Serialize)]
pub(super) struct Ready<'a> {
    ready: bool,
    schema: &'a str,
    pub(super) database_url: Option<&'a str>,
    /// The URL of the panel and the API.
    http_url: Option<String>,
    /// The URL of the listener for incoming webhooks.
    #[serde(skip_serializing_if = "Option::is_none")]
    incoming_url: Option<String>,
}

/// The running engines and the HTTP server.
pub(super) struct Serving {
    engine: Handle,
    /// The engines for additional databases.
    others: Vec<Handle>,
    http: Option<Server>,
    incoming: Option<IncomingServer>,
}

impl Serving {
    /// Returns the address of the panel and the API.
    pub(super) fn http_address(&self) -> Option<SocketAddr> {
        self.http.as_ref().map(|http| http.address)
    }

    /// Runs until the first signal, then shuts down gracefully: fails readiness checks, drains the
    /// engines and finishes in-flight requests.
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

        // The listeners close concurrently, because each may wait long for incoming webhooks.
        let close_incoming = async {
            if let Some(incoming) = self.incoming {
                incoming.close().await;
            }
        };
        let close_http = async {
            if let Some(http) = self.http {
                http.close().await;
            }
        };
        tokio::join!(close_incoming, close_http);
        Ok(ended?)
    }

    /// Stops the engines after a failed startup.
    pub(super) async fn shutdown(self) {
        let engines = std::iter::once(self.engine).chain(self.others);
        engines.map(Handle::shutdown).collect::<tokio::task::JoinSet<()>>().join_all().await;
    }
}

/// Runs an engine until `stop` is set. If it stops unexpectedly, stops the other engines too, so
/// that the process can be restarted.
async fn run_one(engine: Handle, stop: watch::Sender<bool>) -> Result<(), postrider::Error> {
    let mut stopped = stop.subscribe();
    let ended = engine.run_until(async move {
        // This cannot fail while `stop` keeps the sender alive.
        let _ = stopped.wait_for(|stop| *stop).await;
    });
    let ended = ended.await;
    stop.send_replace(true);
    ended
}

impl EngineArgs {
    /// Returns the database with the configured pool size.
    pub(super) fn database(&self, context: &Context) -> Result<Database, Failure> {
        Ok(context.database()?.pool_size(usize::from(self.pool_size)))
    }

    /// Adds the context's fleet to the builder, if there is one.
    fn with_fleet(&self, builder: EngineBuilder, context: &Context) -> EngineBuilder {
        let Some(fleet) = context.fleet() else { return builder };
        let fleet = fleet.connections(usize::from(self.fleet_connections));
        builder.fleet(fleet.sleep_after(self.fleet_sleep_after))
    }

    /// Applies the fleet, and `--poll-only` or `--session-url`, to the builder.
    pub(super) fn configure(
        &self,
        builder: EngineBuilder,
        context: &Context,
    ) -> Result<EngineBuilder, Failure> {
        let builder = self.with_fleet(builder, context);
        if self.poll_only {
            return Ok(builder.poll_only());
        }

        Ok(self
            .session_database(context)?
            .into_iter()
            .fold(builder, EngineBuilder::session_database))
    }

    /// Returns the database of `--session-url`, if that is set.
    pub(super) fn session_database(&self, context: &Context) -> Result<Option<Database>, Failure> {
        let Some(url) = self.session_url.as_ref().filter(|url| !url.is_empty()) else {
            return Ok(None);
        };
        let database = context.database_at(url).map_err(Failure::of_setting("session_url"));
        database.map(Some).map_err(|error| error.prefixed("--session-url: "))
    }
}

/// Validates the additional URLs before anything is started or migrated.
fn other_databases(urls: &[DatabaseUrl]) -> Result<Vec<&DatabaseUrl>, Failure> {
    let urls: Vec<_> = urls.iter().filter(|url| !url.trim().is_empty()).collect();
    for url in &urls {
        // Each word of `host=a dbname=b` would be treated as a separate database.
        if !url.contains("://") && !url.starts_with("host=") {
            return Err(Failure::usage("an entry does not begin with postgres://")
                .hint("entries are separated by spaces: use URLs, and encode spaces as %20"));
        }
        url.database()?;
    }
    Ok(urls)
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let signals = Signals::new();
    let Args { once, engine, webhooks, web, migrate, also_database_url } = &args;
    let others = other_databases(also_database_url)
        .map_err(Failure::of_setting("also_database_url"))
        .map_err(|error| error.prefixed("--also-database-url: "))?;

    if !others.is_empty() && engine.session_url.as_deref().is_some_and(|url| !url.is_empty()) {
        let message = "--session-url cannot be used with --also-database-url";
        return Err(Failure::usage(message).hint("use --poll-only, or one `serve` per database"));
    }

    if let Some(deadline) = once.deadline() {
        if !others.is_empty() {
            let message = "--once cannot be used with --also-database-url";
            return Err(Failure::usage(message).hint("use --fleet, or one run per database"));
        }
        return Box::pin(run_once(&args, deadline, signals, context)).await;
    }

    let mut serving = start(engine, webhooks, web, *migrate, context).await?;
    let webhooks = web.with_alert_webhook(webhooks.webhooks()?)?;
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

    let site =
        serving.http.as_ref().map(|http| ReloadedSite { web: http.web(), address: http.address });
    tokio::spawn(reload(context.config.clone(), site));
    ready(context, None, "relay and maintenance are running; stop with Ctrl-C", &serving)?;
    serving.run(signals).await?;
    Ok(ExitCode::SUCCESS)
}

/// Runs what is due, without the HTTP server, and prints the report.
async fn run_once(
    args: &Args,
    deadline: Duration,
    signals: Signals,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let webhooks = args.web.with_alert_webhook(args.webhooks.webhooks()?)?;
    let builder = builder(&args.engine, &webhooks, args.migrate, context)?;
    tokio::spawn(warn_of_omitted_sinks(context.database()?, context.schema.clone()));
    tokio::spawn(warn_of_blocked_alerts(webhooks));

    let report = builder.run_once(deadline, signals.first()).await?;
    context.output.print(&report, once::describe)?;
    Ok(ExitCode::SUCCESS)
}

/// The running HTTP server, whose settings a reload replaces.
struct ReloadedSite {
    web: Web,
    address: SocketAddr,
}

/// Reloads the configuration on every SIGHUP.
async fn reload(config: Config, site: Option<ReloadedSite>) {
    let Some(mut hangups) = ReloadSignal::listen() else { return };
    let at_start = config.running_values();

    while hangups.next().await.is_some() {
        match reload_once(&config, site.as_ref()) {
            Ok(reloaded) => {
                warn_of_unapplied(&at_start, &reloaded);
                tracing::info!(target: LOG, "configuration reloaded");
            }
            Err(failure) => {
                tracing::error!(target: LOG, "configuration not reloaded: {}", failure.message());
            }
        }
    }
}

/// Applies the reloadable settings from the file. Flags and environment variables still take
/// precedence. Nothing changes if any setting is invalid. Returns the file's new contents.
fn reload_once(config: &Config, site: Option<&ReloadedSite>) -> Result<Config, Failure> {
    let reloaded = config.reload()?;
    let (global, args) = super::reparse_serve_args(&reloaded)?;
    let oidc = match site {
        Some(ReloadedSite { address, .. }) => {
            args.web.oidc(Some(&Listen::At(address.to_string())))?
        }
        None => None,
    };

    logs::change(&global)?;
    if let Some(ReloadedSite { web, address }) = site {
        web.set(args.web.settings(*address));
        web.set_base_path(args.web.base_path());
        web.set_logo(args.web.portal_logo.clone());
        web.set_oidc(oidc);
        warn_of_open_networks(&args.webhooks, &args.web);
    }
    Ok(reloaded)
}

/// Returns whether [`reload_once`] applies a setting.
fn is_reloadable(key: &str) -> bool {
    matches!(key, "log" | "redact" | "base_path" | "panel_address")
        || key.starts_with("portal_")
        || key.starts_with("oidc_")
}

/// Names the settings that have changed since the start, and that a reload does not apply.
fn warn_of_unapplied(at_start: &BTreeMap<String, Vec<OsString>>, reloaded: &Config) {
    let mut changed = reloaded.running_values();
    changed.retain(|key, value| !is_reloadable(key) && at_start.get(key) != Some(&*value));

    if !changed.is_empty() {
        let keys = Vec::from_iter(changed.into_keys()).join(", ");
        tracing::warn!(target: LOG, "changed settings take effect only after a restart: {keys}");
    }
}

/// Warns if no alert could arrive, which would otherwise show only with the first one.
async fn warn_of_blocked_alerts(webhooks: Webhooks) {
    if let Err(error) = webhooks.check_alert_address().await {
        tracing::warn!(target: LOG, hint = error.hint(), "{error}");
    }
}

/// Describes an engine with every sink and without handlers.
fn builder(
    args: &EngineArgs,
    webhooks: &Webhooks,
    migrate: bool,
    context: &Context,
) -> Result<EngineBuilder, Failure> {
    let mut builder = Engine::builder(args.database(context)?).schema(context.schema.clone());
    if migrate {
        builder = builder.migrate_on_start();
    }

    builder = postrider_sinks::all().into_iter().fold(builder, EngineBuilder::sink);
    Ok(args.configure(builder, context)?.webhooks(webhooks.clone()))
}

async fn start_engine(
    args: &EngineArgs,
    webhooks: &Webhooks,
    migrate: bool,
    context: &Context,
) -> Result<Handle, Failure> {
    let engine = builder(args, webhooks, migrate, context)?.start().await?;
    tokio::spawn(warn_of_omitted_sinks(context.database()?, context.schema.clone()));
    Ok(engine)
}

/// Logs each subscription whose sink this build omits. Database errors are ignored, because the
/// engine reports them.
async fn warn_of_omitted_sinks(database: Database, schema: Schema) {
    let omitted = postrider_sinks::omitted();
    if omitted.is_empty() {
        return;
    }

    let Ok(admin) = Admin::connect(&database, &schema).await else { return };
    let Ok(subscriptions) = admin.subscriptions_at_a_glance().await else { return };
    let declared = subscriptions.into_iter().map(|info| info.declared);
    for declared in declared.filter(|declared| omitted.contains(&declared.sink)) {
        let error = Error::missing_sink(declared.sink);
        let subscription = declared.name;
        let hint = error.hint();
        tracing::warn!(target: LOG, subscription, hint, "{error}; jobs wait for another process");
    }
}

/// Warns if the tenants of a public portal can direct webhooks into private networks.
fn warn_of_open_networks(webhooks: &WebhookArgs, web: &WebArgs) {
    let networks = webhooks.allowed_networks().join(", ");
    if web.has_portal_address() && !networks.is_empty() {
        let hint = "give --webhook-allow only the single addresses of your receivers, or send \
                    internal webhooks from an instance without a portal";
        tracing::warn!(
            target: LOG, hint, "whoever has a portal link can make Postrider post to {networks}"
        );
    }
}

/// Starts an engine and the HTTP server.
pub(super) async fn start(
    args: &EngineArgs,
    webhooks: &WebhookArgs,
    web: &WebArgs,
    migrate: bool,
    context: &Context,
) -> Result<Serving, Failure> {
    let listener = postrider_http::bind(args.listen.as_ref()).await.map_err(Failure::usage);
    let listener = listener.map_err(Failure::of_setting("listen"))?;
    let oidc = match &listener {
        Some(listener) => web.oidc(Some(&Listen::At(listener.local_addr()?.to_string())))?,
        None => None,
    };

    if listener.is_some() {
        warn_of_open_networks(webhooks, web);
    }

    let keys = webhooks.keys()?;
    let webhooks = web.with_alert_webhook(webhooks.webhooks()?)?;
    let for_sources = bind_incoming(web, &webhooks).await?;
    tokio::spawn(warn_of_blocked_alerts(webhooks.clone()));

    let engine = start_engine(args, &webhooks, migrate, context).await?;
    let others = Vec::new();
    let database = context.database()?.pool_size(HTTP_POOL_SIZE);
    let connect = || Admin::connect(&database, &context.schema);
    let incoming = match for_sources {
        Some(listener) => {
            let fleet = databases(context, None).await?;
            Some(IncomingServer::start_with_fleet(fleet, listener, &connect().await?, &webhooks))
        }
        None => None,
    };

    let Some(listener) = listener else {
        return Ok(Serving { engine, others, http: None, incoming });
    };

    let fleet = databases(context, keys.clone()).await?;
    let admin = connect().await?.with_sinks(postrider_sinks::all()).with_master_keys(keys);
    let observer = engine.observer();
    let settings = web.settings(listener.local_addr()?);

    #[cfg(feature = "mcp")]
    let routes = postrider_mcp::router();
    #[cfg(not(feature = "mcp"))]
    let routes = Default::default();
    let site = Site { base_path: web.base_path(), oidc, pages: context.pages, routes };
    let http = Server::start_with_fleet(fleet, site, listener, admin, webhooks, observer, settings)
        .await?;
    http.web().set_logo(web.portal_logo.clone());
    Ok(Serving { engine, others, http: Some(http), incoming })
}

/// Binds the address of `--incoming-listen`. Requires a master key, because the listener needs it
/// to verify signatures.
async fn bind_incoming(web: &WebArgs, webhooks: &Webhooks) -> Result<Option<TcpListener>, Failure> {
    let Some(Listen::At(at)) = &web.incoming_listen else { return Ok(None) };
    webhooks.check_keys()?;
    let failed = |error| Failure::usage(format!("--incoming-listen {at}: {error}"));
    TcpListener::bind(at)
        .await
        .map(Some)
        .map_err(failed)
        .map_err(Failure::of_setting("incoming_listen"))
}

/// Prints the ready message on a single line, as text or JSON.
pub(super) fn ready(
    context: &Context,
    database_url: Option<&str>,
    message: &str,
    serving: &Serving,
) -> Result<(), Failure> {
    use std::io::Write as _;

    let http_url = serving.http.as_ref().map(|http| format!("http://{}", http.address));
    let panel = http_url.as_ref().map(|url| format!("; panel and API: {url}")).unwrap_or_default();
    let incoming_url = serving.incoming.as_ref().map(|server| format!("http://{}", server.address));
    let sources = incoming_url.as_ref().map(|url| format!("; sources: {url}")).unwrap_or_default();

    let ready =
        Ready { ready: true, schema: context.schema.name(), database_url, http_url, incoming_url };
    let line = if context.output.json {
        serde_json::to_string(&ready).map_err(std::io::Error::other)?
    } else {
        format!("ready: {message}{sources}{panel}")
    };

    let mut out = std::io::stdout().lock();
    writeln!(out, "{line}")?;
    out.flush()?;
    Ok(())
}
