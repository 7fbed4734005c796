//! The Java library, the Spring Boot starter and its test module: their public items remain, and
//! programs written against a release run with its jars and with later ones.
//!
//! Every class path has the third-party jars of the release, as its users have them.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde_json::Value;
use tokio::process::Command;

use crate::contract::Contract;
use crate::packages::todays_packages;
use crate::programs::{Outcome, run_to_end};
use crate::release::{ROOT, Release, release, since};
use crate::scratch::Scratch;
use crate::users::assert_works_alone;

/// The release that brought the Java packages.
const FIRST: i32 = 69;

pub(crate) const LIBRARY: &str = "postrider-client";
const STARTER: &str = "postrider-spring-boot-starter";
const TEST_STARTER: &str = "postrider-spring-boot-starter-test";

/// These programs end before the optimizing compiler would pay off.
const QUICK_START: [&str; 2] = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

/// The built Java modules of one version.
pub(crate) struct Modules {
    folder: PathBuf,
    version: &'static str,
}

impl Modules {
    /// Returns the modules of a release, if they are prepared.
    pub(crate) fn released(release: Release) -> Option<Self> {
        Some(Self { folder: release.prepared("java")?, version: release.version })
    }

    /// Builds today's modules, unless that is done.
    pub(crate) async fn current() -> Self {
        let folder = todays_packages().join("java");
        run_to_end(Command::new(folder.join("install.sh"))).await.code(0);
        Self { folder, version: env!("CARGO_PKG_VERSION") }
    }

    /// Returns the path of something that the build of a module has made.
    pub(crate) fn built(&self, module: &str, name: &str) -> PathBuf {
        self.folder.join(module).join("target").join(name)
    }

    pub(crate) fn jar(&self, module: &str) -> PathBuf {
        self.built(module, &format!("{module}-{}.jar", self.version))
    }

    /// Returns the jars that users get.
    pub(crate) fn jars(&self) -> Vec<PathBuf> {
        [LIBRARY, STARTER, TEST_STARTER].map(|module| self.jar(module)).into()
    }

    /// Returns the third-party jars of a released module and of its tests.
    pub(crate) fn dependencies(&self, module: &str) -> Vec<PathBuf> {
        let listed = std::fs::read_to_string(self.built(module, "classpath.txt")).unwrap();
        std::env::split_paths(listed.trim()).collect()
    }

    /// Returns the starter's properties, from the description that IDEs read.
    fn properties(&self) -> Contract {
        let file = self.built(STARTER, "classes/META-INF/spring-configuration-metadata.json");
        let metadata: Value = std::fs::read_to_string(file).unwrap().parse().unwrap();

        let mut contract = Contract::default();
        for property in metadata["properties"].as_array().unwrap() {
            let name = property["name"].as_str().unwrap();
            contract.provides(name, format!("is a {}", property["type"]));
        }
        contract
    }
}

/// Returns the jars of `released/java-tools/pom.xml` whose names begin with `prefix`.
pub(crate) fn tools(prefix: &str) -> Vec<PathBuf> {
    let folder = Path::new(ROOT).join("target/ci-tools/jars/java-tools");
    let files = std::fs::read_dir(folder).expect("`cargo xtask setup` fetches these jars");
    let files = files.map(|file| file.unwrap());
    let wanted = files.filter(|file| file.file_name().to_string_lossy().starts_with(prefix));
    wanted.map(|file| file.path()).collect()
}

fn joined(class_path: &[PathBuf]) -> OsString {
    std::env::join_paths(class_path).unwrap()
}

/// Builds a command that runs the class `main`.
pub(crate) fn java(class_path: &[PathBuf], main: &str) -> Command {
    let mut java = Command::new("java");
    java.args(QUICK_START).arg("-cp").arg(joined(class_path)).arg(main);
    java
}

async fn compile(sources: &[PathBuf], class_path: &[PathBuf], to: &Path) {
    let mut javac = Command::new("javac");
    javac.args(QUICK_START.map(|option| format!("-J{option}")));
    javac.args(["-parameters", "-proc:none", "-cp"]).arg(joined(class_path));
    javac.arg("-d").arg(to).args(sources);
    run_to_end(javac).await.code(0);
}

/// Returns the changes that break source or compiled code, as japicmp names them: `ITEM:CHANGE`.
async fn breaks(then: &[PathBuf], now: &[PathBuf], dependencies: &[PathBuf]) -> Vec<String> {
    let list =
        |jars: &[PathBuf]| Vec::from_iter(jars.iter().map(|jar| jar.to_str().unwrap())).join(";");
    let class_path = joined(dependencies);

    // With `--only-incompatible` it would overlook what breaks only source code.
    let mut japicmp = java(&tools(""), "japicmp.JApiCmp");
    japicmp.args(["--old", &list(then), "--new", &list(now), "--only-modified"]);
    japicmp.arg("--old-classpath").arg(&class_path).arg("--new-classpath").arg(&class_path);
    japicmp.args(["--error-on-binary-incompatibility", "--error-on-source-incompatibility"]);
    let Outcome { code, out, err } = run_to_end(japicmp).await;
    if code == 0 {
        return Vec::new();
    }

    let listed = err.trim().split_once("at least one incompatibility: ");
    let (_, mut listed) = listed.unwrap_or_else(|| panic!("japicmp has failed:\n{out}{err}"));
    let mut breaks = Vec::new();
    // Commas also separate an item's parameters.
    while let Some((item, rest)) = listed.split_once(':') {
        let (change, rest) = rest.split_once(',').unwrap_or((rest, ""));
        if !is_iterable_by_default(item, change, &out) {
            breaks.push(format!("{item}:{change}"));
        }
        listed = rest;
    }
    breaks
}

