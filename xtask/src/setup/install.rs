//! Installs needs, each kind from where it comes.
//!
//! Packages of the system are for root with apt-get; others are told the command. All else goes
//! into a directory below `target`, which needs no rights.

use super::needs::{Need, PYTHON, Source, TOOLS};
use crate::process::{command, run as run_command, run_quietly, search_path};
use anyhow::{Context as _, bail};
use std::fs::Permissions;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// What Ubuntu calls packages that have another name in Debian.
const IN_UBUNTU: [(&str, &str); 2] =
    [("chromium", "chromium-browser"), ("chromium-driver", "chromium-chromedriver")];

/// How packages are installed with apt-get. What they only recommend is large and of no use here.
const APT_GET: [&str; 4] = ["apt-get", "install", "--yes", "--no-install-recommends"];

/// Installs the packages of the system.
///
/// # Errors
///
/// When we may not, with the command that does; or when a package cannot be installed.
pub(super) async fn packages(missing: &[&Need]) -> anyhow::Result<()> {
    let has_apt = has("apt-get");
    let is_root = nix::unistd::geteuid().is_root();
    let is_ubuntu = std::fs::read_to_string("/etc/os-release")
        .is_ok_and(|release| release.lines().any(|line| line == "ID=ubuntu"));
    let names = names(missing, has_apt, is_ubuntu);
    if !(has_apt && is_root) {
        let way = way(&names, has_apt, has("brew"), has("sudo"));
        bail!(
            "install the packages first, then run this again; all else comes by itself:\n\n{way}\n"
        );
    }
    let apt_get = |arguments: &[&str]| {
        let mut command = command("env", &["DEBIAN_FRONTEND=noninteractive"]);
        command.args(arguments).stdout(Stdio::null());
        command
    };
    run_command(apt_get(&["apt-get", "update", "-qq"])).await?;
    let all = [&APT_GET[..], &names].concat();
    if run_command(apt_get(&all)).await.is_ok() {
        return Ok(());
    }
    // One that cannot be had must not keep the others away.
    let mut refused = Vec::new();
    for name in names {
        if !run_quietly(apt_get(&[&APT_GET[..], &[name]].concat())).await?.success() {
            refused.push(name);
        }
    }
    if !refused.is_empty() {
        bail!("apt-get could not install {}; it says why above", refused.join(", "));
    }
    Ok(())
}

/// The names of the packages, as this system calls them.
fn names(missing: &[&Need], has_apt: bool, is_ubuntu: bool) -> Vec<&'static str> {
    let name = |need: &&Need| match need.source {
        Source::System { brew, .. } if !has_apt && cfg!(target_os = "macos") => Some(brew),
        Source::System { apt, .. } if is_ubuntu => {
            let other = IN_UBUNTU.iter().find(|(debian, _)| *debian == apt);
            Some(other.map_or(apt, |(_, ubuntu)| ubuntu))
        }
        Source::System { apt, .. } => Some(apt),
        _ => None,
    };
    missing.iter().filter_map(name).filter(|name| !name.is_empty()).collect()
}

/// The one command that installs packages, or what to look for where we know none.
fn way(names: &[&str], has_apt: bool, has_brew: bool, has_sudo: bool) -> String {
    let names = names.join(" ");
    let apt_get = APT_GET.join(" ");
    match (has_apt, has_brew, has_sudo) {
        (true, _, true) => format!("    sudo apt-get update && sudo {apt_get} {names}"),
        (true, _, false) => format!("    su -c 'apt-get update && {apt_get} {names}'"),
        (_, true, _) => format!("    brew install {names}"),
        _ => format!("    {names}      (so Debian calls them)"),
    }
}

/// Installs what comes from PyPI, npm and rustup.
///
/// # Errors
///
/// That of the first command which fails.
pub(super) async fn tools(missing: &[&Need]) -> anyhow::Result<()> {
    let (mut from_pypi, mut programs) = (Vec::new(), Vec::new());
    let mut from_npm = Vec::new();
    for need in missing {
        match need.source {
            Source::PyPi { package, programs: inside } => {
                from_pypi.push(package);
                programs.extend(inside);
            }
            Source::Npm(package) => from_npm.push(package),
            Source::Rustup(component) => {
                run_command(command("rustup", &["component", "add", component])).await?;
            }
            Source::System { .. } => {}
        }
    }
    if !from_pypi.is_empty() {
        if !Path::new(PYTHON).exists() {
            run_command(command("python3", &["-m", "venv", TOOLS])).await?;
        }
        let install = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check"];
        run_command(command(PYTHON, &[&install[..], &from_pypi].concat())).await?;
    }
    for (name, place) in programs {
        link(name, place)?;
    }
    if !from_npm.is_empty() {
        let install = ["install", "--silent", "--no-fund", "--no-audit", "--prefix", TOOLS];
        // No tool needs its install scripts, and some of those send usage statistics.
        let options = ["--ignore-scripts", "--save-exact"];
        run_command(command("npm", &[&install[..], &options, &from_npm].concat())).await?;
    }
    Ok(())
}

/// Puts a program that is inside a package of PyPI among the tools.
fn link(name: &str, place: &str) -> anyhow::Result<()> {
    let is_library = |library: &PathBuf| library.join("site-packages").is_dir();
    let libraries = std::fs::read_dir(Path::new(TOOLS).join("lib"))?;
    let library = libraries.flatten().map(|entry| entry.path()).find(is_library);
    let packages = library.context("the environment of Python has no packages")?;
    let program = packages.join("site-packages").join(place).canonicalize()?;
    std::fs::set_permissions(&program, Permissions::from_mode(0o755))?;
    let link = Path::new(TOOLS).join("bin").join(name);
    // It is there when it leads nowhere any more.
    let _ = std::fs::remove_file(&link);
    Ok(symlink(program, link)?)
}

fn has(program: &str) -> bool {
    search_path().into_iter().any(|place| place.join(program).is_file())
}

#[cfg(test)]
mod tests {
    use super::super::needs::NEEDS;
    use super::*;

    #[test]
    fn packages_have_the_names_of_the_system() {
        let all: Vec<&Need> = NEEDS.iter().collect();
        assert!(names(&all, true, false).contains(&"chromium-driver"));
        let in_ubuntu = names(&all, true, true);
        assert!(in_ubuntu.contains(&"chromium-chromedriver") && in_ubuntu.contains(&"postgresql"));
    }

    #[test]
    fn who_may_not_install_gets_one_command() {
        let with_sudo = way(&["make", "pgbouncer"], true, false, true);
        assert!(
            with_sudo
                .ends_with("sudo apt-get install --yes --no-install-recommends make pgbouncer")
        );
        assert!(way(&["make"], true, false, false).contains("su -c 'apt-get update && "));
        assert_eq!(way(&["make"], false, true, true), "    brew install make");
        assert!(way(&["make"], false, false, true).contains("make"));
    }
}
