//! The failures that keep a check from running. A violated guarantee is a finding, not an error.

use std::path::{Path, PathBuf};
use std::{fmt, io};

/// Why evidence could not be written or read.
#[derive(Debug)]
#[non_exhaustive]
pub enum Error {
    /// A history file cannot be read or written.
    File(PathBuf, io::Error),
    /// A line of a history file is not an entry.
    Line {
        /// The file.
        path: PathBuf,
        /// The line's number, from 1.
        line: u64,
        /// What is wrong with it.
        problem: String,
    },
    /// A statement failed.
    Database(tokio_postgres::Error),
    /// The server answered in a form that this release does not know.
    Answer(String),
}

impl Error {
    pub(crate) fn file(path: &Path) -> impl Fn(io::Error) -> Self {
        |error| Self::File(path.to_owned(), error)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path, error) => write!(f, "{}: {error}", path.display()),
            Self::Line { path, line, problem } => {
                write!(f, "{}, line {line}: not a history entry: {problem}", path.display())
            }
            Self::Database(error) => match error.as_db_error() {
                Some(error) => f.write_str(error.message()),
                None => write!(f, "{error}"),
            },
            Self::Answer(problem) => write!(f, "cannot read the server's answer: {problem}"),
        }
    }
}

impl std::error::Error for Error {}

impl From<tokio_postgres::Error> for Error {
    fn from(error: tokio_postgres::Error) -> Self {
        Self::Database(error)
    }
}
