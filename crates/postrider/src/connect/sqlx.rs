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
        // In its URL, sqlx escapes none of these, and it leaves out the server's options.
        let host =
            options.get_socket().map_or(options.get_host().into(), |it| it.to_string_lossy());
        let parameters = [
            ("host", Some(&*host)),
            ("user", Some(options.get_username())),
            ("dbname", Some(options.get_database().unwrap_or(options.get_username()))),
            ("options", options.get_options()),
        ];
        let harmless = options.clone().host("host").username("user").database("name");

        let mut url = harmless.to_url_lossy().to_string();
        for (name, value) in parameters {
            let Some(value) = value else { continue };
            url.push(if url.contains('?') { '&' } else { '?' });
            url += &format!("{name}=");
            url.extend(value.bytes().map(|byte| format!("%{byte:02X}")));
        }
        Self::without_environment(&url)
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
