//! State shared by all commands: the database, the schema and the output format.
//!
//! No connection is opened until a command needs one. An invalid URL or schema name exits with code
//! 2, an unreachable database with code 3.

use std::io::IsTerminal as _;

use postrider::admin::{Admin, Via};
use postrider::{Database, EventType, Fleet, FleetDatabase, Glob, Invalid, PasswordSource, Schema};
use postrider_http::Pages;

use super::config::Config;
use super::failure::{Failure, may_contain_password};
use super::global::Global;
use super::output::Output;
use super::{variables, webhooks};
use crate::database_url::DatabaseUrl;

/// Parses a glob argument.
pub(super) fn glob(text: &str) -> Result<Glob, Invalid> {
    Glob::parse(text)
}

/// Parses the name of an event type to declare.
pub(super) fn event_type(text: &str) -> Result<EventType, Invalid> {
    EventType::new(text)
}

/// Replaces a usage error that would repeat a connection string, and with it a password.
pub(super) fn misplaced_url(error: &clap::Error, config: &Config) -> Option<Failure> {
    use clap::error::ContextKind::{InvalidArg, InvalidSubcommand, InvalidValue};

    if let Some(value) = error.get(InvalidValue).map(ToString::to_string)
        && may_contain_password(&value)
    {
        return Some(config.usage_failure(error).concealing(&value));
    }

    let word = error.get(InvalidSubcommand).or(error.get(InvalidArg))?.to_string();
    may_contain_password(&word).then(|| {
        Failure::usage("unexpected argument, not shown because it may contain a password")
            .hint("pass the database with --database-url 'URL' or DATABASE_URL")
    })
}

/// The environment that a command runs in.
#[derive(Debug, Clone)]
pub(super) struct Context {
    url: DatabaseUrl,
    password_command: Option<PasswordSource>,
    /// The identity that a client library has read from the database at `url`.
    identity: Option<String>,
    databases: Databases,
    pub(super) schema: Schema,
    pub(super) output: Output,
    pub(super) config: Config,
    /// The pages of the panel and the portal.
    pub(super) pages: Pages,
}

/// The databases that a command concerns.
#[derive(Debug, Clone)]
enum Databases {
    /// There is no fleet.
    Only,
    /// The whole fleet. Connections go to its main database.
    Fleet(Fleet),
    Main,
    Listed(Box<FleetDatabase>),
}

impl Context {
    pub(super) fn new(global: Global, config: Config, pages: Pages) -> Self {
        let colors = !global.forbids_color() && std::io::stdout().is_terminal();
        let output = Output { json: global.json, colors };
        Self {
            databases: global.fleet().map_or(Databases::Only, Databases::Fleet),
            url: config.development.url().cloned().or(global.database_url).unwrap_or_default(),
            password_command: global.password_command,
            identity: variables::get("POSTRIDER_DATABASE_IDENTITY"),
            schema: global.schema,
            output,
            config,
            pages,
        }
    }

    /// Returns a copy of this context for another database, outside any fleet.
    pub(super) fn with_url(&self, url: DatabaseUrl) -> Self {
        Self { url, identity: None, ..self.without_fleet() }
    }

    /// Returns a copy of this context that knows of no fleet.
    pub(super) fn without_fleet(&self) -> Self {
        Self { databases: Databases::Only, ..self.clone() }
    }

    /// Returns a copy of this context for the fleet's main database alone.
    pub(super) fn in_main(&self) -> Self {
        Self { databases: Databases::Main, ..self.clone() }
    }

    /// Returns a copy of this context for one listed database alone.
    pub(super) fn in_database(&self, listed: &FleetDatabase) -> Self {
        Self { databases: Databases::Listed(Box::new(listed.clone())), ..self.clone() }
    }

    /// Returns the fleet, unless one of its databases was chosen.
    pub(super) fn fleet(&self) -> Option<Fleet> {
        let Databases::Fleet(fleet) = &self.databases else { return None };
        Some(fleet.clone())
    }

    /// Whether the database belongs to a fleet.
    pub(super) fn is_in_fleet(&self) -> bool {
        !matches!(self.databases, Databases::Only)
    }

    /// Returns the listed database that was chosen.
    pub(super) fn listed(&self) -> Option<&FleetDatabase> {
        let Databases::Listed(listed) = &self.databases else { return None };
        Some(listed)
    }

    /// Returns the connection string in use; in a fleet, that of the main database.
    pub(super) fn url(&self) -> &DatabaseUrl {
        &self.url
    }

    /// Returns the chosen database of the fleet, or else the one given by the URL, the `PG*`
    /// variables or the development server.
    pub(super) fn database(&self) -> Result<Database, Failure> {
        if let Some(listed) = self.listed() {
            return Ok(listed.database().clone());
        }

        let database = match self.database_at(&self.url) {
            Err(error) if error.field() == Some("url") => return Err(Failure::usage(error).hint(
                "set DATABASE_URL or pass --database-url postgres://user:password@host/database; \
                 PGHOST, PGDATABASE and PGSERVICE work too",
            ).hint(self.config.development.hint())),
            database => database.map_err(Failure::of_setting("database_url"))?.pool_size(2),
        };

        Ok(match &self.identity {
            Some(identity) => database.expecting_identity(identity),
            None => database,
        })
    }

    /// Returns the database at `url`, with the password command.
    pub(super) fn database_at(&self, url: &DatabaseUrl) -> Result<Database, postrider::Error> {
        let command = self.password_command.clone();
        Ok(command.into_iter().fold(url.database()?, Database::password_source))
    }

    /// Connects an admin client on behalf of the current user.
    pub(super) async fn admin(&self) -> Result<Admin, Failure> {
        let keys = webhooks::keys_from_config(&self.config)?;
        let admin = Admin::connect(&self.database()?, &self.schema).await?.with_master_keys(keys);
        Ok(admin
            .on_behalf_of(&postrider_system::user_name(), Via::Cli)
            .with_sinks(postrider_sinks::all()))
    }
}
