//! A database URL as commands pass it around.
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

    /// Returns the URL of another database on the same server. `name` must need no escapes.
    pub(crate) fn with_database(&self, name: &str) -> Self {
        let text = match self.text.split_once("://") {
            Some((scheme, rest)) if !scheme.contains('=') => {
                // As in libpq, a password may contain a question mark.
                let host_at = rest.split('/').next().and_then(|part| part.rfind('@')).unwrap_or(0);
                let path_at =
                    rest[host_at..].find(['/', '?']).map_or(rest.len(), |at| host_at + at);
                let (server, rest) = rest.split_at(path_at);

                let query = rest.split_once('?').map_or("", |(_, query)| query);
                let kept = query.split('&').filter(|pair| !pair.starts_with("dbname="));
                let url = format!("{scheme}://{server}/{name}?{}", Vec::from_iter(kept).join("&"));
                url.trim_end_matches('?').to_owned()
            }
            _ if self.text.is_empty() => format!("postgresql:///{name}"),
            _ => format!("{} dbname={name}", self.text),
        };
        Self { text, is_private: self.is_private }
    }

    pub(crate) fn database(&self) -> Result<Database, Error> {
        if self.is_private {
            Database::without_environment(&self.text)
        } else {
            Database::new(&self.text)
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

#[cfg(test)]
mod tests {
    use super::DatabaseUrl;

    #[test]
    fn another_database_keeps_the_server_and_the_parameters() {
        for (url, other) in [
            ("postgres://u:p?w@h:1/shop?sslmode=require", "postgres://u:p?w@h:1/t?sslmode=require"),
            ("postgresql://h", "postgresql://h/t"),
            ("postgres://?host=/run&dbname=shop", "postgres:///t?host=/run"),
            ("jdbc:postgresql://h/shop?user=u", "jdbc:postgresql://h/t?user=u"),
            ("postgresql+psycopg://h/shop", "postgresql+psycopg://h/t"),
            ("password=a://b", "password=a://b dbname=t"),
            ("host=h dbname=shop", "host=h dbname=shop dbname=t"),
            ("", "postgresql:///t"),
        ] {
            assert_eq!(&*DatabaseUrl::from(url).with_database("t"), other);
        }
    }
}
