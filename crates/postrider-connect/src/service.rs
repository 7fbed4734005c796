//! Connection service files, `pg_service.conf`: named groups of parameters.
//!
//! Errors give the file and the line number, never the line, which may contain a password.

use std::path::{Path, PathBuf};

use super::environment::{Environment, decode, read_file};
use super::keywords::{self, Keyword};
use super::misconfigured;
use crate::Error;

/// Where the builds of libpq for Debian, for Red Hat and for other systems look.
const SYSTEM_DIRECTORIES: [&str; 3] = ["/etc/postgresql-common", "/etc/sysconfig/pgsql", "/etc"];

/// One line of a service's section.
pub(crate) struct Entry {
    pub(crate) keyword: &'static Keyword,
    pub(crate) value: Vec<u8>,
    /// The file and the line number.
    pub(crate) origin: String,
}

/// The entries of a service, from the user's file or else from the system's.
pub(crate) fn look_up(service: &str, environment: &Environment) -> Result<Vec<Entry>, Error> {
    let in_home = environment.home.as_ref().map(|home| home.join(".pg_service.conf"));
    let of_user = environment.path("PGSERVICEFILE").or(in_home.filter(|path| path.exists()));
    let directories = match environment.path("PGSYSCONFDIR") {
        Some(directory) => vec![directory],
        // Any user of Windows can create such a directory.
        None if cfg!(windows) => Vec::new(),
        None => SYSTEM_DIRECTORIES.map(PathBuf::from).to_vec(),
    };
    let of_system = directories.iter().map(|directory| directory.join("pg_service.conf"));

    for path in of_user.into_iter().chain(of_system.filter(|path| path.exists())) {
        if let Some(entries) = read_section(&path, service)? {
            return Ok(entries);
        }
    }
    Err(misconfigured(
        format!("the connection service `{service}` is not defined"),
        "define it in ~/.pg_service.conf, or name its file in PGSERVICEFILE",
    ))
}

fn read_section(path: &Path, service: &str) -> Result<Option<Vec<Entry>>, Error> {
    let contents = read_file(path).and_then(decode).map_err(|error| {
        let message = format!("the service file `{}` cannot be read: {error}", path.display());
        misconfigured(message, "correct the file, or name another in PGSERVICEFILE")
    })?;

    let header = format!("[{service}]");
    let mut lines = contents.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).zip(1..);
    if !lines.any(|(line, _)| line.starts_with(header.as_bytes())) {
        return Ok(None);
    }
    lines
        .take_while(|(line, _)| !line.starts_with(b"["))
        .filter(|(line, _)| !line.is_empty() && !line.starts_with(b"#"))
        .map(|(line, number)| parse_entry(line, format!("`{}`, line {number}", path.display())))
        .collect::<Result<_, _>>()
        .map(Some)
}

fn parse_entry(line: &[u8], origin: String) -> Result<Entry, Error> {
    let mut parts = line.splitn(2, |byte| *byte == b'=');
    let name = String::from_utf8_lossy(parts.next().unwrap_or_default());
    match (keywords::find(&name), parts.next()) {
        (Some(keyword), Some(value)) if name != "service" => {
            Ok(Entry { keyword, value: value.to_vec(), origin })
        }
        _ => Err(misconfigured(
            format!("syntax error in the service file {origin}"),
            "write keyword=value without spaces; nested services and LDAP are not supported",
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_entries_keep_their_value() {
        let examples: [&[u8]; _] = [b"host=h", b"password=a=b", b"service=x"];
        postrider_fuzz::bytes(&examples, &|line| {
            if let Ok(entry) = parse_entry(line, String::new()) {
                assert_eq!(
                    line.splitn(2, |byte| *byte == b'=').nth(1).unwrap(),
                    entry.value.as_slice()
                );
            }
        });
    }
}
