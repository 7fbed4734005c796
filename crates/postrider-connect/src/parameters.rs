//! Merges connection parameters in libpq's order: the string, then its service, then variables.
//!
//! Errors name a parameter and its origin, never its value. Nothing here implements `Debug`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::dialects::{self, Meaning};
use super::environment::{Environment, name_in_home};
use super::keywords::{self, KEYWORDS, Keyword, Values, strictness};
use super::{misconfigured, service, sqlx, syntax, warn_once};
use crate::Error;

const URL: &str = "the database URL";

#[derive(Clone, PartialEq)]
struct Value {
    bytes: Vec<u8>,
    origin: String,
}

/// Validated parameters by their libpq keywords.
#[derive(Clone, PartialEq)]
pub(crate) struct Parameters {
    values: BTreeMap<&'static str, Value>,
    home: Option<PathBuf>,
}

impl Parameters {
    pub(crate) fn resolve(text: &str, environment: &Environment) -> Result<Self, Error> {
        let mut parameters = Self { values: BTreeMap::new(), home: environment.home.clone() };
        let minimum_mode = parameters.read_string(text)?;
        let is_blank = parameters.values.is_empty();

        let has_weaker_mode = parameters
            .text("sslmode")
            .is_some_and(|mode| !mode.eq_ignore_ascii_case("verify-full"));
        parameters.read_environment(environment)?;
        // `PGSSLROOTCERT=system` implies verify-full. It is dropped if the string sets a weaker
        // mode, because a variable must not overrule the string.
        if has_weaker_mode {
            parameters.values.retain(|_, v| v.origin != "PGSSLROOTCERT" || v.bytes != b"system");
        }

        // Refuses an empty string without variables, as from an unset `DATABASE_URL`. libpq's
        // defaults would send a migration to whichever local database answers.
        let locators = ["host", "hostaddr", "dbname", "service"];
        if is_blank && locators.iter().all(|name| parameters.text(name).is_none()) {
            let hint = "give postgres://user:password@host/database, or set PGHOST and PGDATABASE";
            return Err(misconfigured("no database was named", hint).with_field("url"));
        }

        if parameters.text("sslrootcert") == Some("system") {
            parameters.set_default("sslmode", b"verify-full", URL);
        }
        if environment.variable("PGREQUIRESSL") == Some(b"1") {
            parameters.set_default("sslmode", b"require", "PGREQUIRESSL");
        }

        KEYWORDS.iter().try_for_each(|keyword| parameters.validate(keyword))?;
        if let Some(mode) = minimum_mode
            && strictness(mode) > parameters.text("sslmode").and_then(strictness)
        {
            parameters.set("sslmode", mode.into());
        }
        Ok(parameters)
    }

    /// Returns a copy with another host, port or database name.
    pub(crate) fn at(
        &self,
        host: Option<&str>,
        port: Option<&str>,
        dbname: Option<&str>,
    ) -> Result<Self, Error> {
        let mut parameters = self.clone();
        if host.is_some() {
            parameters.values.remove("hostaddr");
        }
        for (name, value) in [("host", host), ("port", port), ("dbname", dbname)] {
            if let Some(value) = value {
                parameters.set(name, value.into());
            }
        }

        KEYWORDS.iter().try_for_each(|keyword| parameters.validate(keyword))?;
        Ok(parameters)
    }

