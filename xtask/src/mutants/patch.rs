//! Edits text that a program embeds, without changing its length.
//!
//! A program embeds statements and functions as `postrider-sql` compiles them, so an edit of a part
//! changes every text that includes the part. Other SQL files are embedded as they are. In both,
//! the comments make room for longer replacements. In a Rust file, an edit must lie within a string
//! literal and must not lengthen it.

use super::list::Edit;
use anyhow::{Context as _, ensure};
use postrider_sql::{Compiled, Sources};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

/// Embedded texts, each with its replacement.
type Replacements = BTreeMap<String, String>;

/// The SQL from which the programs were built.
pub(super) struct Original {
    /// The directory that the files of edits are relative to.
    directory: PathBuf,
    sources: Sources,
    compiled: Compiled,
}

impl Original {
    pub(super) fn read(directory: &Path) -> anyhow::Result<Self> {
        let sources = Sources::read(directory)
            .with_context(|| format!("cannot read {}", directory.display()))?;
        let compiled = sources.compile()?;

        Ok(Self { directory: directory.to_owned(), sources, compiled })
    }

    /// Copies `program` to `copy`, with the edits applied.
    pub(super) fn write(&self, program: &Path, edits: &[Edit], copy: &Path) -> anyhow::Result<()> {
        // A process of the previous mutant may still be running from this file.
        let _ = std::fs::remove_file(copy);
        std::fs::copy(program, copy)?;

        let bytes = std::fs::read(copy)?;
        let file = std::fs::File::options().write(true).open(copy)?;
        for (old, new) in self.replacements(edits)? {
            let offsets: Vec<usize> = memchr::memmem::find_iter(&bytes, &old).collect();
            ensure!(!offsets.is_empty(), "{} does not contain:\n{old}", program.display());
            for offset in offsets {
                file.write_all_at(new.as_bytes(), offset as u64)?;
            }
        }
        Ok(())
    }

    /// Returns each embedded text that the edits change, and its replacement of the same length.
    fn replacements(&self, edits: &[Edit]) -> anyhow::Result<Replacements> {
        let mut texts = Replacements::new();
        let mut edited_sources = BTreeMap::new();

        for Edit(file, old, new) in edits {
            let source = std::fs::read_to_string(self.directory.join(file))
                .with_context(|| format!("cannot read {file}"))?;
            let count = source.matches(old).count();
            ensure!(count == 1, "{file} contains `{old}` {count} times instead of once");

            let text = if self.sources.0.contains_key(file) {
                edited_sources.entry(file.clone()).or_insert(source)
            } else {
                let embedded = if file.ends_with(".sql") { source } else { old.clone() };
                texts.entry(embedded.clone()).or_insert(embedded)
            };
            *text = text.replacen(old, new, 1);
        }

        texts.extend(self.compiled_changes(edited_sources)?);
        ensure!(!texts.is_empty(), "the edits change no embedded text");

        for (old, new) in &mut texts {
            *new = fitted(new, old.len())?;
        }
        Ok(texts)
    }

    /// Compiles with the `edited` files in place of the original ones, and returns the texts that
    /// differ. A mutant may leave a parameter or a part unused.
    fn compiled_changes(&self, edited: BTreeMap<String, String>) -> anyhow::Result<Replacements> {
        let mut sources = self.sources_reached_by(edited.keys());
        sources.0.extend(edited);
        let mutant = sources.compile()?;
        self.check_parameters(&mutant)?;

        let originals = BTreeMap::from_iter(self.compiled.texts());
        let pairs = mutant.texts().map(|(path, new)| (originals[path], new));
        let changed = pairs.filter(|(old, new)| old != new);
        Ok(changed.map(|(old, new)| (old.to_owned(), new.to_owned())).collect())
    }

    /// Returns all parts, and the files that are `edited` or include an edited part, also through
    /// other parts. Compiling all files for every mutant would slow the test of the lists.
    fn sources_reached_by<'a>(&'a self, edited: impl Iterator<Item = &'a String>) -> Sources {
        let files = &self.sources.0;
        let mut reached = BTreeSet::new();
        let mut open = Vec::from_iter(edited);

        while let Some(path) = open.pop() {
            if reached.insert(path) && path.starts_with("parts/") {
                let name = Path::new(path).file_stem().unwrap_or_default();
                let inclusion = format!("{{{}", name.display());
                open.extend(files.keys().filter(|path| files[*path].contains(&inclusion)));
            }
        }

