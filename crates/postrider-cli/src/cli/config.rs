//! The configuration file. Environment variables and flags override it.
//!
//! Its keys are the arguments that have an environment variable, so every setting can be given in
//! all three ways, and the reference is generated from the arguments. A syntax error (reported with
//! its line) or an unknown key (reported with the closest match) exits with code 2.

mod origin;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::{Arg, ArgMatches, Command, CommandFactory as _};
use serde::Serialize;

use super::discovery::Discovery;
use super::failure::Failure;
use super::{Cli, files, variables};

/// The flag and the variable that name the file.
const FLAG: &str = "--config";
const VARIABLE: &str = "POSTRIDER_CONFIG";
/// The command whose arguments are keys, in addition to the global arguments.
const SERVER: &str = "serve";

/// Suffixes of keys whose values must not be shown. A URL may contain a password.
const SECRETS: [&str; 6] = ["_url", "_command", "_query", "_secret", "master_key", "alert_webhook"];

/// The contents of a configuration file.
#[derive(Debug, Clone, Default)]
pub(super) struct Config {
    pub(super) file: Option<PathBuf>,
    values: BTreeMap<String, String>,
    /// The development server, whose settings apply where the file has none.
    pub(super) development: Discovery,
}

/// The effective value of a setting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Setting {
    pub(super) key: String,
    /// `None` if the setting is unset and has no default.
    pub(super) value: Option<String>,
    /// `environment`, `file`, `up` or `default`.
    pub(super) source: &'static str,
}

impl Config {
    /// Reads the file given on the command line or in the environment, if any.
    pub(super) fn find(command: &Command) -> Result<Self, Failure> {
        match (path_from_flag(), variables::get(VARIABLE)) {
            (Some(path), _) => Self::read(Path::new(&path), command),
            (None, Some(path)) => Self::read(Path::new(&path), command)
                .map_err(|failure| failure.hint(format!("the path comes from {VARIABLE}"))),
            (None, None) => Ok(Self::default()),
        }
    }

    /// Reads a file.
    pub(super) fn read(path: &Path, command: &Command) -> Result<Self, Failure> {
        let file_name = path.display();
        let text = files::text(path)?;
        let values =
            parse(&text, command).map_err(|failure| failure.prefixed(format!("{file_name}: ")))?;
        Ok(Self { file: Some(path.to_owned()), values, ..Self::default() })
    }

    /// Reads the file again.
    pub(super) fn reload(&self) -> Result<Self, Failure> {
        let file = self.file.as_deref();
        file.map_or_else(|| Ok(Self::default()), |path| Self::read(path, &Cli::command()))
    }

    /// Applies the values from the environment and the file to `command`.
    pub(super) fn apply(&self, command: Command) -> Command {
        let with_value = |arg: Arg| {
            let from_file = self.value_or_discovered(arg.get_id().as_str());
            variables::apply(arg, from_file)
        };
        command.mut_args(with_value).mut_subcommands(|command| self.apply(command))
    }

