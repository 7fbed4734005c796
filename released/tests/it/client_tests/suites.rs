//! Runs the tests of a release's package against today's package and binary.
//!
//! The Python and Node tests run in a copy of the release, with today's sources in place of its
//! own. Some import private modules, which then forward to those of today. The Java tests run
//! as the release compiled them, so a private method that is gone fails only those that call it.

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use postrider_testkit::TestDatabase;
use tokio::process::Command;

use super::Language;
use super::results::Results;
use crate::java::{LIBRARY, Modules, java, tools};
use crate::packages::PYTHON;
use crate::programs::{Outcome, Program, run_to_end};
use crate::release::{ROOT, Release};
use crate::scratch::Scratch;

/// The Maven modules that have tests, each with what precedes the names of its tests.
const JAVA_MODULES: [(&str, &str); 3] =
    [("library ", LIBRARY), ("boot3 ", "spring-tests/boot3"), ("boot4 ", "spring-tests/boot4")];

/// The first release whose Python and Node packages have today's folders.
const WITH_FOLDERS: i32 = 80;

/// The libraries of the releases' Python tests that today's tests no longer use.
const FORMER_LIBRARIES: [&str; 2] = ["Django==5.2.20", "django-tasks==0.12.0"];

/// The top-level tests of one run, by the names that [`Results`] gives them.
pub(super) enum Selection {
    AllBut(BTreeSet<&'static str>),
    Only(&'static str),
}

/// The tests of a release's package, ready to run.
pub(super) struct Suite {
    release: Release,
    language: Language,
    /// The files of the release.
    source: PathBuf,
    scratch: Scratch,
}

impl Suite {
    /// Returns `None` if the release is not prepared.
    pub(super) async fn prepare(release: Release, language: Language) -> Option<Self> {
        let source = release.prepared("source")?;
        let scratch = Scratch::create(&format!("suite-{}-{language:?}", release.schema));
        let suite = Self { release, language, source, scratch };

        match language {
            Language::Python => suite.install_python().await,
            Language::Node => suite.compile_node().await,
            Language::Java => drop(release.prepared("java")?),
        }
        Some(suite)
    }

    /// Runs some of the tests. Each run has its own database, so several may go side by side.
    pub(super) async fn run(&self, selection: &Selection) -> Results {
        match self.language {
            Language::Python => self.run_python(selection).await,
            Language::Node => self.run_node(selection).await,
            Language::Java => self.run_java(selection).await,
        }
    }

    fn package(&self) -> PathBuf {
        self.scratch.join(self.language.folder())
    }

    /// Copies the release's package, and today's `files` over it. Links the release's pages and
    /// examples, which its tests read.
    async fn copy_package(&self, files: &[&str]) {
        for folder in ["docs", "examples"] {
            symlink(self.source.join(folder), self.scratch.join(folder)).unwrap();
        }

        std::fs::create_dir_all(self.package()).unwrap();
        let released = self.source.join(self.language.folder()).join(".");
        let today = Path::new(ROOT).join(self.language.folder());
        self.copy(&released).await;

        std::fs::remove_dir_all(self.package().join("src")).unwrap();
        for file in files {
            self.copy(&today.join(file)).await;
        }
        if self.release.schema < WITH_FOLDERS {
            self.forward_moved_modules();
        }
    }

    async fn copy(&self, from: &Path) {
        let mut copy = Command::new("cp");
        copy.arg("-R").arg(from).arg(self.package());
        run_to_end(copy).await.code(0);
    }

    /// Lets each module of a folder be imported from the top, where the first releases had it.
    fn forward_moved_modules(&self) {
        let is_python = self.language == Language::Python;
        let source = self.package().join(if is_python { "src/postrider_client" } else { "src" });
        let folders = entries(&source).filter(|path| path.is_dir() && !path.ends_with("django"));

        for folder in Vec::from_iter(folders) {
            for module in Vec::from_iter(entries(&folder)) {
                let [folder, name] = [&folder, &module].map(|it| it.file_stem().unwrap().display());
                let (file, text) = if !is_python {
                    (format!("{name}.ts"), format!(r#"export * from "./{folder}/{name}.js";"#))
                } else if format!("{folder}/{name}") == "_command/command" {
                    ("_command/__init__.py".to_owned(), "from .command import *".to_owned())
                } else {
                    let import = format!("import sys; from .{folder} import {name}");
                    (format!("_{name}.py"), format!("{import}; sys.modules[__name__] = {name}"))
                };
                std::fs::write(source.join(file), text).unwrap();
            }
        }
    }

    /// Makes an environment in which the former libraries come before today's.
    async fn install_python(&self) {
        self.copy_package(&["src"]).await;

        let script = r#""$1" -m venv --without-pip venv
            "$1" -m pip --python=venv install --quiet $2
            packages='import site; print(site.getsitepackages()[0])'
            "$1" -c "$packages" >"$(venv/bin/python3 -c "$packages")/today.pth""#;
        let mut shell = Command::new("sh");
        shell.args(["-euc", script, "sh", PYTHON, &FORMER_LIBRARIES.join(" ")]);
        shell.current_dir(self.package());
        run_to_end(shell).await.code(0);
    }

    async fn compile_node(&self) {
        let files = ["src", "package.json", "tsconfig.build.json", "tsconfig.commonjs.json"];
        self.copy_package(&files).await;
        let installed = Path::new(ROOT).join("clients/node/node_modules");
        symlink(installed, self.package().join("node_modules")).unwrap();

        let mut tsc = Command::new("node");
        tsc.args(["node_modules/typescript/bin/tsc", "--project", "tsconfig.test.json"]);
        tsc.args(["--rootDir", "."]).current_dir(self.package());
        run_to_end(tsc).await.code(0);
    }

    async fn run_python(&self, selection: &Selection) -> Results {
        let mut pytest = Command::new(self.package().join("venv/bin/python3"));
        pytest.current_dir(self.package());
        pytest.args(["-B", "-m", "pytest", "--continue-on-collection-errors", "--tb=short"]);

        let id = |test: &str| format!("tests/{}", test.replacen("::", ".py::", 1));
        match selection {
            Selection::Only(test) => pytest.arg(id(test)),
            Selection::AllBut(tests) => {
                pytest.args(tests.iter().map(|test| format!("--deselect={}", id(test))))
            }
        };

        let run = Run::create(&self.scratch).await;
        pytest.arg("--junit-xml").arg(run.folder.join("report.xml"));
        run.finish(pytest, "report.xml", Results::from_junit).await
    }

    async fn run_node(&self, selection: &Selection) -> Results {
        let mut node = Command::new("node");
        node.current_dir(self.package());

        let pattern = |test: &str| format!("^{}$", escaped(test));
        match selection {
            Selection::Only(test) => node.arg(format!("--test-name-pattern={}", pattern(test))),
            Selection::AllBut(tests) => {
                node.args(tests.iter().map(|test| format!("--test-skip-pattern={}", pattern(test))))
            }
        };

        let run = Run::create(&self.scratch).await;
        node.args(["--test-reporter=tap", "--test-reporter-destination"]);
        node.arg(run.folder.join("report.tap")).arg("build/test/main.js");
        run.finish(node, "report.tap", Results::from_tap).await
    }

    async fn run_java(&self, selection: &Selection) -> Results {
        let released = Modules::released(self.release).unwrap();
        let today = Modules::current().await;
        let mut results = Results::default();

        for (prefix, module) in JAVA_MODULES {
            let pattern = |test: &str| {
                let method = test.strip_prefix(prefix)?.split('(').next()?;
                Some(format!(r".*\.{}", escaped(&method.replace("::", "#"))))
            };
            let filters = match selection {
                Selection::Only(test) => {
                    let Some(method) = pattern(test) else { continue };
                    vec![format!("--include-methodname={method}")]
                }
                Selection::AllBut(tests) => {
                    let methods = tests.iter().filter_map(|test| pattern(test));
                    methods.map(|method| format!("--exclude-methodname={method}")).collect()
                }
            };

            let tests = released.built(module, "test-classes");
            let mut class_path = tools("junit-platform-console-standalone");
            class_path.push(tests.clone());
            class_path.extend(if module == LIBRARY {
                vec![today.jar(module)]
            } else {
                today.jars()
            });
            class_path.extend(released.dependencies(module));

            let run = Run::create(&self.scratch).await;
            let mut junit = java(&class_path, "org.junit.platform.console.ConsoleLauncher");
            // Some tests read the release's manual, by a path from their module.
            junit.current_dir(self.source.join(self.language.folder()).join(module));
            junit.args(["execute", "--include-engine=junit-jupiter", "--fail-if-no-tests"]);
            junit.args(filters).arg("--scan-class-path").arg(tests);
            junit.arg("--reports-dir").arg(&run.folder);
            let report = "TEST-junit-jupiter.xml";
            results.add(prefix, run.finish(junit, report, Results::from_junit).await);
        }
        results
    }
}

/// One run of a test runner, with an empty database and a folder for its report.
struct Run {
    db: TestDatabase,
    folder: PathBuf,
}

impl Run {
    async fn create(parent: &Path) -> Self {
        let db = TestDatabase::create().await;
        let folder = parent.join(db.name());
        std::fs::create_dir(&folder).unwrap();
        Self { db, folder }
    }

    /// Runs the runner with today's binary, and reads the file `report`.
    async fn finish(self, mut runner: Command, report: &str, read: fn(&str) -> Results) -> Results {
        Program::current(&self.db.url()).set_environment(&mut runner);
        let Outcome { code, out, err } = run_to_end(runner).await;
        let report = std::fs::read_to_string(self.folder.join(report)).unwrap_or_default();
        let results = read(&report);

        // Each runner exits with 1 if a test has failed.
        let expected = i32::from(!results.failed.is_empty());
        assert_eq!(code, expected, "the runner has failed:\n{out}\n{err}\n{report}");
        results
    }
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path())
}

/// Returns a regular expression for exactly this text.
fn escaped(text: &str) -> String {
    let escape = |c: char| if r"\^$.|?*+()[]{}".contains(c) { format!("\\{c}") } else { c.into() };
    text.chars().map(escape).collect()
}
