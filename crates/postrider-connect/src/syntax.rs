//! Splits a connection string, either a URL or libpq's `keyword=value` form, into parameters.
//!
//! Errors never quote the input: in a malformed string, any part may belong to the password.

use percent_encoding::percent_decode_str;

use super::dialects::{self, Meaning};
use super::pair::{Pair, decode};
use super::{keywords, misconfigured, sqlx, warn_once};
use crate::Error;

const EXAMPLE: &str = "the format is postgres://user:password@host:5432/database";
const QUOTING: &str = "quote values with spaces, and escape ' and \\ in them: password='a b\\'c'";
const MAX_BYTES: usize = 64 * 1024;

/// Returns the parameters. Of two with the same name, the later takes precedence.
pub(crate) fn parse(input: &str) -> Result<Vec<Pair>, Error> {
    if input.len() > MAX_BYTES {
        return Err(malformed("it is longer than 64 KiB", EXAMPLE));
    }

    let text = unquote(input.trim_start_matches('\u{feff}'))?;
    if text.starts_with("psql ") || text.starts_with("export ") || text.starts_with("DATABASE_URL=")
    {
        return Err(malformed("it is a shell command", "keep only the part from postgres:// on"));
    }

    let is_scheme = |c: char| c.is_ascii_alphanumeric() || "+-_:".contains(c);
    match text.split_once("://") {
        Some((scheme, rest)) if scheme.chars().all(is_scheme) => {
            parse_url(&scheme.to_ascii_lowercase(), rest.trim_end())
        }
        _ => parse_keywords(text),
    }
}

fn malformed(problem: &str, hint: &str) -> Error {
    misconfigured(format!("the database URL cannot be read: {problem}"), hint)
}

fn wrong_scheme(hint: &str) -> Error {
    malformed("it does not begin with postgres://", hint)
}

/// Removes surrounding quotes, which `docker run --env-file` and cmd.exe leave in a value.
fn unquote(text: &str) -> Result<&str, Error> {
    let text = text.trim_start();
    for (open, close) in [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')] {
        if let Some(rest) = text.strip_prefix(open) {
            return rest.trim_end().strip_suffix(close).map(str::trim_start).ok_or_else(|| {
                malformed("it begins with a quote that is not closed", "remove the quote")
            });
        }
    }
    Ok(text)
}

fn parse_url(scheme: &str, text: &str) -> Result<Vec<Pair>, Error> {
    // SQLAlchemy appends its driver: postgresql+psycopg.
    let is_jdbc = match scheme.split('+').next().unwrap_or_default() {
        "postgres" | "postgresql" | "postgis" | "pgsql" | "pgx" | "pgx5" | "ecto" => false,
        "jdbc:postgresql" => true,
        "prisma" => return Err(wrong_scheme("use the direct URL, not that of Prisma Accelerate")),
        _ => return Err(wrong_scheme(EXAMPLE)),
    };
    if text.contains(['\n', '\r']) {
        return Err(malformed("it contains a line break", "write the URL on one line"));
    }

    let (credentials, rest) = split_credentials(text);
    let (location, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (authority, dbname) = location.split_once('/').unwrap_or((location, ""));
    if rest.len() < text.len() && is_ambiguous(credentials, authority, dbname, query) {
        let hint = "write @ as %40 in the user name, the password and the database name";
        return Err(malformed("it contains more than one @", hint));
    }

    let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
    let (hosts, ports) = split_hosts(authority)?;
    let parts = [
        ("user", user),
        ("password", password),
        ("host", hosts.as_str()),
        ("port", ports.as_str()),
        ("dbname", dbname),
    ];
    let mut pairs: Vec<Pair> = parts
        .into_iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(keyword, value)| (keyword.to_owned(), decode(value)))
        .collect();

    if is_jdbc {
        pairs.extend(dialects::with_jdbc_tls(parse_query(&query.replace('+', " "))?));
    } else {
        pairs.extend(parse_query(query)?);
    }

    if pairs.iter().filter(|(name, _)| name == "host").count() > 1 {
        let advice = "for failover, write postgres://a,b/database";
        warn_once(format!("the parameter `host` replaces the database URL's host; {advice}"));
    }
    Ok(pairs)
}

