//! The list of a fleet's databases, from a file or a query.
//!
//! An invalid entry is reported and skipped, so that the other databases are still served. Errors
//! never repeat a connection string, or a name that could be one.

mod duplicates;

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use postrider_connect::Server;
use postrider_core::input;
use tokio_postgres::{SimpleColumn, SimpleQueryMessage, SimpleQueryRow};

use self::duplicates::Identities;
use super::Database;
use crate::model::duration::bounded;
use crate::{Error, ErrorKind};

/// The maximum number of databases. Each process visits its share three times a minute.
const DATABASES_MAX: usize = 5_000;
const NAME_BYTES_MAX: usize = 63;
const CITUS_NODES: &str = include_str!("../../sql/session/citus_nodes.sql");
const COLUMNS: [&str; 5] = ["name", "url", "host", "port", "dbname"];
const COLUMNS_HINT: &str = "return `name`, and either `url` or some of `host`, `port` and `dbname`";

/// Many databases that are served and operated as one. Each contains a whole Postrider.
///
/// ```no_run
/// # async fn example(main: postrider::Database) -> Result<(), postrider::Error> {
/// use postrider::{Delivery, Engine, Fleet, Subscription};
///
/// let engine = Engine::builder(main)
///     .fleet(Fleet::file("fleet.txt"))
///     .subscription_to(Subscription::new("mail", ["order.*"])?, async |delivery: Delivery| {
///         println!("{} in {:?}", delivery.event.subject, delivery.database());
///     })
///     .start()
///     .await?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Fleet {
    origin: Origin,
    identities: Identities,
    pub(crate) connections: usize,
    pub(crate) sleep_after: Duration,
}

#[derive(Clone)]
enum Origin {
    File(PathBuf),
    Query(String),
}

impl fmt::Debug for Origin {
    /// Omits the query, which may contain a password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => write!(f, "the fleet file {}", path.display()),
            Self::Query(_) => f.write_str("the fleet query"),
        }
    }
}

/// What a list says of a database.
pub(crate) struct Entry {
    name: String,
    url: Option<String>,
}

/// A database of a fleet. Two are equal if they have the same name, address and login.
#[derive(Clone)]
pub struct FleetDatabase {
    entry: Arc<Entry>,
    database: Database,
    /// Whether its address leads to several databases, among which a pooler chooses by the user.
    is_chosen_by_user: bool,
}

/// The databases of a fleet at one moment.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct FleetList {
    /// The valid entries, by name. The main database is not among them.
    pub databases: Vec<FleetDatabase>,
    /// What is wrong with each of the others.
    pub problems: Vec<Error>,
}

impl Fleet {
    /// The name of the main database, which no listed one may have.
    pub const MAIN: &str = "main";

    /// Reads the list from a file that has a name and a connection string on each line.
    #[must_use]
    pub fn file(path: impl Into<PathBuf>) -> Self {
        Self::of(Origin::File(path.into()))
    }

    /// Reads the list with a query on the main database. It returns `name`, and either `url`, or
    /// those of `host`, `port` and `dbname` that differ from the main database's.
    #[must_use]
    pub fn query(query: impl Into<String>) -> Self {
        Self::of(Origin::Query(query.into()))
    }

    /// Lists the workers of the Citus cluster whose coordinator is the main database, as
    /// `node-GROUP`. Their writers cannot notify, so engines never sleep, and poll every 100 ms.
    #[must_use]
    pub fn citus() -> Self {
        Self { sleep_after: bounded(Duration::MAX), ..Self::query(CITUS_NODES) }
    }

    pub(crate) fn is_citus(&self) -> bool {
        matches!(&self.origin, Origin::Query(query) if query == CITUS_NODES)
    }

    fn of(origin: Origin) -> Self {
        Self {
            origin,
            identities: Identities::default(),
            connections: 60,
            sleep_after: Duration::from_secs(30),
        }
    }

    /// Sets how many connections all processes together open to the listed databases of one server.
    /// Each process may always run one engine there. Defaults to 60.
    #[must_use]
    pub fn connections(mut self, per_server: usize) -> Self {
        self.connections = per_server;
        self
    }

    /// Sets how long an idle database keeps its engine and connections. Defaults to 30 seconds.
    #[must_use]
    pub fn sleep_after(mut self, idle: Duration) -> Self {
        if !self.is_citus() {
            self.sleep_after = bounded(idle);
        }
        self
    }

