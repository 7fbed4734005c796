//! Explains a failed connection: whether the address, the login, TLS or the network is at fault.
//!
//! Invariant: the password never appears.

use super::{TOO_MANY_CONNECTIONS, misconfigured, tls};
use crate::{Error, ErrorKind};

const CHECK_SERVER: &str = "is the server running, and is the URL right?";

pub(crate) fn explain(location: &str, error: tokio_postgres::Error) -> Error {
    if let Some(report) = error.as_db_error() {
        let message =
            format!("PostgreSQL at {location} refused the connection: {}", report.message());
        // Supavisor reports a full pool as an internal error, with a code of its own in the text.
        let is_full = report.message().contains("(EMAXCONN");
        let sqlstate = if is_full { TOO_MANY_CONNECTIONS } else { report.code().code() };
        let hint = match sqlstate {
            "3D000" => "create the database, or name another in the URL",
            "28000" if is_from_hba(&error) => "check sslmode, and the server's pg_hba.conf",
            "28000" if report.message().contains("certificate") => {
                "set sslcert and sslkey to a client certificate of this user"
            }
            "28P01" | "28000" => {
                "check the user and the password in the URL, in PGPASSWORD or in ~/.pgpass"
            }
            TOO_MANY_CONNECTIONS => "raise max_connections, or lower the pool sizes",
            _ => "see the server's log",
        };
        let kind = ErrorKind::Refused(sqlstate.to_owned());
        return Error::new(kind, message).with_hint(hint).with_source(error);
    }

    if let Some((reason, hint)) = tls::explain(&error) {
        let message = format!("TLS with PostgreSQL at {location} failed: {reason}");
        return misconfigured(message, hint).with_source(error);
    }

    let reason =
        std::error::Error::source(&error).map_or_else(|| error.to_string(), ToString::to_string);
    explain_reason(location, &reason).with_source(error)
}

/// Explains a failure by the driver's message, because the driver has no codes for these.
fn explain_reason(location: &str, reason: &str) -> Error {
    let (problem, hint) = match reason {
        "password missing" => (
            "asks for a password, and none was given",
            "put the password in the URL, in PGPASSWORD or in ~/.pgpass",
        ),
        "server does not support TLS" => (
            "does not offer TLS, which sslmode requires",
            "enable TLS on the server, or change sslmode in the URL or in PGSSLMODE",
        ),
        "server did not use channel binding" => (
            "does not use channel binding, which channel_binding requires",
            "enable TLS and scram-sha-256 on the server, or use channel_binding=prefer",
        ),
        "unsupported authentication method" | "unsupported SASL mechanism" => (
            "asks for an unsupported login method, such as GSSAPI or OAuth",
            "allow scram-sha-256 or cert for this user in pg_hba.conf",
        ),
        "database does not allow writes" | "database is not read only" => {
            return unsuitable(location, reason);
        }
        _ => return no_answer(location, reason),
    };
    misconfigured(format!("PostgreSQL at {location} {problem}"), hint)
}

/// Whether `pg_hba.conf` rejected the connection. Translated messages name the file too.
pub(crate) fn is_from_hba(error: &tokio_postgres::Error) -> bool {
    error.as_db_error().is_some_and(|report| report.message().contains("pg_hba.conf"))
}

/// Whether another password might be accepted. Logins through PAM fail with 28000, and those of
/// PgBouncer with 08P01, but both codes have other causes too.
pub(crate) fn rejects_password(error: &Error) -> bool {
    let ErrorKind::Refused(sqlstate) = &error.0.kind else { return false };
    match sqlstate.as_str() {
        "28P01" => true,
        "28000" => !error.0.message.contains("pg_hba.conf"),
        "08P01" => error.0.message.contains("authentication failed"),
        _ => false,
    }
}

pub(crate) fn no_answer(location: &str, reason: &str) -> Error {
    Error::new(ErrorKind::Unreachable, format!("no PostgreSQL answers at {location}: {reason}"))
        .with_hint(CHECK_SERVER)
}

pub(crate) fn timed_out(location: &str) -> Error {
    no_answer(location, "the connection timed out")
        .with_hint("check that the server is running and reachable")
}

/// Builds the error for a server in the wrong role, which a failover may change.
pub(crate) fn unsuitable(location: &str, reason: &str) -> Error {
    Error::new(ErrorKind::Unreachable, format!("PostgreSQL at {location} cannot be used: {reason}"))
        .with_hint("check the hosts and target_session_attrs")
}

/// One error for all hosts. A server that refused the login says more than those that are down.
pub(crate) fn of_all_hosts(mut errors: Vec<Error>) -> Error {
    let refused = errors.iter().position(|error| !error.is_outage());
    if refused.is_some() || errors.len() == 1 {
        return errors.swap_remove(refused.unwrap_or(0));
    }
    let messages: Vec<String> = errors.iter().map(ToString::to_string).collect();
    Error::new(ErrorKind::Unreachable, messages.join("; ")).with_hint(CHECK_SERVER)
}
