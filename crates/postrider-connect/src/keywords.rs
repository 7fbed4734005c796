//! The connection parameters of libpq 18, with their environment variables and allowed values.

use Values::{Integer, OneOf, Secret, Text, Unsupported};

/// The values that a parameter accepts.
#[derive(Clone, Copy)]
pub(crate) enum Values {
    Text,
    /// Any bytes.
    Secret,
    Integer,
    OneOf(&'static [&'static str]),
    /// A feature that the driver lacks: the values that do not need it, and advice for the others.
    Unsupported(&'static [&'static str], &'static str),
}

/// A keyword, its environment variable (empty if it has none), and its values.
pub(crate) type Keyword = (&'static str, &'static str, Values);

/// From the weakest to the strictest.
pub(crate) const SSL_MODES: &[&str] =
    &["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];
const TLS_VERSIONS: Values = OneOf(&["", "TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"]);
const SESSIONS: Values =
    OneOf(&["any", "read-write", "read-only", "primary", "standby", "prefer-standby"]);
const OTHER_LOGIN: Values = Unsupported(&[], "log in with a password or a client certificate");

/// Every parameter of libpq. Those that no other module reads are accepted and have no effect.
pub(crate) const KEYWORDS: &[Keyword] = &[
    ("host", "PGHOST", Text),
    ("hostaddr", "PGHOSTADDR", Text),
    ("port", "PGPORT", Text),
    ("dbname", "PGDATABASE", Text),
    ("user", "PGUSER", Text),
    ("password", "PGPASSWORD", Secret),
    ("passfile", "PGPASSFILE", Text),
    ("service", "PGSERVICE", Text),
    ("options", "PGOPTIONS", Text),
    ("application_name", "PGAPPNAME", Text),
    ("fallback_application_name", "", Text),
    ("client_encoding", "PGCLIENTENCODING", Text),
    ("connect_timeout", "PGCONNECT_TIMEOUT", Integer),
    ("keepalives", "", Integer),
    ("keepalives_idle", "", Integer),
    ("keepalives_interval", "", Integer),
    ("keepalives_count", "", Integer),
    ("tcp_user_timeout", "", Integer),
    ("target_session_attrs", "PGTARGETSESSIONATTRS", SESSIONS),
    ("load_balance_hosts", "PGLOADBALANCEHOSTS", OneOf(&["disable", "random"])),
    ("channel_binding", "PGCHANNELBINDING", OneOf(&["disable", "prefer", "require"])),
    ("require_auth", "PGREQUIREAUTH", Text),
    ("requirepeer", "PGREQUIREPEER", Text),
    ("sslmode", "PGSSLMODE", OneOf(SSL_MODES)),
    ("sslnegotiation", "PGSSLNEGOTIATION", OneOf(&["postgres", "direct"])),
    ("sslrootcert", "PGSSLROOTCERT", Text),
    ("sslcrl", "PGSSLCRL", Text),
    ("sslcrldir", "PGSSLCRLDIR", Text),
    ("sslcert", "PGSSLCERT", Text),
    ("sslkey", "PGSSLKEY", Text),
    ("sslpassword", "", Secret),
    ("sslsni", "PGSSLSNI", Integer),
    ("sslcompression", "PGSSLCOMPRESSION", Text),
    ("sslkeylogfile", "", Text),
    ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", TLS_VERSIONS),
    ("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION", OneOf(&["", "TLSv1.2", "TLSv1.3"])),
    (
        "sslcertmode",
        "PGSSLCERTMODE",
        Unsupported(&["disable", "allow"], "use allow, and require certificates in pg_hba.conf"),
    ),
    (
        "gssencmode",
        "PGGSSENCMODE",
        Unsupported(&["disable", "prefer"], "use disable, and encrypt with sslmode=verify-full"),
    ),
    ("krbsrvname", "PGKRBSRVNAME", Text),
    ("gsslib", "PGGSSLIB", Text),
    ("gssdelegation", "PGGSSDELEGATION", Text),
    ("min_protocol_version", "PGMINPROTOCOLVERSION", Unsupported(&["3.0"], "use 3.0")),
    ("max_protocol_version", "PGMAXPROTOCOLVERSION", OneOf(&["3.0", "3.2", "latest"])),
    (
        "replication",
        "",
        Unsupported(&["0", "false", "off", "no"], "remove it: an ordinary connection is needed"),
    ),
    ("scram_client_key", "", OTHER_LOGIN),
    ("scram_server_key", "", OTHER_LOGIN),
    ("oauth_issuer", "", OTHER_LOGIN),
    ("oauth_client_id", "", OTHER_LOGIN),
    ("oauth_client_secret", "", OTHER_LOGIN),
    ("oauth_scope", "", OTHER_LOGIN),
];

pub(crate) fn find(name: &str) -> Option<&'static Keyword> {
    KEYWORDS.iter().find(|(keyword, ..)| *keyword == name)
}

/// The position of an `sslmode` in [`SSL_MODES`].
pub(crate) fn strictness(mode: &str) -> Option<usize> {
    SSL_MODES.iter().position(|known| known.eq_ignore_ascii_case(mode))
}
