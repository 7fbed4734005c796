//! The plan file.
//!
//! Unknown sections and fields are errors, so that a typo cannot silently select a default. Errors
//! give the location in the file and exit with code 2.

use std::path::Path;

use postrider::admin::{Timer, WatchDeclaration};
use serde::Deserialize;

use super::entry::{Entry, Section};
use super::types;
use crate::cli::failure::Failure;
use crate::cli::files;
use crate::cli::output::safe;

/// The contents of a plan file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    /// Identifies this file if an instance is managed by several.
    #[serde(default = "default_name")]
    pub(super) name: String,
    /// Whether the file states its name.
    #[serde(skip)]
    pub(super) is_named: bool,
    #[serde(default)]
    pub(super) types: Section<types::Declared>,
    #[serde(default)]
    pub(super) retention: Section<String>,
    #[serde(default)]
    pub(super) subscriptions: Section<Entry>,
    #[serde(default)]
    pub(super) kinds: Section<Entry>,
    #[serde(default)]
    pub(super) periodic: Section<Entry>,
    #[serde(default)]
    pub(super) endpoints: Section<Entry>,
    #[serde(default)]
    pub(super) sources: Section<Entry>,
    #[serde(default)]
    pub(super) watches: Vec<WatchDeclaration>,
    #[serde(default)]
    pub(super) timers: Vec<Timer>,
}

fn default_name() -> String {
    "default".to_owned()
}

impl File {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let shown = path.display();
        let text = files::text(path)?;
        let mut file: Self = toml::from_str(&text).map_err(|error| {
            let message = format!("{shown} is invalid: {}", error.to_string().trim_end());
            files::with_toml_hint(Failure::usage(message), &text, &error)
                .hint("see: postrider plan --help")
        })?;

        let table = text.parse::<toml::Table>().unwrap_or_default();
        file.is_named = table.contains_key("name");
        if table.is_empty() {
            eprintln!("warning: {} declares nothing", safe(&shown.to_string()));
        }
        types::read_schemas(&mut file.types, path)?;
        Ok(file)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_sections_and_fields_are_rejected() {
        for (text, part) in [
            ("[typos.a]", "typos"),
            ("[types.a]\nexposed = true", "exposed"),
            ("[types.a]\nexposure = 'open'", "open"),
        ] {
            let error = toml::from_str::<File>(text).expect_err(text).to_string();
            assert!(error.contains(part), "{text}: {error}");
        }
        let empty = toml::from_str::<File>("").expect("an empty file");
        assert!(empty.types.is_empty() && empty.name == "default");
    }

    #[test]
    fn fuzzed_files_give_a_plan_or_a_message() {
        let examples = [
            "[types.a]\nexposure = 'external'\n",
            "[periodic.\"é\"]\ncron = '* * * * *'\narguments = { a = [1.5, 2027-01-31] }",
        ];
        postrider_fuzz::text(&examples, &|text| {
            if let Err(error) = toml::from_str::<File>(text) {
                let failure = files::with_toml_hint(Failure::usage(&error), text, &error);
                assert!(!failure.message().is_empty());
            }
        });
    }
}
