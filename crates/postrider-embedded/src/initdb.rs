//! Creates the database cluster of a private server with `initdb`.
//!
//! The cluster is created under a temporary name and renamed when complete, so after any
//! interruption the next start finds either a whole cluster or none.

use crate::directory::Directory;
use crate::options::ServerOptions;
use crate::{Binaries, StartError, random, system};
use std::process::Command;

/// The superuser of every private server.
pub(crate) const SUPERUSER: &str = "postrider";

/// Creates the cluster unless it exists, and returns the superuser's password.
///
/// # Errors
///
/// [`StartError::OtherVersion`] when the cluster there is of another major version,
/// [`StartError::Init`] when initdb fails, and [`StartError::Io`].
pub(crate) fn ensure_cluster(
    directory: &Directory,
    binaries: &Binaries,
    options: &ServerOptions,
) -> Result<String, StartError> {
    let Some(data_major) = directory.data_major() else {
        return create_cluster(directory, binaries, options);
    };
    if data_major != binaries.version().major().to_string() {
        return Err(StartError::OtherVersion {
            directory: directory.path().to_path_buf(),
            data_major,
            found: binaries.version(),
        });
    }
    directory.read_password()
}

fn create_cluster(
    directory: &Directory,
    binaries: &Binaries,
    options: &ServerOptions,
) -> Result<String, StartError> {
    let staging = directory.staging_data();
    if staging.exists() {
        system::when_closed(|| std::fs::remove_dir_all(&staging))
            .map_err(StartError::io(format!("remove the unfinished {}", staging.display())))?;
    }

    let password = random::hex(16);
    directory.write_password(&password)?;
    directory.create_staging_data()?;
    run_initdb(directory, binaries, options)?;

    let data = directory.data();
    system::when_closed(|| std::fs::rename(&staging, &data)).map_err(StartError::io(format!(
        "rename {} to {}",
        staging.display(),
        data.display()
    )))?;
    Ok(password)
}

fn run_initdb(
    directory: &Directory,
    binaries: &Binaries,
    options: &ServerOptions,
) -> Result<(), StartError> {
    let mut command = system::command(&binaries.initdb());
    command
        .arg("--pgdata")
        .arg(system::argument(&directory.staging_data()))
        .arg("--pwfile")
        .arg(system::argument(&directory.password_file()))
        .args(["--username", SUPERUSER, "--auth", "scram-sha-256"])
        .args(["--encoding", "UTF8", "--locale", "C"]);

    if !options.durable {
        command.arg("--no-sync");
    }

    prepare(&mut command, directory);
    let failed = |output| StartError::Init { directory: directory.path().to_path_buf(), output };
    let output = system::output(command)
        .map_err(|error| failed(format!("cannot run {}: {error}", binaries.initdb().display())))?;

    if output.status.success() {
        return Ok(());
    }
    let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.push_str(&String::from_utf8_lossy(&output.stderr));
    text.extend([binaries.directory(), directory.path()].into_iter().filter_map(system::path_hint));
    Err(failed(text))
}

/// Makes `command` run as the server's account, in a directory that account can enter, and without
/// inheriting `PG*` variables.
pub(crate) fn prepare(command: &mut Command, directory: &Directory) {
    directory.account().apply(command);
    command.current_dir(system::argument(directory.path()));
    for (name, _) in std::env::vars_os() {
        if name.as_encoded_bytes().starts_with(b"PG") {
            command.env_remove(name);
        }
    }
    // Startup failures are diagnosed by matching English text in the log.
    command.env("LC_ALL", "C");
}
