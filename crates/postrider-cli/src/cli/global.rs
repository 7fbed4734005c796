//! The options that every command takes.

use std::path::PathBuf;

use clap::ValueEnum;
use clap::builder::{NonEmptyStringValueParser, TypedValueParser as _};
use postrider::{DEFAULT_SCHEMA, Fleet, PasswordSource, Schema};

use crate::database_url::DatabaseUrl;

/// The options that every command takes.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Global options")]
pub(super) struct Global {
    /// The PostgreSQL connection URL: postgres://user:password@host:5432/database.
    #[arg(long, global = true, env = "DATABASE_URL", hide_env_values = true, value_name = "URL")]
    pub(super) database_url: Option<DatabaseUrl>,
    /// A shell command that prints the password for PGHOST, PGPORT and PGUSER, if the URL has none.
    #[arg(long, global = true, env = "POSTRIDER_PASSWORD_COMMAND", hide_env_values = true)]
    #[arg(value_name = "CMD")]
    #[arg(value_parser = NonEmptyStringValueParser::new().map(PasswordSource::command))]
    pub(super) password_command: Option<PasswordSource>,
    /// The schema that Postrider is installed in.
    #[arg(long, global = true, env = "POSTRIDER_SCHEMA", default_value = DEFAULT_SCHEMA)]
    #[arg(value_name = "NAME", hide_env_values = true)]
    #[arg(value_parser = NonEmptyStringValueParser::new().try_map(Schema::new))]
    pub(super) schema: Schema,
    /// A file that lists the other databases of a fleet: a name and a URL on each line.
    #[arg(long, global = true, env = "POSTRIDER_FLEET", hide_env_values = true)]
    #[arg(value_name = "FILE")]
    fleet: Option<PathBuf>,
    /// A query on the main database that lists the others of a fleet, or `citus` for its nodes.
    #[arg(long, global = true, env = "POSTRIDER_FLEET_QUERY", hide_env_values = true)]
    #[arg(value_name = "SQL", value_parser = NonEmptyStringValueParser::new())]
    fleet_query: Option<String>,
    /// Work on this database of the fleet only. An id can also name it: acme:42.
    #[arg(long = "in", alias = "in-database", global = true, value_name = "NAME")]
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    in_database: Option<String>,
    /// Print one JSON document instead of tables.
    #[arg(long, global = true)]
    pub(super) json: bool,
    /// Disable colours, like NO_COLOR.
    #[arg(long, global = true)]
    pub(super) no_color: bool,
    /// Log more: -v info, -vv debug, -vvv trace. RUST_LOG overrides this.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    pub(super) verbose: u8,
    /// A configuration file. Environment variables and flags override it.
    #[arg(long, global = true, env = "POSTRIDER_CONFIG", hide_env_values = true)]
    #[arg(value_name = "FILE")]
    config: Option<PathBuf>,
    /// The log filter, such as `info` or `warn,postrider=debug`. Ignored with -v.
    #[arg(
        long,
        global = true,
        env = "POSTRIDER_LOG",
        hide_env_values = true,
        value_name = "FILTER"
    )]
    pub(super) log: Option<String>,
    /// The log format.
    #[arg(long, global = true, env = "POSTRIDER_LOG_FORMAT", hide_env_values = true)]
    #[arg(value_name = "FORMAT", default_value = "text")]
    pub(super) log_format: Format,
    /// The OTLP/HTTP collector that receives delivery spans, such as http://localhost:4318.
    #[arg(long, global = true, env = "OTEL_EXPORTER_OTLP_ENDPOINT", hide_env_values = true)]
    #[arg(value_name = "URL")]
    pub(super) otlp_endpoint: Option<String>,
}

impl Global {
    /// Returns the database URL, if one was given.
    pub(super) fn url(&self) -> Option<&str> {
        self.database_url.as_deref().filter(|url| !url.trim().is_empty())
    }

    /// Returns the configured fleet.
    pub(super) fn fleet(&self) -> Option<Fleet> {
        match &self.fleet_query {
            Some(query) if query.trim().eq_ignore_ascii_case("citus") => Some(Fleet::citus()),
            Some(query) => Some(Fleet::query(query)),
            None => self.fleet.as_ref().map(Fleet::file),
        }
    }

    /// Whether `NO_COLOR` or the flag forbids colours.
    pub(super) fn forbids_color(&self) -> bool {
        self.no_color || std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty())
    }
}

/// The log format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}
