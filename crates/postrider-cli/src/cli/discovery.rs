//! Lets commands find the development server that was started in their working directory.
//!
//! `up` writes its settings to a private file and locks it while it runs. The file counts only
//! while it is locked, so neither a copy in a repository nor a stopped server's port is ever used.
//! Its settings apply only to that server's database.

use std::fs::{self, File, TryLockError};
use std::io::{self, Read as _, Write as _};
use std::path::Path;

use clap::ArgMatches;
use postrider_system::{
    check_private, check_working_directory, create_private_directory, create_private_file,
    lock_readable,
};
use serde::{Deserialize, Serialize};

use super::variables;
use crate::database_url::DatabaseUrl;

const DIRECTORY: &str = ".postrider";
const FILE: &str = ".postrider/up.json";
const FILE_BYTES_MAX: u64 = 64 * 1024;
/// The variables that select a database without a URL.
const LOCATORS: [&str; 4] = ["PGHOST", "PGHOSTADDR", "PGDATABASE", "PGSERVICE"];

/// The settings of a development server, named like their configuration keys.
#[derive(Serialize, Deserialize)]
pub(super) struct Announcement {
    pub(super) database_url: String,
    pub(super) schema: String,
    pub(super) listen: Option<String>,
    pub(super) master_key_file: Option<String>,
    pub(super) webhook_allow: String,
}

/// The result of looking for a development server.
#[derive(Debug, Clone, Default)]
pub(super) enum Discovery {
    /// There is none, or the command is meant for another database.
    #[default]
    None,
    /// There is one, but it cannot be used for this reason.
    Unusable(String),
    /// It is running, and supplies defaults for these configuration keys.
    Running { url: DatabaseUrl, defaults: Vec<(&'static str, Option<String>)> },
}

impl Discovery {
    /// Looks for the server, unless the command line or the configuration names another database.
    pub(super) fn of(matches: &ArgMatches) -> Self {
        let Some((name, arguments)) = matches.subcommand() else { return Self::None };
        if ["up", "serve", "demo", "bench", "torture"].contains(&name)
            || matches!(arguments.try_get_raw("session_url"), Ok(Some(_)))
            || LOCATORS.into_iter().any(|name| variables::get(name).is_some())
        {
            return Self::None;
        }

        let configured = matches.get_one::<DatabaseUrl>("database_url").map(|url| &**url);
        match read() {
            Ok(Some(server)) if configured.is_none_or(|url| url == server.database_url) => {
                let defaults = vec![
                    ("schema", Some(server.schema)),
                    ("listen", server.listen),
                    ("master_key_file", server.master_key_file),
                    ("webhook_allow", Some(server.webhook_allow)),
                ];
                Self::Running { url: DatabaseUrl::discovered(server.database_url), defaults }
            }
            Ok(Some(_)) => Self::None,
            Ok(None) => Self::Unusable(
                "the development server of this directory is not running; start `postrider up`"
                    .to_owned(),
            ),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Self::None,
            Err(error) => Self::Unusable(format!("{FILE} is ignored: {error}")),
        }
    }

    /// Returns the running server's URL.
    pub(super) fn url(&self) -> Option<&DatabaseUrl> {
        let Self::Running { url, .. } = self else { return None };
        Some(url)
    }

    /// Returns the running server's value for a configuration key.
    pub(super) fn value(&self, key: &str) -> Option<&str> {
        let Self::Running { defaults, .. } = self else { return None };
        defaults.iter().find(|(name, _)| *name == key)?.1.as_deref()
    }

    /// Returns advice for a command that has no database.
    pub(super) fn hint(&self) -> &str {
        match self {
            Self::Unusable(reason) => reason,
            _ => "for development, run `postrider up` in this directory",
        }
    }
}

impl Announcement {
    /// Publishes the settings in the working directory until the returned file is closed.
    pub(super) fn publish(&self, data_directory: &Path) -> io::Result<File> {
        if std::path::absolute(DIRECTORY)?.starts_with(data_directory) {
            return Err(io::Error::other(format!("{FILE} would be inside the data directory")));
        }

        check_working_directory()?;
        if let Err(error) = create_private_directory(Path::new(DIRECTORY))
            && error.kind() != io::ErrorKind::AlreadyExists
        {
            return Err(error);
        }

        check_private(Path::new(DIRECTORY))?;
        if matches!(read(), Ok(Some(_))) {
            return Err(io::Error::other("another `postrider up` is running here"));
        }

        replace(&Path::new(DIRECTORY).join(".gitignore"), b"/.gitignore\n/up.json*\n")?;
        replace(Path::new(FILE), &serde_json::to_vec_pretty(self)?)
    }
}

/// Reads the announcement. Returns `None` if its server has stopped.
fn read() -> io::Result<Option<Announcement>> {
    check_private(Path::new(DIRECTORY))?;
    check_working_directory()?;
    check_private(Path::new(FILE))?;
    let file = File::open(FILE)?;

    match file.try_lock_shared() {
        Ok(()) => return Ok(None),
        Err(TryLockError::WouldBlock) => {}
        Err(TryLockError::Error(error)) => return Err(error),
    }

    let mut text = String::new();
    file.take(FILE_BYTES_MAX).read_to_string(&mut text)?;
    // The parser's message could quote the password.
    let damaged = |_| io::Error::other("it is damaged; restart `postrider up`");
    serde_json::from_str(&text).map(Some).map_err(damaged)
}

/// Atomically replaces a file with a private one, never following a link. Returns it locked.
pub(super) fn replace(path: &Path, contents: &[u8]) -> io::Result<File> {
    let temporary = path.with_added_extension(uuid::Uuid::new_v4().simple().to_string());
    let mut file = create_private_file(&temporary)?;
    let written = lock_readable(&file).and_then(|()| file.write_all(contents));
    if let Err(error) = written.and_then(|()| fs::rename(&temporary, path)) {
        let _ = fs::remove_file(&temporary);
        return Err(error);
    }
    Ok(file)
}
