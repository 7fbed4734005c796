//! Turns the steps of a world into SQL.
//!
//! - `execute NAME(…)` runs the engine's statement of that name, with [named
//!   arguments](crate::statement).
//! - `execute NAME_paused(…)` stops after taking its snapshot, when it first reads a parameter.
//!   Continuing is a step of its own, so other actors can commit in the middle of the statement.
//!   Likewise, a function named `NAME_paused` stops where a patch has put a call of `pause`.
//! - `{NAME}` is a definition, and `{FOLDER/FILE}` a file in `sql`.
//! - `:COLUMN` is a value from the first row of the actor's latest result with that column, or null
//!   if it had no row. `:ACTOR.COLUMN` is another actor's, and `:me` is the actor's name.

use std::collections::HashMap;

use super::spec::{Patch, Schedule};
use crate::statement::{PAUSED, Statement, positional};

/// Results by `ACTOR.COLUMN`.
pub(super) type Values = HashMap<String, Option<String>>;

/// The patches in force, which change the texts of statements and files.
#[derive(Default)]
pub(super) struct Texts {
    pub(super) patches: Vec<Patch>,
}

impl Texts {
    fn patches_of<'a>(&'a self, target: &'a str) -> impl Iterator<Item = &'a Patch> {
        self.patches.iter().filter(move |patch| patch.target == target)
    }

    /// Returns the SQL that prepares a statement, if the engine has one of that name.
    pub(super) fn preparation(&self, name: &str) -> Option<String> {
        let mut statement = Statement::find(name.trim_end_matches(PAUSED))?.clone();
        for patch in self.patches_of(statement.name) {
            statement = statement.patched(&patch.old, &patch.new);
        }

        if name.ends_with(PAUSED) {
            let pause = |number: &str| Some(format!("(pause(${number}))"));
            statement = statement.with_text(replace_words(&statement.text, '$', pause));
        }
        Some(statement.prepare_as(name))
    }

    /// Replaces definitions and files, and orders the arguments of statements.
    pub(super) fn expand(&self, schedule: &Schedule, text: &str) -> String {
        positional(&self.include(schedule, text))
    }

    fn include(&self, schedule: &Schedule, text: &str) -> String {
        let mut parts = text.split('{');
        let mut sql = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, rest) = part.split_once('}').unwrap_or_default();
            let found = if name.contains('/') {
                Some(std::fs::read_to_string(format!("sql/{name}.sql")).expect(name))
            } else {
                schedule.definitions.get(name).cloned()
            };

            match found {
                Some(text) => {
                    let patched =
                        self.patches_of(name).fold(text, |text, patch| patch.apply(&text));
                    sql += &(self.include(schedule, &patched) + rest);
                }
                None => sql.extend(["{", part]),
            }
        }
        sql
    }
}

/// Replaces the references to results with literals.
pub(super) fn bind(sql: &str, actor: &str, values: &Values) -> String {
    let literal = |word: &str| {
        if word == "me" {
            return Some(format!("'{actor}'"));
        }
        word.starts_with(char::is_alphabetic).then(|| {
            let value = values.get(word).or_else(|| values.get(&format!("{actor}.{word}")));
            match value.unwrap_or_else(|| panic!("{actor} has no result `{word}` for: {sql}")) {
                Some(value) => format!("'{}'", value.replace('\'', "''")),
                None => "null".to_owned(),
            }
        })
    };
    sql.split("::").map(|part| replace_words(part, ':', literal)).collect::<Vec<_>>().join("::")
}

/// Returns the name at the start of `text`.
pub(super) fn first_word(text: &str) -> &str {
    text.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '.').next().unwrap_or_default()
}

fn replace_words(text: &str, sign: char, replace: impl Fn(&str) -> Option<String>) -> String {
    let mut parts = text.split(sign);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let word = first_word(part);
        let new = if word.is_empty() { None } else { replace(word) };
        result += &new.unwrap_or_else(|| format!("{sign}{word}"));
        result += &part[word.len()..];
    }
    result
}