/// Splits at the `@` that ends the credentials. Unlike libpq, this allows `/` in a password:
/// generated passwords contain it, and libpq would print their parts as port and database.
fn split_credentials(text: &str) -> (&str, &str) {
    let Some((head, rest)) = text.split_once('@') else { return ("", text) };
    let in_query = head.split_once('?').is_some_and(|(start, query)| is_query(start, query));
    let in_path = head
        .split_once('/')
        .is_some_and(|(start, _)| !start.contains(':') || start.starts_with('['));
    if in_query || in_path { ("", text) } else { (head, rest) }
}

/// Whether `start?query` is a server with parameters, and not a user with `?` in the password.
fn is_query(start: &str, query: &str) -> bool {
    let authority = start.split('/').next().unwrap_or_default();
    let may_be_login = authority.contains(':') && !authority.starts_with('[');
    let has_ports = split_hosts(authority)
        .is_ok_and(|(_, ports)| ports.chars().all(|c| c.is_ascii_digit() || c == ','));
    // A password may show one sign of a server by chance, but hardly two.
    let signs = [has_ports, start.contains('/'), query.contains("password=")];
    query.split('&').any(is_known)
        && (!may_be_login || signs.into_iter().filter(|sign| *sign).count() >= 2)
}

/// Whether the credentials might extend to a later `@`, so that the host is part of the password.
fn is_ambiguous(credentials: &str, authority: &str, dbname: &str, query: &str) -> bool {
    let has_port = authority.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    let has_password = credentials.contains(':') || authority.contains(':');
    let is_plain_name = (has_port || !has_password) && !dbname.contains(['/', ':']);
    authority.contains('@')
        || (dbname.contains('@') && !is_plain_name)
        || (query.contains('@') && !query.split_terminator('&').all(is_known))
}

fn is_known(parameter: &str) -> bool {
    parameter.split_once('=').is_some_and(|(name, _)| {
        let name = percent_decode_str(name).decode_utf8_lossy();
        keywords::find(&name).is_some() || dialects::translate(&name, "").is_some()
    })
}

/// Turns `a:1,[::1]:2` into the lists `a,::1` and `1,2`.
fn split_hosts(authority: &str) -> Result<(String, String), Error> {
    let mut hosts = Vec::new();
    let mut ports = Vec::new();
    for entry in authority.split(',') {
        let (host, port) = match entry.strip_prefix('[') {
            None => entry.split_once(':').unwrap_or((entry, "")),
            Some(rest) => rest
                .split_once("]:")
                .or_else(|| Some((rest.strip_suffix(']')?, "")))
                .filter(|(address, _)| !address.is_empty())
                .ok_or_else(|| malformed("an IPv6 address is malformed", "write [::1]:5432"))?,
        };
        hosts.push(host);
        ports.push(port);
    }
    Ok((hosts.join(","), ports.join(",")))
}

