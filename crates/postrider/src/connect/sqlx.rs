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
        // Only its URL shows the password and the TLS settings. But sqlx does not escape the names
        // there, and panics if one does not fit, so that URL is written with others.
        let written = options.clone().host("host").username("user").database("name").to_url_lossy();
        let tls = written.query().unwrap_or_default().split('&').filter(|it| it.starts_with("ssl"));
        let password = written.password().map(|encoded| format!("password={encoded}"));

        let socket = options.get_socket().map(|path| path.to_string_lossy());
        let port = options.get_port().to_string();
        let known = [
            ("host", socket.as_deref().or(Some(options.get_host()))),
            ("port", Some(port.as_str())),
            ("user", Some(options.get_username())),
            ("dbname", options.get_database()),
            ("options", options.get_options()),
        ];

        let known = known.into_iter().filter_map(|(name, value)| Some(parameter(name, value?)));
        let all = Vec::from_iter(known.chain(password).chain(tls.map(str::to_owned)));
        Self::without_environment(&format!("postgres://?{}", all.join("&")))
    }
}

/// Writes a parameter of a URL, with every byte of its value escaped.
fn parameter(name: &str, value: &str) -> String {
    let escaped = String::from_iter(value.bytes().map(|byte| format!("%{byte:02X}")));
    format!("{name}={escaped}")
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
