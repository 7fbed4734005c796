//! Compiles the SQL files of the `postrider` crate, for its build script. Not for other use.
//!
//! A file names its parameters (`:session`) and the parts that it includes (`{end_jobs(…)}`).
//! Compiling expands the parts, numbers the parameters for PostgreSQL, and writes a Rust struct for
//! each statement, so a missing or misspelled parameter fails the build. `sql/README.md` of that
//! crate describes the syntax.
//!
//! Libraries for named SQL parameters need a running database or bind through their own driver,
//! and none has parts.

mod bindings;
mod expand;
mod frequent;
mod header;
mod lexer;
mod statement;

use std::collections::BTreeMap;
use std::path::Path;
use std::{fmt, io};

pub use self::bindings::{call_bindings, query_bindings};
use self::expand::Parts;
pub use self::header::Parameter;
pub use self::lexer::code_of;
pub use self::statement::Statement;

/// The folders that are compiled, below the crate's `sql`.
pub const FOLDERS: [&str; 4] = ["calls", "functions", "parts", "queries"];

/// A mistake in a SQL file.
#[derive(Debug, PartialEq, Eq)]
pub struct Error(String);

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for Error {}

/// The text of each SQL file, by its path below `sql`.
#[derive(Debug, Clone, Default)]
pub struct Sources(pub BTreeMap<String, String>);

/// The result of compiling. Placeholders such as `{schema}` remain, for the library to fill.
#[derive(Debug)]
pub struct Compiled {
    /// The statements of the store, from `queries`.
    pub queries: Vec<Statement>,
    /// The statements whose parameters are all text, from `calls`.
    pub calls: Vec<Statement>,
    /// The text of each file of `functions`, by its path.
    pub functions: BTreeMap<String, String>,
    /// Parameters that nothing reads, and parts that nothing includes.
    pub unused: Vec<String>,
}

impl Sources {
    /// Reads the [`FOLDERS`] of `directory`.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn read(directory: &Path) -> io::Result<Self> {
        let mut sources = Self::default();
        for folder in FOLDERS {
            sources.read_folder(directory, folder)?;
        }
        Ok(sources)
    }

    fn read_folder(&mut self, directory: &Path, folder: &str) -> io::Result<()> {
        for entry in directory.join(folder).read_dir()? {
            let entry = entry?;
            let path = format!("{folder}/{}", entry.file_name().display());

            if entry.path().is_dir() {
                self.read_folder(directory, &path)?;
            } else if path.ends_with(".sql") {
                self.0.insert(path, std::fs::read_to_string(entry.path())?);
            }
        }
        Ok(())
    }

    /// Compiles all files.
    ///
    /// # Errors
    /// At the first mistake, with the name of its file.
    pub fn compile(&self) -> Result<Compiled, Error> {
        let mut parts = Parts::default();
        for (path, text) in self.below("parts/") {
            parts.add(name_of(path), text).map_err(in_file(path))?;
        }

        let mut unused = Vec::new();
        let mut statements_below = |folder| -> Result<Vec<Statement>, Error> {
            let mut statements = Vec::new();
            for (path, text) in self.below(folder) {
                let statement = Statement::compile(path, text, &parts).map_err(in_file(path))?;
                let idle = statement.unused.iter();
                unused.extend(idle.map(|name| format!("sql/{path}: nothing reads :{name}")));
                statements.push(statement);
            }
            Ok(statements)
        };
        let queries = statements_below("queries/")?;
        let calls = statements_below("calls/")?;

        let mut functions = BTreeMap::new();
        for (path, text) in self.below("functions/") {
            let expanded = parts.expand(text).map_err(in_file(path))?;
            if let Some((_, name)) = statement::references(&code_of(&expanded.text)).first() {
                return Err(in_file(path)(format!("a function cannot read :{name}")));
            }
            functions.insert(path.to_owned(), expanded.text);
        }

        unused.extend(parts.unused().map(|name| format!("nothing includes the part {{{name}}}")));
        Ok(Compiled { queries, calls, functions, unused })
    }

    fn below(&self, folder: &'static str) -> impl Iterator<Item = (&str, &str)> {
        let files = self.0.iter().map(|(path, text)| (path.as_str(), text.as_str()));
        files.filter(move |(path, _)| path.starts_with(folder))
    }
}

impl Compiled {
    /// Returns every compiled text with the path of its source.
    pub fn texts(&self) -> impl Iterator<Item = (&str, &str)> {
        let statements = self.queries.iter().chain(&self.calls);
        let statements = statements.map(|statement| (&statement.path, &statement.text));
        statements.chain(&self.functions).map(|(path, text)| (path.as_str(), text.as_str()))
    }

    /// Returns the SQL that installs the functions of the frequent statements.
    #[must_use]
    pub fn frequent_functions(&self) -> String {
        let functions = self.queries.iter().filter_map(|query| query.function.as_ref());
        functions.map(|function| function.text.as_str()).collect()
    }
}

/// Returns the name of a statement or part: that of its file.
fn name_of(path: &str) -> &str {
    let file = path.rsplit('/').next().unwrap_or(path);
    file.trim_end_matches(".sql")
}

fn in_file(path: &str) -> impl Fn(String) -> Error {
    move |problem| Error(format!("sql/{path}: {problem}"))
}

#[cfg(test)]
mod tests;