/// Recognizes an interface that has become `Iterable` with a default `iterator`, which japicmp
/// reports although an implementation needs no new method.
fn is_iterable_by_default(item: &str, change: &str, report: &str) -> bool {
    let is_heading = |line: &&str| !line.starts_with('\t') && line.contains(&format!(" {item} "));
    let after_heading = report.lines().skip_while(|line| !is_heading(line)).skip(1);
    let changes = Vec::from_iter(after_heading.take_while(|line| line.starts_with('\t')));

    let mut interfaces = changes.iter().filter(|line| line.contains("NEW INTERFACE: "));
    let is_default = |line: &&str| line.contains(" iterator()") && !line.contains("ABSTRACT(+)");
    change == "METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE"
        && interfaces.all(|line| line.contains(" java.lang.Iterable"))
        && changes.iter().any(is_default)
}

#[tokio::test]
async fn the_java_packages_keep_their_public_items_and_properties() {
    let now = Modules::current().await;
    for then in since(FIRST).filter_map(Modules::released) {
        let dependencies = [LIBRARY, STARTER, TEST_STARTER].map(|one| then.dependencies(one));
        let broken = breaks(&then.jars(), &now.jars(), &dependencies.concat()).await;
        assert!(broken.is_empty(), "users of the release rely on this:\n{}", broken.join("\n"));

        then.properties().assert_kept_by(&now.properties(), "postrider.worker.grace");
    }
}

/// A type before and after a change, and whether that is a break.
const CHANGES: [(&str, &str, bool); 11] = [
    ("class T { public void f() {} }", "class T {}", true),
    ("class T { public void f(int a, int b) {} }", "class T { public void f(long a) {} }", true),
    ("class T { public void f() {} }", "class T { public void f() throws Exception {} }", true),
    ("class T {}", "final class T {}", true),
    ("interface T {}", "interface T { void f(); }", true),
    ("interface T {}", "interface T extends Iterable<T> {}", true),
    (
        "interface T {}",
        "interface T extends Iterable<T> { \
         default java.util.Iterator<T> iterator() { return null; } }",
        false,
    ),
    ("class T { void f() {} }", "class T { public void g() {} }", false),
    ("interface T {}", "interface T { default void f() {} }", false),
    ("enum T { A }", "enum T { A, B }", false),
    ("@interface T {}", "@interface T { int f() default 1; }", false),
];

#[tokio::test]
async fn each_kind_of_break_in_java_is_reported_and_additions_pass() {
    let scratch = Scratch::create("java-changes");
    let build = async |name: &str, types: [&str; CHANGES.len()]| {
        let folder = scratch.join(name);
        std::fs::create_dir(&folder).unwrap();
        let nested = |(number, code)| format!("public interface M{number} {{ {code} }}\n");
        let nested: String = types.iter().enumerate().map(nested).collect();
        let source = folder.join("Api.java");
        std::fs::write(&source, format!("public interface Api {{ {nested} }}")).unwrap();
        compile(&[source], &[], &folder).await;

        let jar = folder.with_extension("jar");
        let mut pack = Command::new("jar");
        pack.arg("--create").arg("--file").arg(&jar).arg("-C").arg(folder).arg(".");
        run_to_end(pack).await.code(0);
        [jar]
    };
    let then = build("then", CHANGES.map(|(before, ..)| before)).await;
    let now = build("now", CHANGES.map(|(_, after, _)| after)).await;

    let broken = breaks(&then, &now, &now).await;
    for (number, (before, after, is_break)) in CHANGES.into_iter().enumerate() {
        let is_reported = broken.iter().any(|one| one.starts_with(&format!("Api$M{number}$T")));
        assert_eq!(is_reported, is_break, "from `{before}` to `{after}`: {broken:?}");
    }
}

/// Compiles a release's program against its own jars and against later ones, and runs it with them.
async fn assert_works(release: Release, file: &str, main: &str, modules: &[&str]) {
    let Some(own) = Modules::released(release) else { return };
    // Those of the test starter are what an application has, without the starter's optional ones.
    let dependencies = own.dependencies(TEST_STARTER);

    let later = release.and_later().filter_map(Modules::released);
    for version in later.chain([Modules::current().await]) {
        let classes = Scratch::create(file);
        let mut class_path = vec![classes.to_owned()];
        class_path.extend(modules.iter().map(|module| version.jar(module)));
        class_path.extend_from_slice(&dependencies);

        compile(&[release.file(file)], &class_path, &classes).await;
        assert_works_alone(release, file, java(&class_path, main)).await;
    }
}

#[tokio::test]
async fn a_java_program_of_a_release_works_with_its_library_and_with_later_ones() {
    assert_works(release(FIRST), "Agency.java", "Agency", &[LIBRARY]).await;
    assert_works(release(80), "Clinic.java", "Clinic", &[LIBRARY]).await;
}

#[tokio::test]
async fn a_spring_application_of_a_release_works_with_its_starter_and_with_later_ones() {
    let modules = [LIBRARY, STARTER];
    assert_works(release(FIRST), "SpringAgency.java", "agency.SpringAgency", &modules).await;
    assert_works(release(80), "SpringClinic.java", "clinic.SpringClinic", &modules).await;
}