    /// Reads the list now. The databases get the pool size and the timeout of `main`. Entries that
    /// differ only in their user are asked whether they are one database, for up to ten seconds.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] if the file cannot be read, the query fails or the list is too
    /// long; [`ErrorKind::Unreachable`] if a query finds the main database down.
    pub async fn list(&self, main: &Database) -> Result<FleetList, Error> {
        let entries = match &self.origin {
            Origin::File(path) => {
                let path = path.clone();
                let main = main.clone();
                let read = tokio::task::spawn_blocking(move || read_file(&path, &main)).await;
                read.unwrap_or_else(|error| Err(invalid(error.to_string())))
            }
            Origin::Query(query) => Box::pin(main.in_time(read_query(query, main))).await,
        };

        let entries = entries.map_err(|error| self.locate("", &error))?;
        if entries.len() > DATABASES_MAX {
            return Err(self.locate("", &invalid(format!("more than {DATABASES_MAX} databases"))));
        }
        Ok(Box::pin(self.admit(entries, main)).await)
    }

    /// Separates the valid entries from the invalid and the repeated ones.
    async fn admit(&self, entries: Entries, main: &Database) -> FleetList {
        let mut all = vec![main.clone()];
        for (_, entry) in &entries {
            all.extend(entry.iter().map(|listed| listed.database.clone()));
        }
        let mut duplicates = self.identities.duplicates(all).await;
        duplicates.admit(Self::MAIN, main);

        let mut by_name = BTreeMap::new();
        let mut problems = Vec::new();
        for (position, entry) in entries {
            let added = entry.and_then(|listed| {
                let name = listed.name().to_owned();
                if by_name.contains_key(&name) {
                    return Err(invalid(format!("`{name}` is listed twice")));
                }
                if let Some(first) = duplicates.admit(&name, &listed.database) {
                    return Err(invalid(format!("`{name}` is the same database as `{first}`")));
                }
                Ok(by_name.insert(name, listed))
            });
            problems.extend(added.err().map(|error| self.locate(&position, &error)));
        }

        for listed in by_name.values_mut() {
            listed.is_chosen_by_user = duplicates.shares_its_address(&listed.database);
        }
        FleetList { databases: by_name.into_values().collect(), problems }
    }

    /// Returns `error` with the list and the `position` in it that it is about.
    fn locate(&self, position: &str, error: &Error) -> Error {
        let kind = match error.kind() {
            ErrorKind::Unreachable => ErrorKind::Unreachable,
            _ => ErrorKind::Configuration,
        };

        // The server's error quotes the text that it cannot read, which may be a connection string.
        let mut text = error.chain();
        let secrets = ["://", "password=", "password ="];
        if let Some(code) = error.sqlstate()
            && secrets.iter().any(|sign| text.contains(sign))
        {
            text = format!("error {code}, whose text may hold a password; run it with psql");
        }

        let located = Error::new(kind, format!("{:?}{position}: {text}", self.origin));
        error.hint().into_iter().fold(located, Error::with_hint)
    }
}

/// The entries of a list, each with its position.
type Entries = Vec<(String, Result<FleetDatabase, Error>)>;

fn read_file(path: &Path, main: &Database) -> Result<Entries, Error> {
    let text = std::fs::File::open(path).and_then(input::read);
    let text = text.map_err(|error| invalid(error.to_string()))?.replace("\r\n", "\n");

    let entry = |line: &str| {
        let (name, url) = line.split_once(char::is_whitespace).ok_or_else(|| {
            invalid("expected a name and a URL").with_hint("write: acme postgres://host/acme")
        })?;
        FleetDatabase::new(name, Some(url.trim()), Server::new(url.trim())?, main)
    };

    let lines = (1..).zip(text.split(['\n', '\r']).map(str::trim));
    let lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let lines = lines.take(DATABASES_MAX + 1);
    Ok(lines.map(|(number, line)| (format!(", line {number}"), entry(line))).collect())
}