    /// Returns the file's value for a key, unless it is missing or empty.
    pub(super) fn value(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// Returns the file's value for a key, or else the development server's.
    pub(super) fn value_or_discovered(&self, key: &str) -> Option<&str> {
        self.value(key).or_else(|| self.development.value(key))
    }

    /// Returns whether the environment or the file gives `serve` a value for a key, valid or not.
    pub(super) fn is_set(&self, command: &Command, key: &str) -> bool {
        let is_in_environment =
            |arg: &Arg| arg.get_id() == key && variables::value_of(arg).is_some();
        self.value(key).is_some() || keys(command).iter().any(is_in_environment)
    }

    /// Returns the arguments that `serve` would have if started now without flags.
    pub(super) fn serve_matches(&self, command: &Command) -> Result<ArgMatches, Failure> {
        let for_serve = Self { development: Discovery::None, ..self.clone() };
        let parsed = for_serve.apply(command.clone()).try_get_matches_from(["postrider", SERVER]);
        let mut matches = parsed.map_err(|error| self.usage_failure(&error))?;
        Ok(matches.remove_subcommand().map(|(_, matches)| matches).unwrap_or_default())
    }

    /// Returns the values that this process's `serve` gets with this file, by their keys. They may
    /// be secret.
    pub(super) fn running_values(&self) -> BTreeMap<String, Vec<OsString>> {
        let command = Cli::command();
        let parsed = self.apply(command.clone()).try_get_matches_from(std::env::args_os()).ok();
        let matches = parsed.as_ref().and_then(|matches| matches.subcommand_matches(SERVER));

        let value = |arg: &Arg| {
            let key = arg.get_id().as_str();
            let items = matches.and_then(|matches| matches.get_raw(key)).into_iter().flatten();
            (key.to_owned(), items.map(ToOwned::to_owned).collect())
        };
        keys(&command).iter().map(value).collect()
    }

    /// Returns the settings that `serve` would use if started now without flags, and those that
    /// the development server supplies in place of defaults.
    pub(super) fn effective_settings(&self, command: &Command) -> Result<Vec<Setting>, Failure> {
        let matches = self.serve_matches(command)?;
        let setting = |arg: &Arg| {
            let key = arg.get_id().as_str();
            let from_up = match key {
                "database_url" => self.development.url().map(|_| "(set)"),
                _ => self.development.value(key),
            };
            let source = match (variables::value_of(arg), self.value(key)) {
                (Some(_), _) => "environment",
                (None, Some(_)) => "file",
                (None, None) if from_up.is_some() => "up",
                (None, None) => "default",
            };

            let value = matches.get_raw(key).map(|items| match arg.get_action() {
                _ if is_secret(key) => "(set)".to_owned(),
                clap::ArgAction::SetTrue => matches.get_flag(key).to_string(),
                _ => items.map(std::ffi::OsStr::to_string_lossy).collect::<Vec<_>>().join(","),
            });
            let value = if source == "up" { from_up.map(str::to_owned) } else { value };
            Setting { key: key.to_owned(), value, source }
        };

        Ok(keys(command).iter().map(setting).collect())
    }
}

/// Returns the value of the last `--config`. clap cannot supply it, because the file sets clap's
/// defaults.
fn path_from_flag() -> Option<String> {
    let mut arguments = std::env::args_os().map(|argument| argument.to_string_lossy().into_owned());
    let mut from_flag = None;
    while let Some(argument) = arguments.next() {
        if argument == FLAG {
            from_flag = arguments.next();
        } else if let Some(path) =
            argument.strip_prefix(FLAG).and_then(|rest| rest.strip_prefix('='))
        {
            from_flag = Some(path.to_owned());
        }
    }
    from_flag
}

fn is_secret(key: &str) -> bool {
    SECRETS.iter().any(|ending| key.ends_with(ending))
}

/// Returns the arguments that can be set in the file.
pub(super) fn keys(command: &Command) -> Vec<Arg> {
    let server = command.find_subcommand(SERVER);
    let all = command.get_arguments().chain(server.into_iter().flat_map(Command::get_arguments));
    all.filter(|arg| arg.get_env().is_some() && arg.get_id() != "config").cloned().collect()
}

fn parse(text: &str, command: &Command) -> Result<BTreeMap<String, String>, Failure> {
    let table: toml::Table = text.parse().map_err(|error: toml::de::Error| {
        let at = error.span().map_or(0, |span| span.start);
        let line = text[..at.min(text.len())].matches('\n').count() + 1;
        let failure = Failure::usage(format!("line {line}: {}", error.message()));
        files::with_toml_hint(failure, text, &error)
    })?;

    let known = keys(command);
    let mut values = BTreeMap::new();
    for (key, value) in table {
        let Some(arg) = known.iter().find(|arg| arg.get_id() == key.as_str()) else {
            return Err(unknown(&key, &known));
        };

        let value = match arg.get_value_delimiter() {
            Some(delimiter) => list(value, delimiter),
            None => scalar(value),
        };
        let value = value.map_err(|problem| Failure::usage(format!("`{key}`: {problem}")))?;
        values.insert(key, value);
    }
    Ok(values)
}

/// Converts a scalar to its command-line form.
fn scalar(value: toml::Value) -> Result<String, String> {
    match value {
        toml::Value::String(text) => Ok(text.trim().to_owned()),
        toml::Value::Integer(number) => Ok(number.to_string()),
        toml::Value::Float(number) => Ok(number.to_string()),
        toml::Value::Boolean(is_on) => Ok(is_on.to_string()),
        other => Err(format!("expected a single value, found a TOML {}", other.type_str())),
    }
}

/// Converts an array or a delimited string to its command-line form.
fn list(value: toml::Value, delimiter: char) -> Result<String, String> {
    let toml::Value::Array(items) = value else {
        return Ok(variables::clean_list(&scalar(value)?, delimiter));
    };
    let mut items = items.into_iter().map(scalar).collect::<Result<Vec<_>, _>>()?;
    items.retain(|item| !item.is_empty());
    match items.iter().position(|item| item.contains(delimiter)) {
        Some(index) => Err(format!("item {} contains the separator {delimiter:?}", index + 1)),
        None => Ok(items.join(&delimiter.to_string())),
    }
}

fn unknown(key: &str, known: &[Arg]) -> Failure {
    let names = known.iter().map(|arg| arg.get_id().as_str());
    let similarity = |name: &&str| {
        (strsim::jaro_winkler(name, &key.to_lowercase().replace('-', "_")) * 1000.0) as i64
    };
    let nearest = names.max_by_key(similarity).unwrap_or_default();
    Failure::usage(format!("unknown setting `{key}`"))
        .hint(format!("did you mean `{nearest}`? docs/reference/settings.md lists all settings"))
}

/// Generates the example file, with every key and its description.
#[cfg(test)]
fn example(command: &Command) -> String {
    let mut text = String::from(
        "# Every setting of `postrider serve`, with its default. Pass this file with --config or\n\
         # POSTRIDER_CONFIG; environment variables override it, and flags override both.\n",
    );
    for arg in keys(command) {
        let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
        text.push('\n');
        for line in textwrap(&help, 96) {
            text.push_str(&format!("# {line}\n"));
        }

        let default = arg.get_default_values().first().map(|value| value.to_string_lossy());
        let is_flag = matches!(arg.get_action(), clap::ArgAction::SetTrue);
        let value = match default {
            _ if is_flag => "false".to_owned(),
            Some(value) if value.parse::<i64>().is_ok() => value.into_owned(),
            Some(value) => format!("{value:?}"),
            None => "\"\"".to_owned(),
        };

        text.push_str(&format!("# {} = {value}\n", arg.get_id()));
    }
    text
}

#[cfg(test)]
fn textwrap(text: &str, columns: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        let line = lines.last_mut().expect("there is always a line");
        if !line.is_empty() && line.len() + 1 + word.len() > columns {
            lines.push(word.to_owned());
        } else {
            line.push_str(if line.is_empty() { "" } else { " " });
            line.push_str(word);
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_for(text: &str) -> String {
        format!("{:?}", parse(text, &Cli::command()).unwrap_err())
    }

    #[test]
    fn errors_give_the_closest_key_or_the_line() {
        assert!(error_for("pool-sise = 3").contains("did you mean `pool_size`"));
        assert!(error_for("pool_size = [3]").contains("a single value"));
        assert!(error_for("pool_size = 3\nlisten = ").contains("line 2"));
        assert!(error_for("```toml\npool_size = 3").contains("Markdown"));
        assert!(error_for("log = 'info'\npool_size =\u{A0}3").contains("no-break space"));
        assert!(error_for("log = “info”").contains("typographic"));
    }

    #[test]
    fn a_list_is_an_array_or_a_string() {
        for list in ["['a', ' b', '']", "'a, b'"] {
            let values = parse(&format!("redact = {list}"), &Cli::command()).unwrap();
            assert_eq!(values["redact"], "a,b");
        }
        assert!(error_for("also_database_url = ['host=a port=1']").contains("item 1 contains"));
    }

    #[test]
    fn flags_override_the_file() {
        let values = parse("pool_size = 12\npoll_only = true", &Cli::command()).unwrap();
        let config = Config { values, ..Config::default() };
        let effective_settings = |flags: &[&str]| {
            let arguments = ["postrider", "serve"].iter().chain(flags);
            let matches = config.apply(Cli::command()).get_matches_from(arguments);
            let (_, serve) = matches.subcommand().unwrap();
            (*serve.get_one::<u16>("pool_size").unwrap(), serve.get_flag("poll_only"))
        };

        assert_eq!(effective_settings(&[]), (12, true));
        assert_eq!(effective_settings(&["--pool-size", "9"]), (9, true));

        let settings = config.effective_settings(&Cli::command()).unwrap();
        let pool = settings.iter().find(|setting| setting.key == "pool_size").unwrap();
        assert_eq!((pool.value.as_deref(), pool.source), (Some("12"), "file"));
    }

    #[test]
    fn the_example_has_every_key_and_parses_when_uncommented() {
        let example = example(&Cli::command());
        postrider_generated::assert_current("deploy/postrider.example.toml", &example);
        let lines = example.lines().filter_map(|line| line.strip_prefix("# "));
        let set: Vec<&str> = lines.filter(|line| line.contains(" = ")).collect();
        let read = parse(&set.join("\n"), &Cli::command()).unwrap();
        assert_eq!(read.len(), keys(&Cli::command()).len());
    }

    #[test]
    fn fuzzed_files_give_settings_or_a_message() {
        let command = <crate::cli::Cli as clap::CommandFactory>::command();
        let examples =
            ["schema = 'é'\npool_size = 8\n", "redact = [\"a\", \"C:\\b\"]\n[serve]\nx = “y”"];
        postrider_fuzz::text(&examples, &|text| {
            if let Err(failure) = super::parse(text, &command) {
                assert!(!failure.message().is_empty());
            }
        });
    }
}