fn parse_query(query: &str) -> Result<Vec<Pair>, Error> {
    let mut pairs = Vec::new();
    let mut hosts = Vec::new();
    let mut ports = Vec::new();
    for parameter in query.split('&').filter(|parameter| !parameter.is_empty()) {
        let (name, value) = parameter.split_once('=').ok_or_else(|| {
            malformed("a parameter has no `=`", "write ?name=value&name=value, and & as %26")
        })?;
        let name = percent_decode_str(name.trim()).decode_utf8_lossy().into_owned();

        if hides_parameter(&name, value) {
            let hint = "separate parameters with &; inside a value, write ? as %3F and ; as %3B";
            return Err(malformed("a parameter follows a second `?` or a `;`", hint));
        }

        let value = sqlx::decode_value(&name, dialects::keyword(&name), value);
        // SQLAlchemy lists failover hosts as `host=a:1&host=b:2`.
        let parts: Vec<&[u8]> = value.split(|byte| *byte == b':').collect();
        match (name.as_str(), parts.as_slice()) {
            ("host", [host, port]) if !host.starts_with(b"/") => {
                hosts.push(host.to_vec());
                ports.resize(hosts.len() - 1, Vec::new());
                ports.push(port.to_vec());
            }
            ("host", _) => match value.as_slice() {
                [b'[', address @ .., b']'] => hosts.push(address.to_vec()),
                _ => hosts.push(value),
            },
            ("port", _) => ports.push(value),
            _ => pairs.push((name, value)),
        }
    }

    pairs.extend(hosts.into_iter().map(|host| ("host".to_owned(), host)));
    pairs.extend(ports.into_iter().map(|port| ("port".to_owned(), port)));
    Ok(join_lists(sqlx::join_options(pairs)))
}

/// Whether a value has swallowed a parameter that has an effect, as in `a=b?sslmode=require`.
fn hides_parameter(name: &str, value: &str) -> bool {
    let is_free_text =
        matches!(dialects::keyword(name), Some("options" | "password" | "sslpassword"));
    let tails = value.split(['?', ';']).skip(1).filter_map(|tail| tail.split_once('='));
    let mut hidden = tails.filter_map(|(name, value)| dialects::translate(name.trim(), value));
    !is_free_text && hidden.any(|meaning| !matches!(meaning, Meaning::Irrelevant))
}

/// Joins repeated hosts and ports into failover lists, as tokio-postgres does. A single host
/// takes the last port.
fn join_lists(mut pairs: Vec<Pair>) -> Vec<Pair> {
    let mut has_several_hosts = false;
    for keyword in ["host", "hostaddr", "port"] {
        if keyword == "port" && !has_several_hosts {
            break;
        }

        let repeated = pairs.extract_if(.., |(name, _)| name == keyword);
        let values: Vec<Vec<u8>> = repeated.map(|(_, value)| value).collect();
        if !values.is_empty() {
            let list = values.join(&b',');
            has_several_hosts |= list.contains(&b',');
            pairs.push((keyword.to_owned(), list));
        }
    }
    pairs
}

fn parse_keywords(text: &str) -> Result<Vec<Pair>, Error> {
    if dialects::uses_semicolons(text) {
        let problem = "it is separated by semicolons, as for Npgsql (.NET), ODBC or PDO";
        return Err(malformed(problem, "write host=… port=… dbname=… user=… password='…'"));
    }

    let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    let mut pairs = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let Some((name, tail)) = rest.split_once('=').filter(|(name, _)| is_name(name.trim()))
        else {
            return Err(if pairs.is_empty() {
                wrong_scheme(EXAMPLE)
            } else {
                malformed("a word is not followed by `=`", QUOTING)
            });
        };
        let (value, tail) = take_value(tail.trim_ascii_start())?;
        pairs.push((name.trim().to_owned(), value.into_bytes()));
        rest = tail.trim_start();
    }
    Ok(join_lists(pairs))
}

/// Returns the value at the start of `text`, and the text after it.
fn take_value(text: &str) -> Result<(String, &str), Error> {
    let quoted = text.strip_prefix('\'');
    let mut value = String::new();
    let mut characters = quoted.unwrap_or(text).chars();
    loop {
        match (characters.next(), quoted.is_some()) {
            (None, true) => return Err(malformed("a quote is not closed", QUOTING)),
            (None, false) | (Some('\''), true) => break,
            (Some(space), false) if space.is_ascii_whitespace() => break,
            (Some('\\'), _) => value.extend(characters.next()),
            (Some(character), _) => value.push(character),
        }
    }
    Ok((value, characters.as_str()))
}
