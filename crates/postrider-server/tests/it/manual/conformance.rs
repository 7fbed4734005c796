//! Each language's client passes the scenarios of `clients/conformance`.

mod generated;

use super::clients::PYTHON;
use super::{ROOT, Shell, java_library};
use crate::program::Program;

#[expect(dead_code, reason = "a program has a `main`, which a test does not call")]
#[path = "../../../../postrider/examples/conformance_worker.rs"]
mod rust_worker;

const TABLE: &str = r#""$ROOT/clients/conformance""#;

/// A language's worker.
struct Worker {
    language: &'static str,
    /// The script that builds it.
    prepare: String,
    command: String,
}

impl Worker {
    fn python() -> Self {
        Self {
            language: "python",
            prepare: r#"export PYTHONPATH="$ROOT/clients/python/src" PYTHONPYCACHEPREFIX="$PWD"
                unset PYTHONDONTWRITEBYTECODE"#
                .to_owned(),
            command: format!(r#""$ROOT/target/ci-tools/bin/python3" {TABLE}/workers/worker.py"#),
        }
    }

    fn python_threads() -> Self {
        let python = Self::python();
        Self { language: "python-threads", command: python.command + " threads", ..python }
    }

    /// Also builds `minified.mjs`, which is the same worker.
    fn node() -> Self {
        // A build of its own, because other tests rewrite the one in the package's folder.
        let prepare = format!(
            r#"source="$ROOT/clients/node" package="$PWD/node_modules/postrider-client"
            npm run --silent --prefix "$source" build -- --declaration false \
                --outDir "$package/dist"
            cp "$source/package.json" "$package"
            ln -s "$source/node_modules/pg" node_modules
            cp {TABLE}/workers/worker.mjs .
            "$source/node_modules/.bin/esbuild" worker.mjs --outfile=minified.mjs --minify \
                --bundle --platform=node --format=esm --external:pg --log-level=error"#
        );
        Self { language: "node", prepare, command: "node worker.mjs".to_owned() }
    }

    fn java() -> Self {
        Self {
            language: "java",
            prepare: java_library::PREPARE.to_owned(),
            command: format!("{} io.github.postrider.ConformanceWorker", java_library::JAVA),
        }
    }

    /// The worker is a test of this program, in another process. So no example has to be built.
    fn rust() -> Self {
        let test = "manual::conformance::the_rust_library_keeps_every_rule";
        let command = format!(r#""$TESTS" --quiet --ignored --nocapture --exact {test}"#);
        Self { language: "rust", prepare: String::new(), command }
    }

    /// Runs `run.py` against this worker, once with each of the `options`.
    async fn passes(self, options: &[&str]) {
        let Self { language, prepare: mut script, command } = self;
        for options in options {
            script += &format!("\n{PYTHON} {TABLE}/run.py {options} {language} {command}");
        }

        let program = Program::empty().await;
        let shell = Shell::on(&program.db.url()).inheriting().with("ROOT", ROOT);
        let shell = shell.with("TESTS", std::env::current_exe().unwrap().to_str().unwrap());
        let ended = shell.run(&script).await;
        assert_eq!(ended.code, 0, "{}\n{}", ended.out, ended.err);
    }

    async fn keeps_every_rule(self) {
        self.passes(&[""]).await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_python_package_keeps_every_rule() {
    Worker::python().keeps_every_rule().await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_python_package_keeps_every_rule_in_threads() {
    Worker::python_threads().keeps_every_rule().await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_node_package_keeps_every_rule() {
    Worker::node().keeps_every_rule().await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_java_library_keeps_every_rule() {
    Worker::java().keeps_every_rule().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs other languages"]
async fn the_rust_library_keeps_every_rule() {
    if std::env::var_os("CONFORMANCE_GATES").is_some() {
        return rust_worker::work().await.unwrap();
    }
    Worker::rust().keeps_every_rule().await;
}
