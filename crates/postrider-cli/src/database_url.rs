//! A database URL as commands pass it around. Only the library parses it.
//!
//! `Debug` omits the URL, because it may contain a password.

use postrider::{Database, Error};
use postrider_embedded::PrivateServer;

/// A connection string. An empty one leaves everything to the `PG*` variables.
#[derive(Clone, Default)]
pub(crate) struct DatabaseUrl {
    text: String,
    is_private: bool,
}

impl DatabaseUrl {
    /// The URL of a server that this program started. The user's `PG*` variables do not apply.
    pub(crate) fn private(server: &PrivateServer) -> Self {
        Self { text: server.url(), is_private: true }
    }

    /// The URL of a running `postrider up`. The user's `PG*` variables do not apply.
    pub(crate) fn discovered(text: String) -> Self {
        Self { text, is_private: true }
    }

    pub(crate) fn database(&self) -> Result<Database, Error> {
        match self.is_private {
            true => Database::without_environment(&self.text),
            false => Database::new(&self.text),
        }
    }
}

impl From<&str> for DatabaseUrl {
    fn from(text: &str) -> Self {
        Self { text: text.to_owned(), is_private: false }
    }
}

impl std::ops::Deref for DatabaseUrl {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl std::fmt::Debug for DatabaseUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DatabaseUrl").finish_non_exhaustive()
    }
}
