//! The lists of mutants: TOML files with one table for each.

use anyhow::Context as _;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;

/// A deliberate fault.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Mutant {
    /// The name of its list and its table.
    #[serde(skip)]
    pub(super) name: String,
    pub(super) edits: Vec<Edit>,
    pub(super) judge: Judge,
    /// Why nothing can notice it.
    pub(super) survives: Option<String>,
}

/// A file relative to the library's `sql`, a text that occurs in it once, and the replacement.
#[derive(Debug, Deserialize)]
pub(super) struct Edit(pub(super) String, pub(super) String, pub(super) String);

/// What should notice a mutant.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "lowercase")]
pub(super) enum Judge {
    /// One of the library's integration tests whose names contain one of these texts.
    Tests(Vec<String>),
    /// A torture run with these options, which reports a violation of the rule.
    Torture { options: String, rule: String },
}

impl Judge {
    /// Returns the filters of the tests, if it has any.
    pub(super) fn filters(&self) -> &[String] {
        match self {
            Self::Tests(filters) => filters,
            Self::Torture { .. } => &[],
        }
    }
}

/// Reads all lists of the repository at `root`.
pub(super) fn read(root: &Path) -> anyhow::Result<Vec<Mutant>> {
    let mut all = Vec::new();
    for entry in root.join("xtask/mutants").read_dir()? {
        let path = entry?.path();
        let list: BTreeMap<String, Mutant> = toml::from_str(&std::fs::read_to_string(&path)?)
            .with_context(|| format!("cannot read {}", path.display()))?;
        for (name, mut mutant) in list {
            mutant.name = format!("{}: {name}", path.file_stem().unwrap_or_default().display());
            all.push(mutant);
        }
    }
    all.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(all)
}
