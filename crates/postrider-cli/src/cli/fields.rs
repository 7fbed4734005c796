//! The flags and the `show` output of described settings; see [`postrider::fields`].
//!
//! An invalid value exits with code 2, and is not quoted if it may be secret.

use std::marker::PhantomData;

use clap::builder::PossibleValuesParser;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command};
use postrider::Invalid;
use postrider::fields::{Described, Description, Field, FieldKind, Values};

use super::failure::Failure;
use super::files::{json_argument, pem_argument};
use super::output::{Output, safe};

/// The flag that restores a default in an update.
const RESET: &str = "reset";

/// The settings of a `T` as arguments, for `#[command(flatten)]`.
pub(super) struct Flags<T>(ArgMatches, PhantomData<fn() -> T>);

impl<T> std::fmt::Debug for Flags<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Flags").finish_non_exhaustive()
    }
}

impl<T: Described> Flags<T> {
    /// Returns the values on the command line, without defaults.
    pub(super) fn values(&self) -> Result<Values, Failure> {
        read(T::DESCRIPTION, &self.0)
    }

    /// Returns the ids of the arguments.
    pub(super) fn ids() -> impl Iterator<Item = &'static str> {
        with_flags(T::DESCRIPTION).map(|field| field.key)
    }

    /// Words an error about a value with the flags in place of the keys.
    pub(super) fn explain(invalid: &Invalid) -> String {
        let flag = |key: &str| {
            let field = with_flags(T::DESCRIPTION).find(|field| field.key == key);
            field.map_or(key.to_owned(), |field| format!("--{}", long(field)))
        };

        let text = invalid.to_string();
        let problem = text.split_once(": ").map_or(text.as_str(), |(_, problem)| problem);
        match problem.strip_prefix("is required with ") {
            Some(other) => format!("{} is required with {}", flag(invalid.field()), flag(other)),
            None => format!("{}: {problem}", flag(invalid.field())),
        }
    }
}

impl<T> clap::FromArgMatches for Flags<T> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(matches.clone(), PhantomData))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0 = matches.clone();
        Ok(())
    }
}

impl<T: Described> clap::Args for Flags<T> {
    fn augment_args(command: Command) -> Command {
        let description = T::DESCRIPTION;
        let optional = with_flags(description).filter(|field| !field.is_required);
        let reset = Arg::new(RESET)
            .long(RESET)
            .value_name("SETTING")
            .help("Clear a setting or restore its default; repeatable")
            .action(ArgAction::Append)
            .value_parser(PossibleValuesParser::new(optional.map(long)));

        let arguments = with_flags(description).map(|field| argument(description, field));
        command.args(arguments).args(description.is_update.then_some(reset))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

fn with_flags(description: &Description) -> impl Iterator<Item = &'static Field> {
    description.fields().filter(|field| !field.flag.is_empty())
}

/// Returns the name of a field's flag. In an update, a positional argument becomes a flag too.
fn long(field: &Field) -> &'static str {
    field.flag.strip_prefix("--").and_then(|flag| flag.split(' ').next()).unwrap_or(field.key)
}

fn argument(description: &Description, field: &'static Field) -> Arg {
    let kind = field.kind;
    let note = match kind {
        FieldKind::Json => " JSON, or @FILE, or - for standard input.",
        FieldKind::Span => " Such as 90s, 10m or 2h.",
        _ if kind.is_list() && description.requires(field) => " Required, and repeatable.",
        _ if kind.is_list() => " Repeatable.",
        _ => "",
    };

    let help = field.explanation() + note;
    let mut arg = Arg::new(field.key).help(help.trim_end_matches('.').to_owned());
    if field.flag.starts_with("--") || description.is_update {
        let is_required = description.requires(field) && !kind.is_list();
        arg = arg.long(long(field)).aliases(field.old_flag).required(is_required);
    } else {
        arg = arg.required(true);
    }

    if kind == FieldKind::Switch {
        return arg.action(ArgAction::SetTrue);
    }

    if field.key.contains(".lanes.") {
        arg = arg.help_heading("Limits across all processes");
    }
    if field.group.is_some() {
        arg = arg.help_heading(field.group);
    }

    if kind.is_list() {
        arg = arg.action(ArgAction::Append);
    } else if !description.is_update {
        arg = arg.default_value(field.default);
    }
    arg = arg.value_name(field.flag.split_once(' ').map_or(field.flag, |(_, name)| name));

    match kind {
        FieldKind::Choice(_, words) | FieldKind::Choices(_, words) => {
            arg.value_parser(PossibleValuesParser::new(words.iter().copied())).ignore_case(true)
        }
        FieldKind::Json | FieldKind::Pem | FieldKind::Secret => arg.allow_hyphen_values(true),
        // These get no parser, because clap's error would quote a value that may be secret.
        FieldKind::Headers | FieldKind::SinkSettings => arg,
        _ => arg.value_parser(move |text: &str| kind.parse(&[text]).map(|_| text.to_owned())),
    }
}

fn read(description: &'static Description, matches: &ArgMatches) -> Result<Values, Failure> {
    let texts = |id: &str| -> Vec<&str> {
        matches.get_raw(id).into_iter().flatten().filter_map(std::ffi::OsStr::to_str).collect()
    };

    let mut values = Values::new(description);
    for field in with_flags(description) {
        let flag = format!("--{}", long(field));
        if matches.value_source(field.key) == Some(ValueSource::CommandLine) {
            let items = texts(field.key);
            let value = match field.kind {
                FieldKind::Json => json_argument(&flag, &items.concat())?.get().into(),
                FieldKind::Pem => pem_argument(&flag, &items.concat())?.into(),
                kind => {
                    kind.parse(&items).map_err(|why| Failure::usage(format!("{flag}: {why}")))?
                }
            };
            values.set(field.key, value);
        } else if description.is_update && texts(RESET).contains(&long(field)) {
            values.set(field.key, serde_json::Value::Null);
        } else if description.requires(field) {
            let failure = Failure::usage(format!("at least one {flag} is required"));
            return Err(failure.hint(format!("for example: {flag} '{}'", field.example)));
        }
    }

    Ok(values)
}

/// Renders the output of `show`: the settings, between the lines of an object's status.
pub(super) fn render(
    output: Output,
    above: &[(&str, String)],
    values: &Values,
    below: &[(&str, String)],
) -> String {
    let shown = values.shown();
    let labels: Vec<String> = shown.iter().map(|(field, _)| field.label.to_lowercase()).collect();
    let lines = labels.iter().zip(&shown).map(|(label, (_, text))| (label.as_str(), safe(text)));
    output.fields(&[above, &lines.collect::<Vec<_>>(), below].concat())
}
