//! The Node package for Postrider's own tests. Compiling it takes longer than most tests that use
//! it, so each state of its sources is compiled once. Not part of the public API.

use sha2::{Digest as _, Sha256};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Compiled packages, by the digest of their inputs, relative to the repository.
const CACHE: &str = "target/tmp/node-packages";
const COMPILER: &str = "clients/node/node_modules/typescript/bin/tsc";

/// What the compiled package depends on, relative to its sources.
const INPUTS: [&str; 4] = ["package.json", "tsconfig.json", "tsconfig.build.json", "src"];

/// Puts the compiled package whose sources are in `source` into the directory `destination`.
///
/// # Panics
///
/// When the package cannot be compiled or copied.
pub fn install_node_package(repository: &Path, source: &Path, destination: &Path) {
    let installed = compiled(repository, source).and_then(|compiled| {
        copy_tree(&compiled, &destination.join("dist"))?;
        fs::copy(source.join("package.json"), destination.join("package.json"))
    });

    if let Err(error) = installed {
        panic!("cannot install the Node package of {}: {error}", source.display());
    }
}

/// Returns the directory of the compiled modules.
fn compiled(repository: &Path, source: &Path) -> io::Result<PathBuf> {
    let mut digest = Sha256::new();
    for input in INPUTS {
        for file in files_below(&source.join(input))? {
            digest.update(file.as_os_str().as_encoded_bytes());
            digest.update(fs::read(file)?);
        }
    }

    let name: String = digest.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
    let directory = repository.join(CACHE).join(name);
    fs::create_dir_all(repository.join(CACHE))?;

    let lock = File::create(directory.with_extension("lock"))?;
    lock.lock()?;

    if !directory.exists() {
        let unfinished = directory.with_extension("unfinished");
        compile(repository, source, &unfinished)?;
        fs::rename(unfinished, &directory)?;
    }
    Ok(directory)
}

fn compile(repository: &Path, source: &Path, output: &Path) -> io::Result<()> {
    let mut compiler = Command::new("node");
    compiler.arg(repository.join(COMPILER)).arg("--outDir").arg(output);
    // The releases were built with a compiler that guessed this directory.
    compiler.arg("--rootDir").arg(source.join("src"));
    compiler.arg("--project").arg(source.join("tsconfig.build.json"));

    let ended = compiler.output()?;
    if ended.status.success() {
        return Ok(());
    }
    Err(io::Error::other(String::from_utf8_lossy(&[ended.stdout, ended.stderr].concat())))
}

/// Returns `path` if it is a file, and otherwise every file below it, in a stable order.
fn files_below(path: &Path) -> io::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }

    let mut files = Vec::new();
    for entry in fs::read_dir(path)? {
        files.extend(files_below(&entry?.path())?);
    }
    files.sort();
    Ok(files)
}

fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());

        if entry.path().is_dir() {
            copy_tree(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
