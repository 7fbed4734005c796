//! Runs rustc and rustdoc with the arguments that `cargo xtask` recorded when it built this test.
//!
//! They then reuse the built dependencies, which Cargo would compile again.

use std::path::Path;

use tokio::process::Command;

use crate::programs::skip;
use crate::release::ROOT;

/// The compiler's arguments for one crate.
pub(crate) struct Recorded(Vec<String>);

impl Recorded {
    /// Returns the arguments of this test, or prints a notice and returns `None`.
    pub(crate) fn of_this_test() -> Option<Self> {
        let file = std::env::current_exe().unwrap().with_extension("args");
        if !file.is_file() {
            skip("the compiler's arguments, which `cargo xtask test --full` records");
            return None;
        }
        Some(Self::read(&file))
    }

    fn read(file: &Path) -> Self {
        Self(std::fs::read_to_string(file).unwrap().lines().map(str::to_owned).collect())
    }

    fn values(&self, option: &str) -> impl Iterator<Item = &str> {
        self.0.windows(2).filter(move |pair| pair[0] == option).map(|pair| pair[1].as_str())
    }

    /// Builds a compiler command that can use those of the dependencies which are `wanted`.
    pub(crate) fn rustc(&self, wanted: impl Fn(&str) -> bool) -> Command {
        let mut rustc = self.command("rustc", &["-L"]);
        let libraries = self.values("--extern");
        for library in libraries.filter(|library| wanted(library.split('=').next().unwrap())) {
            rustc.args(["--extern", library]);
        }
        rustc
    }

    /// Builds a rustdoc command for `name`, a dependency in the workspace.
    pub(crate) fn rustdoc(&self, name: &str) -> Command {
        let file = self.values("--extern").find_map(|one| one.strip_prefix(&format!("{name}=")));
        let file = Path::new(file.unwrap_or_else(|| panic!("add {name} to released/Cargo.toml")));
        let stem = file.file_stem().unwrap().to_str().unwrap().strip_prefix("lib").unwrap();
        let stem = file.with_file_name(stem);

        let library = Self::read(&stem.with_extension("args"));
        let mut rustdoc = library.command("rustdoc", &["--crate-name", "--cfg", "-L", "--extern"]);
        rustdoc.arg(format!("{ROOT}/crates/{}/src/lib.rs", name.replace('_', "-")));

        // The compiler's list of inputs has the variables that the crate reads with `env!`.
        let inputs = std::fs::read_to_string(stem.with_extension("d")).unwrap();
        let variables = inputs.lines().filter_map(|line| line.strip_prefix("# env-dep:"));
        rustdoc.envs(variables.filter_map(|variable| variable.split_once('=')));
        rustdoc
    }

    fn command(&self, program: &str, options: &[&str]) -> Command {
        let mut command = Command::new(program);
        command.arg("--edition=2024");
        for option in options {
            command.args(self.values(option).flat_map(|value| [option, value]));
        }
        command
    }
}
