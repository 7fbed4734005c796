//! Edits text that a program embeds, without changing its length.
//!
//! A SQL file is embedded whole, and its comments make room for longer replacements. In a Rust
//! file, an edit must lie within a string literal and must not lengthen it.

use super::list::Edit;
use anyhow::{Context as _, ensure};
use std::collections::BTreeMap;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

/// Copies `program` to `copy`, with the edits applied.
pub(super) fn write(program: &Path, edits: &[Edit], copy: &Path) -> anyhow::Result<()> {
    // A process of the previous mutant may still be running from this file.
    let _ = std::fs::remove_file(copy);
    std::fs::copy(program, copy)?;
    let bytes = std::fs::read(copy)?;
    let file = std::fs::File::options().write(true).open(copy)?;
    for (old, new) in replacements(edits)? {
        let offsets: Vec<usize> = memchr::memmem::find_iter(&bytes, &old).collect();
        ensure!(!offsets.is_empty(), "{} does not contain:\n{old}", program.display());
        for offset in offsets {
            file.write_all_at(new.as_bytes(), offset as u64)?;
        }
    }
    Ok(())
}

/// Returns each embedded text that the edits change, and its replacement of the same length.
fn replacements(edits: &[Edit]) -> anyhow::Result<BTreeMap<String, String>> {
    let mut texts = BTreeMap::new();
    for Edit(path, old, new) in edits {
        let file = path.display();
        let source =
            std::fs::read_to_string(path).with_context(|| format!("cannot read {file}"))?;
        let count = source.matches(old).count();
        ensure!(count == 1, "{file} contains `{old}` {count} times instead of once");
        let is_sql = path.extension().is_some_and(|extension| extension == "sql");
        let embedded = if is_sql { source } else { old.clone() };
        let text = texts.entry(embedded.clone()).or_insert(embedded);
        *text = text.replacen(old, new, 1);
    }
    for (old, new) in &mut texts {
        let code = new.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("--"));
        *new = code.collect();
        ensure!(new.len() <= old.len(), "there is no room for the edit:\n{new}");
        *new += &" ".repeat(old.len() - new.len());
    }
    Ok(texts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_listed_mutant_still_fits_its_statements() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        for mutant in crate::mutants::list::read(&root).unwrap() {
            let texts = replacements(&mutant.edits).context(mutant.name).unwrap();
            assert!(!texts.is_empty() && texts.iter().all(|(old, new)| old.len() == new.len()));
        }
    }

    #[test]
    fn every_copy_of_a_statement_is_edited_and_nothing_moves() {
        let directory = std::env::temp_dir().join(format!("mutant-{}", std::process::id()));
        std::fs::create_dir(&directory).unwrap();
        let [sql, program, copy] = ["a.sql", "program", "copy"].map(|name| directory.join(name));
        std::fs::write(&sql, "-- One.\nselect 1\n").unwrap();
        std::fs::write(&program, "<-- One.\nselect 1\n>".repeat(2)).unwrap();
        let edit = |new: &str| write(&program, &[Edit(sql.clone(), "1".into(), new.into())], &copy);
        edit("1 + 1").unwrap();
        assert_eq!(std::fs::read_to_string(&copy).unwrap(), "<select 1 + 1\n    >".repeat(2));
        assert!(edit("1 + 1 + 1 + 1").unwrap_err().to_string().contains("no room"));
        std::fs::remove_dir_all(directory).unwrap();
    }
}
