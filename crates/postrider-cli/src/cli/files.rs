//! Reads the text and JSON that a command is given, decoded by [`postrider::input`].
//!
//! Failures have exit code 2 and name the file or the flag.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use postrider::input;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use super::failure::Failure;

/// The maximum size of a file with certificates or a key.
const PEM_MIB_MAX: u64 = 1;

/// Reads a text file.
pub(super) fn text(path: &Path) -> Result<String, Failure> {
    File::open(path).and_then(input::read).map_err(|error| {
        let path = path.to_string_lossy();
        Failure::usage(format!("{path} cannot be read: {error}")).concealing(&path)
    })
}

/// Reads a JSON file.
pub(super) fn json<T: DeserializeOwned>(path: &Path) -> Result<T, Failure> {
    input::from_json(&text(path)?)
        .map_err(|error| Failure::usage(format!("{}: {error}", path.display())))
}

/// Adds the likely cause of a TOML error: a leftover of copy and paste, or a Windows path.
pub(super) fn with_toml_hint(failure: Failure, text: &str, error: &toml::de::Error) -> Failure {
    let Some(before) = error.span().and_then(|span| text.get(..span.start)) else { return failure };
    let line = text.lines().nth(before.matches('\n').count()).unwrap_or_default().trim_ascii();

    // Inside a string or a comment every character is allowed.
    let unquoted = line.split(['"', '\'', '#']).next().unwrap_or_default();
    match unquoted.char_indices().find_map(|(at, _)| input::paste_artifact(&unquoted[at..])) {
        Some(cause) => failure.hint(cause),
        None if line.starts_with(['/', ';']) => failure.hint("comments in TOML start with #"),
        None if line.contains(":\\") => failure.hint("put a Windows path in single quotes"),
        None => failure,
    }
}

/// Reads the value of a flag that takes JSON, `@FILE`, or `-` for standard input.
pub(super) fn json_argument(flag: &str, given: &str) -> Result<Box<RawValue>, Failure> {
    let read = if given == "-" {
        input::read(std::io::stdin())
            .map_err(|error| Failure::usage(format!("standard input cannot be read: {error}")))
            .and_then(|text| input::from_json(&text).map_err(Failure::usage))
    } else if let Some(path) = given.strip_prefix('@') {
        json(Path::new(path))
    } else {
        // `"$(cat FILE)"` keeps the file's byte-order mark.
        let read = input::decode(given.as_bytes()).and_then(|text| input::from_json(&text));
        read.map_err(|error| {
            if given.contains('"') {
                Failure::usage(error)
            } else {
                Failure::usage(error)
                    .hint("protect double quotes from the shell, as in '\"text\"', or use @FILE")
            }
        })
    };
    read.map_err(|failure| failure.prefixed(format_args!("{flag}: ")))
}

/// Reads the file of a flag that takes certificates or a key, and returns it as PEM text.
pub(super) fn pem_argument(flag: &str, path: &str) -> Result<String, Failure> {
    let read = if path.contains("-----") {
        Err(Failure::usage("expected the path of a file, not its content"))
    } else {
        pem(path).map_err(|why| Failure::usage(format!("{path} {why}")).concealing(path))
    };
    read.map_err(|failure| failure.prefixed(format_args!("{flag}: ")))
}

fn pem(path: &str) -> Result<String, String> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take((PEM_MIB_MAX << 20) + 1).read_to_end(&mut bytes))
        .map_err(|error| format!("cannot be read: {error}"))?;
    if bytes.len() as u64 > PEM_MIB_MAX << 20 {
        return Err(format!("is larger than {PEM_MIB_MAX} MiB"));
    }

    let text = postrider_tls::to_pem(&bytes).map_err(|error| error.to_string())?;
    if text.contains("-----BEGIN") {
        Ok(text.as_str().to_owned())
    } else {
        Err("is not in DER form, and has no line that starts with -----BEGIN".to_owned())
    }
}
