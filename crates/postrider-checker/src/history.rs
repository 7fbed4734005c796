//! History files: one JSON entry per line, only ever appended.
//!
//! Each entry is one unbuffered write, so a killed writer loses at most the line that it was
//! writing. Such a line is a prefix of valid JSON, and readers skip it. Any other invalid line is
//! an error, because skipping it could hide a violation.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use crate::{Entry, Error, Fact, Micros};

/// The longest line, enough for a transaction of a million events.
const LINE_BYTES_MAX: u64 = 256 << 20;
/// The latest time, in the year 4253. The rules can add a few such times without overflow.
pub(crate) const TIME_MAX: Micros = 1 << 56;

/// Returns the current time as entries carry it.
pub fn now() -> Micros {
    micros(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default())
}

pub(crate) fn micros(duration: Duration) -> Micros {
    Micros::try_from(duration.as_micros()).unwrap_or(TIME_MAX).min(TIME_MAX)
}

/// Appends one process's observations to a file. Clones share the file.
#[derive(Clone, Debug)]
pub struct Writer(Arc<Mutex<OpenFile>>);

#[derive(Debug)]
struct OpenFile {
    file: File,
    path: PathBuf,
    by: String,
    may_end_mid_line: bool,
}

impl Writer {
    /// Opens or creates a file for the process named `by`.
    pub fn open(path: &Path, by: &str) -> Result<Self, Error> {
        let file = File::options().create(true).append(true).open(path);
        let file = file.map_err(Error::file(path))?;

        let may_end_mid_line = file.metadata().map_err(Error::file(path))?.len() > 0;
        let open = OpenFile { file, path: path.to_owned(), by: by.to_owned(), may_end_mid_line };
        Ok(Self(Arc::new(Mutex::new(open))))
    }

    /// Appends a fact that is observed now.
    pub fn write(&self, fact: Fact) -> Result<(), Error> {
        self.write_at(now(), fact)
    }

    /// Appends a fact that was observed at another time.
    pub fn write_at(&self, at: Micros, fact: Fact) -> Result<(), Error> {
        let mut open = self.0.lock().unwrap_or_else(PoisonError::into_inner);

        let mut line = if open.may_end_mid_line { vec![b'\n'] } else { Vec::new() };
        let encoded = serde_json::to_writer(&mut line, &Entry { at, by: open.by.clone(), fact });
        line.push(b'\n');
        let written = encoded.map_err(io::Error::from).and_then(|()| open.file.write_all(&line));
        open.may_end_mid_line = written.is_err();
        written.map_err(Error::file(&open.path))
    }
}

/// The files of all processes that took part in a test.
#[derive(Clone, Debug)]
pub struct History {
    paths: Vec<PathBuf>,
}

impl History {
    /// Names files, or directories whose `*.jsonl` files are listed at each read.
    pub fn open(paths: &[PathBuf]) -> Result<Self, Error> {
        let history = Self { paths: paths.to_vec() };
        history.files()?;
        Ok(history)
    }

    fn files(&self) -> Result<Vec<PathBuf>, Error> {
        let mut files = Vec::new();
        for given in &self.paths {
            let path = fs::canonicalize(given).map_err(Error::file(given))?;
            if path.is_file() {
                files.push(path);
                continue;
            }

            for child in fs::read_dir(&path).map_err(Error::file(given))? {
                let child = child.map_err(Error::file(given))?.path();
                if child.extension().is_some_and(|extension| extension == "jsonl") {
                    files.push(child);
                }
            }
        }

        // A file that is read twice would show every delivery as repeated.
        files.sort();
        files.dedup();
        Ok(files)
    }

    /// Visits all entries, file by file. Returns the number of incomplete lines that it skipped.
    pub fn read(&self, visit: &mut dyn FnMut(Entry)) -> Result<u64, Error> {
        let mut incomplete = 0;
        let mut bytes = Vec::new();
        for path in self.files()? {
            let mut reader = BufReader::new(File::open(&path).map_err(Error::file(&path))?);
            for line in 1.. {
                bytes.clear();
                let read = reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut bytes);
                let invalid = |problem| Error::Line { path: path.clone(), line, problem };

                match read.map_err(Error::file(&path))? as u64 {
                    0 => break,
                    LINE_BYTES_MAX => return Err(invalid("it exceeds 256 MiB".to_owned())),
                    _ if bytes.trim_ascii().is_empty() => {}
                    _ => match parse(bytes.trim_ascii()).map_err(invalid)? {
                        Some(entry) => visit(entry),
                        None => incomplete += 1,
                    },
                }
            }
        }
        Ok(incomplete)
    }
}

/// Parses a line, or returns `None` if it was cut off.
fn parse(line: &[u8]) -> Result<Option<Entry>, String> {
    match serde_json::from_slice::<Entry>(line) {
        Ok(entry) if (0..=TIME_MAX).contains(&entry.at) => Ok(Some(entry)),
        Ok(_) => Err("`at` must be in microseconds since 1970".to_owned()),
        Err(error) if error.is_eof() => Ok(None),
        Err(error) => Err(error.to_string().replace(" at line 1 column ", " at column ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_entries_survive_printing() {
        let examples = [
            r#"{"at":1,"by":"a","produced":{"transaction":"t","items":[{"item":"i"}]}}"#,
            r#"{"wal":["start",{"job_updated":{"id":1,"token":2}}],"at":1,"by":"a"}"#,
        ];
        postrider_fuzz::text(&examples, &|text| {
            if let Ok(Some(entry)) = parse(text.as_bytes()) {
                assert_eq!(parse(&serde_json::to_vec(&entry).unwrap()), Ok(Some(entry)));
            }
        });
    }
}
