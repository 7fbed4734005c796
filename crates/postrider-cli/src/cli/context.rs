//! What every command is given: the database, the schema, and how to speak.
//!
//! How it fails: [`Failure`] with exit code 2 for a URL or schema name that cannot be, 3 for a
//! database that does not answer. Invariant: nothing is connected before a command asks for it.

use std::io::IsTerminal as _;
use std::path::PathBuf;

use clap::builder::{NonEmptyStringValueParser, TypedValueParser as _};
use postrider::admin::{Admin, Via};
use postrider::{DEFAULT_SCHEMA, Database, EventType, Glob, Invalid, Schema};
use postrider_http::Pages;

use super::config::Config;
use super::fail::{Failure, may_hold_password};
use super::logs::Format;
use super::output::Output;
use super::webhooks;
use crate::database_url::DatabaseUrl;

/// The options that every command takes.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Global options")]
pub(super) struct Global {
    /// Where PostgreSQL is: postgres://user:password@host:5432/database.
    #[arg(long, global = true, env = "DATABASE_URL", hide_env_values = true, value_name = "URL")]
    pub(super) database_url: Option<DatabaseUrl>,
    /// The schema that Postrider lives in.
    #[arg(long, global = true, env = "POSTRIDER_SCHEMA", default_value = DEFAULT_SCHEMA)]
    #[arg(value_name = "NAME", hide_env_values = true)]
    #[arg(value_parser = NonEmptyStringValueParser::new().try_map(Schema::new))]
    pub(super) schema: Schema,
    /// Answer with one JSON document instead of tables.
    #[arg(long, global = true)]
    pub(super) json: bool,
    /// Write no colours; NO_COLOR does the same.
    #[arg(long, global = true)]
    pub(super) no_color: bool,
    /// Log more: -v what happens, -vv details, -vvv everything. RUST_LOG overrules it.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    pub(super) verbose: u8,
    /// A file with settings, weaker than the environment and flags.
    #[arg(long, global = true, env = "POSTRIDER_CONFIG", hide_env_values = true)]
    #[arg(value_name = "FILE")]
    config: Option<PathBuf>,
    /// What to log where there is no -v, such as `info` or `warn,postrider=debug`.
    #[arg(
        long,
        global = true,
        env = "POSTRIDER_LOG",
        hide_env_values = true,
        value_name = "FILTER"
    )]
    pub(super) log: Option<String>,
    /// How log lines are written.
    #[arg(long, global = true, env = "POSTRIDER_LOG_FORMAT", hide_env_values = true)]
    #[arg(value_name = "FORMAT", default_value = "text")]
    pub(super) log_format: Format,
    /// Where the spans of deliveries go: a collector that takes OTLP over HTTP, such as
    /// http://localhost:4318.
    #[arg(long, global = true, env = "OTEL_EXPORTER_OTLP_ENDPOINT", hide_env_values = true)]
    #[arg(value_name = "URL")]
    pub(super) otlp_endpoint: Option<String>,
}

impl Global {
    /// The database that was named, if one was.
    pub(super) fn url(&self) -> Option<&str> {
        self.database_url.as_deref().filter(|url| !url.trim().is_empty())
    }

    /// Whether `NO_COLOR` or the flag forbids colours.
    pub(super) fn forbids_color(&self) -> bool {
        self.no_color || std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty())
    }
}

/// Reads a glob from the command line.
pub(super) fn glob(text: &str) -> Result<Glob, Invalid> {
    Glob::parse(text)
}

/// Reads the name of a type to declare from the command line.
pub(super) fn event_type(text: &str) -> Result<EventType, Invalid> {
    EventType::new(text)
}

/// Replaces a usage error that would repeat a connection string, and with it a password.
pub(super) fn misplaced_url(error: &clap::Error, config: &Config) -> Option<Failure> {
    use clap::error::ContextKind::{InvalidArg, InvalidSubcommand, InvalidValue};
    if let Some(value) = error.get(InvalidValue).map(ToString::to_string)
        && may_hold_password(&value)
    {
        return Some(config.refusal(error).concealing(&value));
    }
    let word = error.get(InvalidSubcommand).or(error.get(InvalidArg))?.to_string();
    may_hold_password(&word).then(|| {
        Failure::usage("unexpected argument, not shown because it may contain a password")
            .hint("a database is named with --database-url 'URL', or in DATABASE_URL")
    })
}

/// What a command works with.
#[derive(Debug)]
pub(super) struct Context {
    url: DatabaseUrl,
    pub(super) schema: Schema,
    pub(super) output: Output,
    pub(super) config: Config,
    /// What serves pages.
    pub(super) pages: Pages,
}

impl Context {
    pub(super) fn new(global: Global, config: Config, pages: Pages) -> Self {
        let colors = !global.forbids_color() && std::io::stdout().is_terminal();
        let output = Output { json: global.json, colors };
        Self {
            url: global.database_url.unwrap_or_default(),
            schema: global.schema,
            output,
            config,
            pages,
        }
    }

    /// The same for another database.
    pub(super) fn with_url(&self, url: DatabaseUrl) -> Self {
        Self {
            url,
            schema: self.schema.clone(),
            output: self.output,
            config: self.config.clone(),
            pages: self.pages,
        }
    }

    /// The database that the URL or the `PG*` variables name.
    pub(super) fn database(&self) -> Result<Database, Failure> {
        match self.url.database() {
            Err(error) if error.field() == Some("url") => Err(Failure::from(error).hint(
                "set DATABASE_URL or give --database-url postgres://user:password@host/database; \
                 PGHOST, PGDATABASE and PGSERVICE work too",
            )),
            database => Ok(database?.pool_size(2)),
        }
    }

    /// The door to administration.
    pub(super) async fn admin(&self) -> Result<Admin, Failure> {
        let keys = webhooks::keys_beside(&self.config)?;
        let admin = Admin::connect(&self.database()?, &self.schema).await?.with_master_keys(keys);
        Ok(admin.on_behalf_of(&user(), Via::Cli).with_sinks(postrider_sinks::all()))
    }
}

/// Who runs this program, for the audit log.
fn user() -> String {
    let known = nix::unistd::User::from_uid(nix::unistd::getuid()).ok().flatten();
    known.map_or_else(|| nix::unistd::getuid().to_string(), |user| user.name)
}
