//! `cargo xtask tidy`: the rules of this project which no other tool checks.
//!
//! Each rule is a function from a file (or the manifests) to its problems, with a test that shows
//! it failing on a bad sample. There are two escape hatches: SQL in a Rust string is accepted after
//! a `// tidy: sql — REASON` comment, and an import in a circle after `// tidy: circle — REASON`.

mod areas;
mod circles;
mod edges;
mod job_tables;
mod layers;
mod lexer;
mod links;
mod packages;
mod rust;
mod sql;
mod sql_files;
mod text;

use crate::process::{announce, output};
use crate::workspace::metadata;
use anyhow::bail;
use std::path::Path;
use tokio::process::Command;

/// One file, as the rules see it.
#[derive(Debug)]
struct File {
    /// Relative to the root of the repository, with `/` between the parts.
    path: String,
    text: String,
}

/// A rule violation.
#[derive(Debug, PartialEq, Eq)]
struct Problem {
    path: String,
    /// 1-based; 0 if the problem concerns the whole file.
    line: usize,
    message: String,
}

impl File {
    fn problem(&self, line: usize, message: impl Into<String>) -> Problem {
        Problem { path: self.path.clone(), line, message: message.into() }
    }

    fn is_rust(&self) -> bool {
        self.path.ends_with(".rs")
    }

    /// Returns the lines with their 1-based numbers.
    fn lines(&self) -> impl Iterator<Item = (usize, &str)> {
        (1..).zip(self.text.lines())
    }
}

/// Checks every file of the repository that git does not ignore, and the manifests.
///
/// # Errors
///
/// When there is a problem; each is printed as `FILE:LINE: MESSAGE`.
pub(crate) async fn run() -> anyhow::Result<()> {
    announce("tidy");
    let (files, paths) = files().await?;
    let mut problems: Vec<Problem> = files.iter().flat_map(check).collect();
    problems.extend(edges::check(&metadata().await?));
    problems.extend(layers::check(&files));
    problems.extend(areas::check(&files));
    problems.extend(circles::check(&files));
    problems.extend(packages::check(&files));
    problems.extend(links::check(&files, &paths));
    problems.sort_by(|a, b| (&a.path, a.line).cmp(&(&b.path, b.line)));

    for file in files.iter().filter(|file| file.is_rust()) {
        for Problem { path, line, message } in rust::hints(file, &lexer::Source::of(&file.text)) {
            eprintln!("{path}:{line}: hint: {message}");
        }
    }
    for Problem { path, line, message } in &problems {
        eprintln!("{path}:{line}: {message}");
    }
    match problems.len() {
        0 => {
            eprintln!("{} files are tidy", files.len());
            Ok(())
        }
        count => bail!("tidy found {count} problems"),
    }
}

fn check(file: &File) -> Vec<Problem> {
    let mut problems = text::check(file);
    problems.extend(sql_files::check(file));
    problems.extend(job_tables::check(file));
    if file.is_rust() {
        let source = lexer::Source::of(&file.text);
        problems.extend(rust::check(file, &source));
        problems.extend(sql::check(file, &source));
    }
    problems
}

/// Reads all text files that git does not ignore. Also returns their paths with those of the other
/// files.
async fn files() -> anyhow::Result<(Vec<File>, Vec<String>)> {
    let root = output(Command::new("git").args(["rev-parse", "--show-toplevel"])).await?;
    let root = Path::new(root.trim());
    let mut list = Command::new("git");
    list.args(["ls-files", "--cached", "--others", "--exclude-standard", "-z"]).current_dir(root);
    let mut files = Vec::new();
    let mut paths = Vec::new();
    for path in output(&mut list).await?.split_terminator('\0') {
        let full = root.join(path);
        // A tracked file may have been deleted, and a link may lead to a directory.
        paths.extend(full.exists().then(|| path.to_owned()));
        if full.is_file()
            && let Ok(text) = String::from_utf8(std::fs::read(&full)?)
        {
            files.push(File { path: path.to_owned(), text });
        }
    }
    Ok((files, paths))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_rule_is_applied_to_a_rust_file() {
        let text = "fn f() {}\t\nconst Q: &str = \"delete from t\";\n".to_owned();
        let file = File { path: "crates/postrider/src/admin.rs".to_owned(), text };
        let lines: Vec<usize> = check(&file).iter().map(|problem| problem.line).collect();
        assert_eq!(lines, [1, 1, 2], "trailing space, no module docs, SQL");
    }
}

#[cfg(test)]
mod samples {
    //! Files for the tests of the rules.

    use super::{File, Problem};

    /// Creates a file with the given path and content.
    pub(super) fn file(path: &str, text: &str) -> File {
        File { path: path.to_owned(), text: text.to_owned() }
    }

    /// Formats the problems as "LINE: MESSAGE".
    pub(super) fn messages(problems: &[Problem]) -> Vec<String> {
        problems.iter().map(|problem| format!("{}: {}", problem.line, problem.message)).collect()
    }
}
