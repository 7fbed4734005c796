//! The Python and Node packages: their public items remain, programs written against a release run
//! with today's packages, and the released packages work with today's server.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use tokio::process::Command;

use crate::contract::Contract;
use crate::http::Server;
use crate::programs::{Program, run_to_end};
use crate::release::{ROOT, Release, since};
use crate::users::{assert_same_output, instance};

/// The first release that has the packages.
const FIRST: i32 = 43;

/// Returns the `clients` directory of a release, and today's.
fn packages(release: Release) -> Option<[PathBuf; 2]> {
    Some([&release.prepared("source")?, Path::new(ROOT)].map(|root| root.join("clients")))
}

/// Builds a command that runs `script` with the Python package in `clients`.
fn python(clients: &Path, script: &Path) -> Command {
    let mut python = Command::new(format!("{ROOT}/target/ci-tools/bin/python3"));
    python.arg("-B").arg(script).env("PYTHONPATH", clients.join("python/src"));
    python
}

/// A Node project that has one version of the package. It is removed when dropped.
struct Project(PathBuf);

impl Project {
    /// Builds the package in `clients` as `npm pack` does, and installs it.
    async fn with(clients: &Path, name: &str) -> Self {
        let name = format!("node-{name}-{}", std::process::id());
        let project = Self(Path::new(env!("CARGO_TARGET_TMPDIR")).join(name));
        let modules = project.0.join("node_modules");
        let (source, package) = (clients.join("node"), modules.join("postrider-client"));
        std::fs::create_dir_all(&package).unwrap();
        std::fs::copy(source.join("package.json"), package.join("package.json")).unwrap();
        for tool in ["@types", "pg", "typescript"] {
            let installed = format!("{ROOT}/clients/node/node_modules/{tool}");
            symlink(installed, modules.join(tool)).unwrap();
        }
        let mut tsc = project.node("node_modules/typescript/bin/tsc");
        tsc.arg("--project").arg(source.join("tsconfig.build.json"));
        tsc.arg("--outDir").arg(package.join("dist"));
        run_to_end(tsc).await.code(0);
        project
    }

    fn node(&self, script: &str) -> Command {
        let mut node = Command::new("node");
        node.arg(script).current_dir(&self.0);
        node
    }

    /// Checks a program against the package's types, and returns the command that runs it.
    async fn compile(&self, program: &Path) -> Command {
        std::fs::copy(program, self.0.join("program.mts")).unwrap();
        let mut tsc = self.node("node_modules/typescript/bin/tsc");
        tsc.args(["--strict", "--skipLibCheck", "--module", "nodenext", "--lib", "es2023"]);
        tsc.args(["--types", "node", "program.mts"]);
        run_to_end(tsc).await.code(0);
        self.node("program.mjs")
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Runs a release's worker against today's server, and asserts its output and how its jobs ended.
async fn assert_works(release: Release, name: &str, mut worker: Command) {
    let db = instance().await;
    let program = Program::current(&db.url());
    program.ok(&["types", "declare", "order.placed", "--external"]).await;
    program.ok(&["subscriptions", "create", "ledger", "--type", "order.*", "--sink", "pull"]).await;
    program.ok(&["jobs", "declare", "mail", "--sink", "pull"]).await;
    let token = program.ok(&["tokens", "create", "shop", "--role", "consumer", "--json"]).await;
    let server = Server::start(&program).await;
    program.set_environment(&mut worker);
    worker.env("POSTRIDER_URL", format!("http://{}", server.address));
    worker.env("POSTRIDER_TOKEN", token.json()["token"].as_str().unwrap());
    assert_same_output(release, name, worker).await;
    server.running.stop().await;
    let ended = "select string_agg(state::text, ' ' order by state::text)
        from postrider.job_history";
    let ended: String = db.client().await.query_one(ended, &[]).await.unwrap().get(0);
    assert_eq!(ended, "completed ".repeat(5) + "discarded");
}

async fn interface(command: Command) -> Contract {
    Contract::from_json(&run_to_end(command).await.code(0).json())
}

#[tokio::test]
async fn the_python_package_keeps_its_public_items() {
    for release in since(FIRST) {
        let Some([then, now]) = packages(release) else { return };
        let script = Path::new(ROOT).join("released/interface.py");
        let (then, now) =
            tokio::join!(interface(python(&then, &script)), interface(python(&now, &script)));
        then.assert_kept_by(&now, "Recorder.record");
    }
}

#[tokio::test]
async fn the_node_package_keeps_its_public_items() {
    for release in since(FIRST) {
        let Some([then, now]) = packages(release) else { return };
        let inspect = async |clients: &Path, name| {
            let project = Project::with(clients, name).await;
            interface(project.compile(&Path::new(ROOT).join("released/interface.mts")).await).await
        };
        let (then, now) = tokio::join!(inspect(&then, "items-then"), inspect(&now, "items-now"));
        then.assert_kept_by(&now, "Recorder.record");
    }
}

#[tokio::test]
async fn a_python_worker_of_a_release_works_with_its_package_and_with_todays() {
    for release in since(FIRST) {
        for clients in packages(release).into_iter().flatten() {
            let worker = python(&clients, &release.file("worker.py"));
            assert_works(release, "worker.py", worker).await;
        }
    }
}

#[tokio::test]
async fn a_node_worker_of_a_release_works_with_its_package_and_with_todays() {
    for release in since(FIRST) {
        for clients in packages(release).into_iter().flatten() {
            let project = Project::with(&clients, "worker").await;
            let worker = project.compile(&release.file("worker.mts")).await;
            assert_works(release, "worker.mts", worker).await;
        }
    }
}
