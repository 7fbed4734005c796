//! `cargo xtask released`: prepares what the compatibility tests need of each release.
//!
//! `released/NUMBER/commit` names a release. Its parts are cached in `target/released/COMMIT`:
//!
//! | Part | Contents |
//! |---|---|
//! | `source` | The files of the commit |
//! | `postrider` | The program, unpacked from `$POSTRIDER_RELEASES` or else built |
//! | `java` | `clients/java` with its jars, compiled tests and class paths, if the release has it |
//!
//! A part gets its name only when it is complete, and a lock keeps two runs apart. The tests only
//! read, so they neither race nor spend their time limit on a build.

use crate::process::{announce, cargo, command, output, run as run_command};
use anyhow::{bail, ensure};
use std::fs::{self, File, Permissions, TryLockError};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// Names a folder with `COMMIT/postrider.xz` for each release, which saves building the programs.
const PROGRAMS: &str = "POSTRIDER_RELEASES";

const CACHE: &str = "target/released";

/// Prepares the parts that are not cached yet.
///
/// # Errors
///
/// If the clone lacks a release's commit, the folder of programs lacks one, or a build fails.
pub(crate) async fn prepare() -> anyhow::Result<()> {
    fs::create_dir_all(CACHE)?;
    let cache = fs::canonicalize(CACHE)?;
    let lock = File::create(cache.join("lock"))?;
    if let Err(TryLockError::WouldBlock) = lock.try_lock() {
        announce("waiting for another run that prepares the releases");
        lock.lock()?;
    }

    let programs = std::env::var_os(PROGRAMS).filter(|folder| !folder.is_empty());
    for commit in commits()? {
        let release = Release { commit, cache: cache.clone() };
        release.part("source", async |to| release.unpack_source(to).await).await?;
        let program = async |to: &Path| match &programs {
            Some(folder) => release.unpack_program(Path::new(folder), to).await,
            None => release.build_program(to).await,
        };
        release.part("postrider", program).await?;

        if release.java_source().is_dir() {
            release.part("java", async |to| release.build_java(to).await).await?;
        }
    }

    Ok(())
}

/// Reads the commit of every folder in `released`.
fn commits() -> anyhow::Result<Vec<String>> {
    let mut commits = Vec::new();
    for entry in fs::read_dir("released")? {
        let file = entry?.path().join("commit");
        if file.is_file() {
            commits.push(fs::read_to_string(file)?.trim().to_owned());
        }
    }
    commits.sort();
    Ok(commits)
}

struct Release {
    /// The full hash.
    commit: String,
    cache: PathBuf,
}

impl Release {
    /// Returns the short hash, which names the release's folders.
    fn name(&self) -> &str {
        self.commit.get(..7).unwrap_or(&self.commit)
    }

    /// Calls `make` with a path to create, unless the part is cached.
    async fn part(
        &self,
        name: &str,
        make: impl AsyncFnOnce(&Path) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let folder = self.cache.join(self.name());
        if folder.join(name).exists() {
            return Ok(());
        }

        announce(&format!("release {}: {name}, once", self.name()));
        let unfinished = folder.join("unfinished");
        make_empty(&unfinished)?;
        make(&unfinished.join(name)).await?;
        fs::rename(unfinished.join(name), folder.join(name))?;

        Ok(fs::remove_dir_all(unfinished)?)
    }

    async fn unpack_source(&self, to: &Path) -> anyhow::Result<()> {
        let object = format!("{}^{{commit}}", self.commit);
        if output(&mut command("git", &["cat-file", "-e", &object])).await.is_err() {
            bail!(
                "the compatibility tests need the commit {}, which this checkout lacks; \
                 in a shallow clone, run `git fetch --unshallow`",
                self.name()
            );
        }

        make_empty(to)?;
        let archive = to.with_extension("tar");
        output(command("git", &["archive", &self.commit, "--output"]).arg(&archive)).await?;
        // `-m` gives the files the current time. With older times, Cargo would consider its last
        // build up to date.
        output(command("tar", &["-xmf"]).arg(&archive).arg("-C").arg(to)).await?;
        Ok(fs::remove_file(archive)?)
    }

    async fn unpack_program(&self, folder: &Path, to: &Path) -> anyhow::Result<()> {
        let packed = folder.join(self.name()).join("postrider.xz");
        ensure!(
            packed.is_file(),
            "{} is missing; add it, or unset {PROGRAMS} to build the program from its commit",
            packed.display()
        );

        let mut xz = command("xz", &["--decompress", "--stdout"]);
        xz.arg(packed).stdout(File::create(to)?);
        run_command(xz).await?;
        Ok(fs::set_permissions(to, Permissions::from_mode(0o755))?)
    }

    /// Builds in a fresh copy of the source. The releases share their built dependencies, but not
    /// with today's build, whose program they would overwrite.
    async fn build_program(&self, to: &Path) -> anyhow::Result<()> {
        eprintln!("This takes minutes. {PROGRAMS} can name a folder with the programs instead.");

        let checkout = self.cache.join("checkout");
        let target = self.cache.join("build");
        self.unpack_source(&checkout).await?;

        let mut build = cargo(["build", "--locked", "--package=postrider-server", "--target-dir"]);
        build.arg(&target).current_dir(&checkout).env_remove("RUSTC_WORKSPACE_WRAPPER");
        build.env("CARGO_INCREMENTAL", "0").env("CARGO_PROFILE_DEV_DEBUG", "0");
        build.env("CARGO_PROFILE_DEV_BUILD_OVERRIDE_DEBUG", "0");
        run_command(build).await?;

        fs::copy(target.join("debug/postrider"), to)?;
        Ok(fs::remove_dir_all(checkout)?)
    }

    fn java_source(&self) -> PathBuf {
        self.cache.join(self.name()).join("source/clients/java")
    }

    /// Builds a copy of the Java modules, and installs none of them. Each module's `classpath.txt`
    /// lists only the jars of others, so that a test can add those of any release of Postrider.
    async fn build_java(&self, to: &Path) -> anyhow::Result<()> {
        output(command("cp", &["-R"]).arg(self.java_source()).arg(to)).await?;

        let mut maven = command("mvn", &["--batch-mode", "--quiet", "-DskipTests", "package"]);
        maven.args(["dependency:build-classpath", "-Dmdep.outputFile=target/classpath.txt"]);
        maven.arg("-DexcludeGroupIds=io.github.postrider").current_dir(to);
        run_command(maven).await
    }
}

/// Creates a directory, removing what an earlier run left there.
fn make_empty(directory: &Path) -> std::io::Result<()> {
    if directory.exists() {
        fs::remove_dir_all(directory)?;
    }
    fs::create_dir_all(directory)
}
