//! Describes a database by the options of an sqlx pool.

use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions as _, PgPool};

use super::Database;
use crate::Error;

/// Takes the server, the login, the TLS settings and the server's `options`. Only sqlx has read the
/// environment, so both connect to the same place.
impl TryFrom<&PgConnectOptions> for Database {
    type Error = Error;

    fn try_from(options: &PgConnectOptions) -> Result<Self, Error> {
        let url = options.to_url_lossy().to_string();

        // sqlx leaves these out of its URL. It would write a space as `+`, which libpq keeps.
        let separator = if url.contains('?') { '&' } else { '?' };
        let settings = options.get_options().map(|settings| {
            let encoded = String::from_iter(settings.bytes().map(|byte| format!("%{byte:02X}")));
            format!("{separator}options={encoded}")
        });
        Self::without_environment(&(url + &settings.unwrap_or_default()))
    }
}

/// Takes the options with which the pool connects at this moment. If your password changes while
/// the engine runs, add a [`Database::password_source`].
impl TryFrom<&PgPool> for Database {
    type Error = Error;

    fn try_from(pool: &PgPool) -> Result<Self, Error> {
        Self::try_from(&*pool.connect_options())
    }
}

impl Database {
    /// Stands in for a database whose options were refused, until the start reports that.
    pub(crate) fn placeholder() -> Self {
        Self::without_environment("postgres://nobody@invalid/none").expect("the URL is valid")
    }
}