        let is_needed = |path: &&String| path.starts_with("parts/") || reached.contains(path);
        let needed = files.keys().filter(is_needed);
        Sources(needed.map(|path| (path.clone(), files[path].clone())).collect())
    }

    /// Checks that each parameter has kept its number, because the program binds the original ones.
    /// The clock's shift is the last, so a statement may lose its `{now}` but cannot gain one.
    fn check_parameters(&self, mutant: &Compiled) -> anyhow::Result<()> {
        for statement in mutant.queries.iter().chain(&mutant.calls) {
            let mut originals = self.compiled.queries.iter().chain(&self.compiled.calls);
            let keeps_numbers = originals.any(|original| {
                original.path == statement.path
                    && original.parameters.starts_with(&statement.parameters)
            });
            ensure!(keeps_numbers, "the edits change the parameters of {}", statement.path);
        }
        Ok(())
    }
}

/// Removes the lines of comment from `text`, and pads the rest to `length` bytes.
fn fitted(text: &str, length: usize) -> anyhow::Result<String> {
    let lines = text.split_inclusive('\n');
    let code: String = lines.filter(|line| !line.trim_start().starts_with("--")).collect();
    ensure!(code.len() <= length, "there is no room for the edit:\n{code}");

    let padding = " ".repeat(length - code.len());
    Ok(code + &padding)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sql::DIRECTORY;

    const FILES: [(&str, &str); 7] = [
        ("parts/now.sql", "-- Gives the time.\nnow() + :clock_shift\n"),
        ("parts/one.sql", "-- Gives a number.\n1\n"),
        ("parts/two.sql", "-- Gives a sum.\n{one} + 1\n"),
        ("queries/due.sql", "--   :id  bigint\nselect {now}, :id\n"),
        ("queries/sum.sql", "-- A sum.\nselect {two}\n"),
        ("functions/one.sql", "-- One.\nreturn {one}\n"),
        ("migration.sql", "-- One.\nselect 1\n"),
    ];

    /// Writes the [`FILES`] into a new directory.
    fn sample(name: &str) -> Original {
        let directory = std::env::temp_dir().join(format!("mutant-{name}-{}", std::process::id()));
        for folder in postrider_sql::FOLDERS {
            std::fs::create_dir_all(directory.join(folder)).unwrap();
        }
        for (path, text) in FILES {
            std::fs::write(directory.join(path), text).unwrap();
        }
        Original::read(&directory).unwrap()
    }

    fn edit(file: &str, old: &str, new: &str) -> [Edit; 1] {
        [Edit(file.into(), old.into(), new.into())]
    }

    #[test]
    fn every_listed_mutant_still_fits_its_statements() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let original = Original::read(&root.join(DIRECTORY)).unwrap();

        let mut problems = Vec::new();
        for mutant in crate::mutants::list::read(&root).unwrap() {
            if let Err(error) = original.replacements(&mutant.edits) {
                problems.push(format!("{}: {error:#}", mutant.name));
            }
        }
        assert!(problems.is_empty(), "{}", problems.join("\n"));
    }

    #[test]
    fn every_copy_of_a_file_is_edited_and_nothing_moves() {
        let original = sample("copies");
        let [program, copy] = ["program", "copy"].map(|name| original.directory.join(name));
        std::fs::write(&program, "<-- One.\nselect 1\n>".repeat(2)).unwrap();

        let write = |new| original.write(&program, &edit("migration.sql", "1", new), &copy);
        write("1 + 1").unwrap();
        assert_eq!(std::fs::read_to_string(&copy).unwrap(), "<select 1 + 1\n    >".repeat(2));
        assert!(write("1 + 1 + 1 + 1").unwrap_err().to_string().contains("no room"));
        std::fs::remove_dir_all(original.directory).unwrap();
    }

    #[test]
    fn an_edit_of_a_part_reaches_every_text_that_includes_it() {
        let original = sample("part");
        let texts = original.replacements(&edit("parts/one.sql", "1", "77")).unwrap();

        let texts = Vec::from_iter(texts.iter().map(|(old, new)| (old.as_str(), new.trim_end())));
        let statement = ("-- A sum.\nselect 1 + 1\n", "select 77 + 1");
        assert_eq!(texts, [statement, ("-- One.\nreturn 1\n", "return 77")]);
        std::fs::remove_dir_all(original.directory).unwrap();
    }

    #[test]
    fn an_edit_may_remove_the_clock_but_may_not_add_a_parameter() {
        let original = sample("parameters");
        let texts = original.replacements(&edit("queries/due.sql", "{now}", "null")).unwrap();
        assert_eq!(Vec::from_iter(texts.values().map(|new| new.trim_end())), ["select null, $1"]);

        let error = original.replacements(&edit("queries/sum.sql", "{two}", "{now}")).unwrap_err();
        assert_eq!(error.to_string(), "the edits change the parameters of queries/sum.sql");
        std::fs::remove_dir_all(original.directory).unwrap();
    }
}
