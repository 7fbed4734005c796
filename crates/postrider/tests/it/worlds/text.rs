//! Turns the steps of a world into SQL.
//!
//! - `execute NAME(…)` runs the engine's statement of that name.
//! - `execute NAME_paused(…)` stops after taking its snapshot, when it first reads a parameter.
//!   Continuing is a step of its own, so other actors can commit in the middle of the statement.
//!   Likewise, a function named `NAME_paused` stops where a patch has put a call of `pause`.
//! - `{NAME}` is a definition, and `{FOLDER/FILE}` a file in `sql`.
//! - `:COLUMN` is a value from the first row of the actor's latest result with that column, or null
//!   if it had no row. `:ACTOR.COLUMN` is another actor's, and `:me` is the actor's name.

use std::collections::HashMap;

use postrider::{Schema, for_tests};
use tokio_postgres::types::Type;

use super::spec::{Patch, Schedule};

pub(super) const PAUSED: &str = "_paused";

/// Results by `ACTOR.COLUMN`.
pub(super) type Values = HashMap<String, Option<String>>;

/// The engine's statements, and the patches in force.
pub(super) struct Texts {
    statements: Vec<(&'static str, String, &'static [Type])>,
    pub(super) patches: Vec<Patch>,
}

impl Texts {
    pub(super) fn new() -> Self {
        Self { statements: for_tests::statements(&Schema::default()), patches: Vec::new() }
    }

    fn patched(&self, target: &str, text: &str) -> String {
        let patches = self.patches.iter().filter(|patch| patch.target == target);
        patches.fold(text.to_owned(), |text, patch| patch.apply(&text))
    }

    /// Returns the SQL that prepares a statement, if the engine has one of that name.
    pub(super) fn preparation(&self, name: &str) -> Option<String> {
        let plain = name.trim_end_matches(PAUSED);
        let (_, text, types) = self.statements.iter().find(|found| found.0 == plain)?;
        let mut text = self.patched(plain, text);
        if plain != name {
            text = replace_words(&text, '$', |number| Some(format!("(pause(${number}))")));
        }
        let types = types.iter().map(Type::name).collect::<Vec<_>>().join(", ");
        let types = if types.is_empty() { types } else { format!("({types})") };
        Some(format!("prepare {name} {types} as {text}"))
    }

    /// Replaces definitions and files.
    pub(super) fn expand(&self, schedule: &Schedule, text: &str) -> String {
        let mut parts = text.split('{');
        let mut sql = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, rest) = part.split_once('}').unwrap_or_default();
            let found = match name.contains('/') {
                true => Some(std::fs::read_to_string(format!("sql/{name}.sql")).expect(name)),
                false => schedule.definitions.get(name).cloned(),
            };
            match found {
                Some(text) => sql += &(self.expand(schedule, &self.patched(name, &text)) + rest),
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
