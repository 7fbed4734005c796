//! Environment variables as shells, compose files and secret stores deliver them.
//!
//! An empty variable is not set. White space and quotes around a value, or around the items of a
//! list, are not part of it. This holds for every argument that has `env`, without further code.

use clap::{Arg, ArgAction};
use postrider::input::{self, unquote};

/// Returns the value of a variable, or `None` if it is unset or empty.
pub(super) fn get(name: &str) -> Option<String> {
    clean(&std::env::var(name).ok()?, None)
}

/// Returns the value of an argument's variable, with list items joined by its delimiter.
pub(super) fn value_of(arg: &Arg) -> Option<String> {
    clean(&std::env::var_os(arg.get_env()?)?.to_string_lossy(), arg.get_value_delimiter())
}

/// Gives an argument the value of its variable, or else the value from the configuration file.
///
/// clap reads variables verbatim. A variable that needs cleaning is therefore detached from the
/// argument, and its cleaned value becomes the default.
pub(super) fn apply(arg: Arg, from_file: Option<&str>) -> Arg {
    let Some(name) = arg.get_env() else { return arg };
    let raw = std::env::var_os(name);
    let value = value_of(&arg);
    let is_clean = raw.is_some_and(|raw| value.as_deref() == Some(&*raw.to_string_lossy()));

    let is_switch = matches!(arg.get_action(), ArgAction::SetTrue);
    // A switch that is off is detached from its variable too, or clap would report conflicts with
    // other arguments as if it were on.
    let is_off = is_switch && value.as_deref().map(input::parse_switch) == Some(Ok(false));
    let arg = if is_switch { arg.value_parser(input::parse_switch) } else { arg.ignore_case(true) };

    match value.as_deref().or(from_file) {
        _ if is_clean && !is_off => arg,
        Some(value) => arg
            .env(None)
            .required(false)
            .default_value(value.to_owned())
            .hide_default_value(!is_switch),
        None => arg.env(None),
    }
}

fn clean(raw: &str, delimiter: Option<char>) -> Option<String> {
    let value = unquote(raw);
    let value = delimiter.map_or_else(|| value.to_owned(), |between| clean_list(value, between));
    Some(value).filter(|value| !value.is_empty())
}

/// Normalizes a list that is written with its delimiter, an item per line, or as a JSON array.
pub(super) fn clean_list(list: &str, delimiter: char) -> String {
    let inner = list.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let array: Option<Vec<String>> = input::from_json(list).ok();
    let items: Vec<&str> = match &array {
        Some(items) => items.iter().map(String::as_str).collect(),
        // A shell may have removed the quotes of an array.
        None => inner.unwrap_or(list).split([delimiter, '\n']).collect(),
    };
    let items: Vec<&str> = items.into_iter().map(unquote).filter(|item| !item.is_empty()).collect();
    items.join(&delimiter.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn white_space_and_quotes_around_a_value_are_removed() {
        for empty in ["", " \r\n", "\"\"", "''"] {
            assert_eq!(clean(empty, None), None);
        }
        for raw in ["a b\r\n", "\"a b\"", "\u{FEFF} 'a b'"] {
            assert_eq!(clean(raw, None).unwrap(), "a b");
        }
        assert_eq!(clean("'a' or 'b'", None).unwrap(), "'a' or 'b'");
    }

    #[test]
    fn every_way_to_write_a_list_gives_the_same_items() {
        for raw in ["a, b,", "a\r\nb\n", r#"["a", "b"]"#, "[a,b]", "'a','b'", "\"a,b\""] {
            assert_eq!(clean(raw, Some(',')).unwrap(), "a,b", "{raw}");
        }
        assert_eq!(clean("[]", Some(',')), None);
    }
}