async fn read_query(query: &str, main: &Database) -> Result<Entries, Error> {
    let text = include_str!("../../sql/session/fleet_list.sql")
        .replace("{limit}", &(DATABASES_MAX + 1).to_string())
        .replace("{query}", query.trim_end().trim_end_matches(';'));

    let mut entries = Entries::new();
    for message in main.connect().await?.simple_query(&text).await? {
        match message {
            SimpleQueryMessage::RowDescription(columns) => {
                let names = Vec::from_iter(columns.iter().map(SimpleColumn::name));
                let are_known = names.iter().all(|name| COLUMNS.contains(name));
                if !are_known || !names.contains(&"name") || names.len() < 2 {
                    let message = format!("it returns `{}`", names.join("`, `"));
                    return Err(invalid(message).with_hint(COLUMNS_HINT));
                }
            }
            SimpleQueryMessage::Row(row) => {
                entries.push((format!(", row {}", entries.len() + 1), of_row(&row, main)));
            }
            _ => {}
        }
    }
    Ok(entries)
}

fn of_row(row: &SimpleQueryRow, main: &Database) -> Result<FleetDatabase, Error> {
    let [name, url, host, port, dbname] = COLUMNS
        .map(|column| row.try_get(column).ok().flatten().filter(|text| !text.trim().is_empty()));

    let server = match (url, host.or(port).or(dbname)) {
        (Some(url), None) => Server::new(url)?,
        (None, Some(_)) => main.server.at(host, port, dbname)?,
        _ => return Err(invalid("expected exactly one address").with_hint(COLUMNS_HINT)),
    };
    FleetDatabase::new(name.unwrap_or_default(), url, server, main)
}

fn invalid(message: impl Into<String>) -> Error {
    Error::new(ErrorKind::Configuration, message)
}

impl FleetDatabase {
    fn new(name: &str, url: Option<&str>, server: Server, main: &Database) -> Result<Self, Error> {
        let is_valid = name.starts_with(|first: char| first.is_ascii_alphanumeric())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte))
            && name.len() <= NAME_BYTES_MAX;
        if !is_valid || name == Fleet::MAIN {
            return Err(invalid("invalid name").with_hint(
                "use up to 63 letters, digits and `_-.`, begin with a letter or digit, and leave \
                 `main` to the main database",
            ));
        }

        // With `hostaddr`, an entry could have the token for one host sent to another.
        let is_redirected = url.is_some() && server.has_host_address();
        let password_source = main.server.password_source().filter(|_| !is_redirected).cloned();

        let entry = Arc::new(Entry { name: name.to_owned(), url: url.map(str::to_owned) });
        let database = Database {
            listed: Some(Arc::clone(&entry)),
            pool_size: main.pool_size,
            answer_limit: main.answer_limit,
            ..Database::of(server.with_password_source(password_source))
        };
        Ok(Self { entry, database, is_chosen_by_user: false })
    }

    /// Returns the entry of `database`, if it comes from a list.
    pub(crate) fn of(database: &Database) -> Option<Self> {
        let entry = database.listed.clone()?;
        Some(Self { entry, database: database.clone(), is_chosen_by_user: false })
    }

    /// Returns what the databases of one server have in common, in the list that this one is from.
    #[doc(hidden)]
    #[must_use]
    pub fn server_key(&self) -> String {
        let server = &self.database.server;
        let user = if self.is_chosen_by_user { server.user() } else { "" };
        format!("{user}@{}:{}", server.host(), server.port())
    }

    /// Returns whether a later list has it as the same database on the same server. Equality does
    /// not compare the server's key, because a handler's copy of the entry does not know it.
    #[doc(hidden)]
    #[must_use]
    pub fn is_unchanged_in(&self, later: &Self) -> bool {
        self == later && self.is_chosen_by_user == later.is_chosen_by_user
    }

    /// Returns its name in the fleet.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.entry.name
    }

    /// Returns the database, to connect to it.
    #[must_use]
    pub fn database(&self) -> &Database {
        &self.database
    }

    /// Returns its connection string, which may contain a password. A database without one has
    /// the main database's login at its own [address](Self::address).
    #[must_use]
    pub fn url(&self) -> Option<&str> {
        self.entry.url.as_deref()
    }

    /// Returns its first host, that host's port, and its name on the server.
    #[must_use]
    pub fn address(&self) -> (&str, u16, &str) {
        let server = &self.database.server;
        (server.host(), server.port(), server.dbname())
    }
}

impl PartialEq for FleetDatabase {
    fn eq(&self, other: &Self) -> bool {
        self.name() == other.name() && self.database.server == other.database.server
    }
}

impl fmt::Debug for FleetDatabase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.name(), self.database.place())
    }
}