    /// Sets the parameters of a connection string. Returns the strictest `sslmode` that parameters
    /// of other drivers ask for.
    fn read_string(&mut self, text: &str) -> Result<Option<&'static str>, Error> {
        let mut modes = Vec::new();
        for (name, value) in syntax::parse(text)? {
            let meaning = dialects::translate(&name, &String::from_utf8_lossy(&value));
            match meaning.ok_or_else(|| unknown_parameter(&name, text))? {
                Meaning::Alias(keyword) => self.set(keyword, value),
                Meaning::Setting(keyword, value) => self.set(keyword, value.into()),
                Meaning::MinimumSslMode(mode) => modes.push(mode),
                Meaning::Irrelevant => {
                    tracing::debug!("`{name}` in {URL} is meant for another driver and is ignored");
                }
                Meaning::Ignored(advice) => {
                    warn_once(format!("`{name}` in {URL} is ignored: {advice}"));
                }
                Meaning::Refused(advice) => {
                    let message = format!("`{name}` in {URL} is not supported with this value");
                    return Err(misconfigured(message, advice).with_field(name));
                }
            }
        }
        Ok(modes.into_iter().max_by_key(|mode| strictness(mode)))
    }

    fn read_environment(&mut self, environment: &Environment) -> Result<(), Error> {
        if let Some(name) = environment.variable("PGSERVICE") {
            self.set_default("service", name, "PGSERVICE");
        }

        // The name appears in errors, so it is validated before the other parameters.
        self.validate(keywords::find("service").expect("service is a keyword"))?;
        if let Some(name) = self.text("service") {
            for entry in service::look_up(name, environment)? {
                self.set_default(entry.keyword.0, &entry.value, &entry.origin);
            }
        }

        for (name, variable, _) in KEYWORDS {
            if let Some(value) = environment.variable(variable) {
                self.set_default(name, value, variable);
            }
        }
        Ok(())
    }

    fn set(&mut self, name: &'static str, bytes: Vec<u8>) {
        self.values.insert(name, Value { bytes, origin: URL.to_owned() });
    }

    fn set_default(&mut self, name: &'static str, bytes: &[u8], origin: &str) {
        let value = Value { bytes: bytes.to_vec(), origin: origin.to_owned() };
        self.values.entry(name).or_insert(value);
    }

    /// Checks a value, and gives a choice its canonical spelling.
    fn validate(&mut self, keyword: &Keyword) -> Result<(), Error> {
        let (name, _, values) = *keyword;
        let Some(value) = self.values.get_mut(name) else { return Ok(()) };
        if let Values::OneOf(words) | Values::Unsupported(words, _) = values
            && let Some(word) =
                words.iter().find(|word| word.as_bytes().eq_ignore_ascii_case(&value.bytes))
        {
            value.bytes = word.as_bytes().to_vec();
            return Ok(());
        }

        let (problem, hint) = match (values, str::from_utf8(&value.bytes)) {
            _ if value.bytes.contains(&0) => ("contains a NUL byte", "write % as %25".to_owned()),
            (Values::OneOf(words), _) => {
                let words = words.join(", ");
                ("has an invalid value", format!("use one of {}", words.trim_start_matches(", ")))
            }
            (Values::Secret, _) | (_, Ok("")) => return Ok(()),
            (Values::Unsupported(_, advice), _) => ("has an unsupported value", advice.to_owned()),
            (_, Err(_)) => ("is not UTF-8", "write % as %25".to_owned()),
            (Values::Integer, Ok(text)) if text.trim().parse::<i32>().is_err() => {
                ("is not an integer", "write a number without a unit".to_owned())
            }
            (Values::Text, Ok(text)) if contains_credentials(name, text) => (
                "contains a password or a whole URL",
                "check the separators around it, and write an empty value as ''".to_owned(),
            ),
            _ => return Ok(()),
        };
        Err(self.invalid(name, problem, &hint))
    }

    /// An error about a parameter that says where the parameter was set.
    pub(crate) fn invalid(&self, name: &str, problem: &str, hint: &str) -> Error {
        let origin = self.values.get(name).map(|value| format!(" in {}", value.origin));
        misconfigured(format!("`{name}`{} {problem}", origin.unwrap_or_default()), hint)
            .with_field(name)
    }

    /// Returns a parameter's value. An empty one counts as unset, which selects the default.
    pub(crate) fn bytes(&self, name: &str) -> Option<&[u8]> {
        debug_assert!(keywords::find(name).is_some(), "{name} is not a keyword");
        self.values.get(name).map(|value| value.bytes.as_slice()).filter(|bytes| !bytes.is_empty())
    }

    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        str::from_utf8(self.bytes(name)?).ok()
    }

    /// Returns a parameter's value as a number. A negative one counts as unset.
    pub(crate) fn number(&self, name: &str) -> Option<u32> {
        self.text(name)?.trim().parse().ok()
    }

    /// The file that a parameter names, or else `default` in the home directory if it exists.
    pub(crate) fn file(&self, name: &str, default: &str) -> Option<PathBuf> {
        match self.text(name) {
            Some(path) => Some(path.into()),
            None => {
                Some(self.home.as_ref()?.join(name_in_home(default))).filter(|path| path.exists())
            }
        }
    }

    /// Whether a client certificate is presented only because it is in the home directory.
    pub(crate) fn uses_default_certificate(&self) -> bool {
        self.text("sslcert").is_none() && self.client_certificate().is_some()
    }

    pub(crate) fn client_certificate(&self) -> Option<PathBuf> {
        let path = self.file("sslcert", ".postgresql/postgresql.crt");
        path.filter(|_| self.text("sslcertmode") != Some("disable"))
    }

    /// Whether the connection string itself has a password.
    pub(crate) fn has_own_password(&self) -> bool {
        let password = self.values.get("password");
        password.is_some_and(|password| password.origin == URL && !password.bytes.is_empty())
    }

    pub(crate) fn ssl_mode(&self) -> &str {
        self.text("sslmode").unwrap_or("prefer")
    }

    pub(crate) fn requires_tls(&self) -> bool {
        strictness(self.ssl_mode()) >= strictness("require")
    }
}

/// Whether a value has swallowed a password, as the host does in `host= password=x`.
fn contains_credentials(name: &str, value: &str) -> bool {
    let is_pem = sqlx::is_pem(value);
    let value = value.to_ascii_lowercase();
    match name {
        "sslrootcert" | "sslcert" | "sslkey" if is_pem => false,
        "options" | "application_name" => value.starts_with("password="),
        _ => ["password=", "pwd=", "://"].iter().any(|marker| value.contains(marker)),
    }
}

fn unknown_parameter(name: &str, text: &str) -> Error {
    // After `password=`, the name may be the tail of a password with a space or an ampersand.
    let lowercase = text.to_ascii_lowercase();
    let secret = ["password", "secret"].into_iter().flat_map(|word| lowercase.match_indices(word));
    let start = secret
        .filter(|(at, word)| text[at + word.len()..].trim_start().starts_with('='))
        .map(|(at, _)| at)
        .min();

    let is_word = name.chars().all(|c| c.is_ascii_alphanumeric() || "_-.[]".contains(c));
    if is_word && start.is_none_or(|at| text[..at].contains(name) && !text[at..].contains(name)) {
        let hint = "check the spelling, or pass a server setting as options=-cNAME%3DVALUE";
        return misconfigured(format!("{URL} has an unknown parameter `{name}`"), hint);
    }
    misconfigured(
        format!("{URL} has an unknown parameter, not shown because it may be part of a password"),
        "check the spelling; in a password, write & as %26 (URL) or use quotes (password='a b')",
    )
}
