//! Parameters that other drivers, ORMs and poolers add to a URL, in libpq's terms.
//!
//! Invariant: a parameter that asks for security is translated or refused, never ignored.

use super::keywords::{self, KEYWORDS, SSL_MODES};
use super::pair::Pair;
use super::sqlx;

/// What a foreign parameter means here.
pub(crate) enum Meaning {
    /// Another name for this keyword.
    Alias(&'static str),
    /// This keyword with this value.
    Setting(&'static str, &'static str),
    /// At least this `sslmode`.
    MinimumSslMode(&'static str),
    /// Tunes the other driver only.
    Irrelevant,
    /// Has no effect although the user may expect one; with advice.
    Ignored(&'static str),
    /// Cannot be honoured; with advice.
    Refused(&'static str),
}

/// Names, in the form of [`normalize`], that tune another driver or its pool.
const IRRELEVANT: &[&str] = &[
    // Prisma
    "pgbouncer connectionlimit pooltimeout sockettimeout statementcachesize",
    "maxconnectionlifetime maxidleconnectionlifetime",
    // Supabase, Vercel, node-postgres
    "supa workaround poolmode uselibpqcompat",
    // pgx, lib/pq, sqlx
    "poolmaxconns poolminconns poolminidleconns poolmaxconnlifetime poolmaxconnlifetimejitter",
    "poolmaxconnidletime poolhealthcheckperiod defaultqueryexecmode statementcachecapacity",
    "statementcachemode descriptioncachecapacity prefersimpleprotocol binaryparameters",
    // JDBC
    "preparethreshold preparedstatementcachequeries preparedstatementcachesizemib",
    "preferquerymode rewritebatchedinserts defaultrowfetchsize stringtype tcpkeepalive autosave",
    "logintimeout assumeminserverversion loggerlevel binarytransfer hostrecheckseconds",
    "characterencoding useunicode adaptivefetch adaptivefetchmaximum adaptivefetchminimum",
    "allowencodingchanges binarytransferdisable binarytransferenable cancelsignaltimeout",
    "classloaderstrategy cleanupsavepoints connectexecutor connectexecutorarg",
    "convertbooleantonumeric databasemetadatacachefields databasemetadatacachefieldsmib",
    "disablecolumnsanitiser escapesyntaxcallmode flushcacheonddl groupstartupparameters",
    "gssresponsetimeout gssusedefaultcreds hideunprivilegedobjects jaasapplicationname jaaslogin",
    "kerberosservername loggerfile logservererrordetail logunclosedconnections maxresultbuffer",
    "maxsendbuffersize pemkeyalgorithm protocolversion querytimeout quotereturningidentifiers",
    "readonlymode receivebuffersize rewritebatchedinsertssize scrammaxiterations sendbuffersize",
    "sslresponsetimeout tcpnodelay unknownlength usespnego xmlfactoryfactory",
    // SQLAlchemy, Rails, Doctrine, Ecto
    "preparedstatementcachesize asyncfallback pool poolsize preparedstatements encoding",
    "reconnect checkouttimeout serverversion charset",
];

/// Gives a name one spelling, because drivers write `sslMode`, `ssl-mode` or `ssl_mode`.
fn normalize(name: &str) -> String {
    name.replace(['_', '-'], "").to_ascii_lowercase()
}

/// The meaning of a parameter, or `None` if no known driver has it.
pub(crate) fn translate(name: &str, value: &str) -> Option<Meaning> {
    use Meaning::{Alias, Ignored, Irrelevant, MinimumSslMode, Refused, Setting};
    if sqlx::setting_name(name).is_some() {
        return Some(Alias("options"));
    }

    let name = normalize(name);
    let value = value.to_ascii_lowercase();
    Some(match (name.as_str(), value.as_str()) {
        ("ssl" | "requiressl", "true" | "1") | ("ssl" | "sslmode", "no-verify") => {
            MinimumSslMode("require")
        }
        ("ssl" | "requiressl", "false" | "0") => Irrelevant,
        ("ssl", mode) if keywords::strictness(mode).is_some() => {
            MinimumSslMode(SSL_MODES[keywords::strictness(mode)?])
        }
        ("sslaccept", "strict") => MinimumSslMode("verify-full"),
        ("sslaccept", "accept_invalid_certs")
        | ("sslfactory", "org.postgresql.ssl.nonvalidatingfactory")
        | ("sslfactory", "org.postgresql.ssl.libpqfactory") => Irrelevant,
        ("ssl" | "requiressl" | "sslaccept" | "sslhostnameverifier", _)
        | ("sslfactory" | "sslfactoryarg", _) => {
            Refused("configure TLS with sslmode and sslrootcert")
        }
        ("sslpasswordcallback", _) => Refused("give sslkey a key that is not encrypted"),
        ("sslidentity", _) => {
            Refused("run `openssl pkcs12 -in FILE -nodes -out NEW.pem`, and set sslcert and sslkey")
        }
        ("socketfactory" | "socketfactoryarg" | "cloudsqlinstance", _) => {
            Refused("run the provider's proxy, and connect to its port or socket")
        }
        ("enableiamauth", "false") => Irrelevant,
        ("authenticationpluginclassname" | "wrapperplugins" | "enableiamauth", _) => Refused(
            "the driver's plugins cannot run here; leave it out, and for a cloud's login set \
             POSTRIDER_PASSWORD_COMMAND or a password callback",
        ),
        ("targetservertype", "primary" | "master") => Setting("target_session_attrs", "read-write"),
        ("targetservertype", "secondary" | "slave") => Setting("target_session_attrs", "read-only"),
        ("targetservertype", _) | ("schema" | "currentschema" | "searchpath", "public") => {
            Irrelevant
        }
        ("loadbalancehosts", "true") => Setting("load_balance_hosts", "random"),
        ("loadbalancehosts", "false") => Setting("load_balance_hosts", "disable"),
        ("schema" | "currentschema" | "searchpath", _) => Ignored(
            "Postrider's schema is set with --schema, a search path with \
             options=-csearch_path%3DNAME",
        ),
        (
            "timezone" | "statementtimeout" | "locktimeout" | "idleintransactionsessiontimeout",
            _,
        ) => Ignored("pass server settings as options=-cNAME%3DVALUE"),
        ("gssencmode", "allow") => Setting("gssencmode", "prefer"),
        ("readonly", "false") => Irrelevant,
        ("readonly", _) => Refused("the engine must write; leave it out"),
        ("localsocketaddress", _) => Refused("the engine cannot choose its address; leave it out"),
        ("username", _) => Alias("user"),
        ("database", _) => Alias("dbname"),
        ("sslca", _) => Alias("sslrootcert"),
        ("keepalivesretries", _) => Alias("keepalives_count"),
        _ if IRRELEVANT.iter().flat_map(|names| names.split(' ')).any(|known| known == name) => {
            Irrelevant
        }
        _ => Alias(KEYWORDS.iter().find(|(keyword, ..)| normalize(keyword) == name)?.0),
    })
}

/// Returns the keyword for which a parameter is only another name.
pub(crate) fn keyword(name: &str) -> Option<&'static str> {
    match translate(name, "")? {
        Meaning::Alias(keyword) => Some(keyword),
        _ => None,
    }
}

/// Translates `ssl=true` of a JDBC URL without `sslmode` to `verify-full`, because JDBC then
/// verifies the server, whereas libpq would only encrypt.
pub(crate) fn with_jdbc_tls(pairs: Vec<Pair>) -> Vec<Pair> {
    let mut pairs = with_java_authorities(pairs);
    let is_decided = pairs.iter().any(|(name, value)| {
        normalize(name) == "sslmode"
            || (name == "sslfactory" && value.ends_with(b".NonValidatingFactory"))
    });
    for (name, value) in &mut pairs {
        if !is_decided && name == "ssl" && value.eq_ignore_ascii_case(b"true") {
            *value = b"verify-full".to_vec();
        }
    }
    pairs
}

/// Replaces the factory that trusts Java's authorities by those of the system.
///
/// That factory checks the certificate in every mode, so a mode that insists on TLS becomes
/// `verify-full`. Any other mode also accepts plain text, and so promises nothing.
fn with_java_authorities(mut pairs: Vec<Pair>) -> Vec<Pair> {
    let is_factory = |(name, value): &Pair| {
        name == "sslfactory" && value == b"org.postgresql.ssl.DefaultJavaSSLFactory"
    };
    let Some(index) = pairs.iter().position(is_factory) else { return pairs };
    pairs.remove(index);

    let given = |wanted: &str| {
        let (_, value) = pairs.iter().rfind(|(name, _)| normalize(name) == wanted)?;
        Some(String::from_utf8_lossy(value).to_ascii_lowercase())
    };
    let insists = match given("sslmode") {
        Some(mode) => keywords::strictness(&mode) >= keywords::strictness("require"),
        None => given("ssl").is_some_and(|value| value != "false"),
    };
    let has_authorities = given("sslrootcert").is_some();

    if insists {
        pairs.push(("ssl".to_owned(), b"verify-full".to_vec()));
        pairs.extend((!has_authorities).then(|| ("sslrootcert".to_owned(), b"system".to_vec())));
    }
    pairs
}

/// Whether the text looks like `Host=db;Username=app`.
pub(crate) fn uses_semicolons(text: &str) -> bool {
    let Some((first, rest)) = text.split_once(';') else { return false };
    let Some((name, value)) = first.split_once('=') else { return false };
    // In libpq's form, a semicolon can be part of a password or of a quoted value.
    name.trim() != "password" && !value.contains(['=', '\'']) && rest.contains('=')
}
