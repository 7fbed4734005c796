//! Generates the manual's pages on commands and settings from the definitions of the arguments.

#[cfg(all(feature = "mcp", feature = "torture"))]
mod commands;
mod fields;
mod settings;

use clap::Arg;
use clap::builder::PossibleValue;
use postrider_generated::{codes, sentence};

/// Describes an argument, with its choices and its default.
fn meaning(arg: &Arg) -> String {
    let help = arg.get_long_help().or(arg.get_help());
    let help = help.unwrap_or_else(|| panic!("{} has no help", arg.get_id())).to_string();
    let (help, default) = help.split_once("[default: ").unwrap_or((&help, ""));
    let mut text = sentence(help);
    if !arg.get_action().takes_values() {
        return text;
    }

    let mut choices = arg.get_possible_values();
    choices.retain(|choice| !choice.is_hide_set() && !arg.is_hide_possible_values_set());
    if choices.iter().any(|choice| choice.get_help().is_some()) {
        for choice in &choices {
            let help = choice.get_help().map(ToString::to_string).unwrap_or_default();
            text += &format!(" `{}`: {}", choice.get_name(), sentence(&help));
        }
    } else if !choices.is_empty() {
        text += &format!(" One of {}.", codes(choices.iter().map(PossibleValue::get_name)));
    }

    let values = codes(arg.get_default_values().iter().map(|value| value.to_string_lossy()));
    let default = if default.is_empty() { values } else { default.replacen(']', "", 1) };
    if !default.is_empty() {
        text += &format!(" Default: {}", sentence(&default));
    }
    text
}

/// Groups arguments by their headings in the help, starting with those that have none.
fn by_heading<'a>(arguments: impl IntoIterator<Item = &'a Arg>) -> Vec<Vec<&'a Arg>> {
    let mut groups: Vec<Vec<&Arg>> = Vec::new();
    for arg in arguments {
        match groups.iter_mut().find(|group| group[0].get_help_heading() == arg.get_help_heading())
        {
            Some(group) => group.push(arg),
            None => groups.push(vec![arg]),
        }
    }

    groups.sort_by_key(|group| group[0].get_help_heading().is_some());
    groups
}
