//! The Python and Node packages: their own test suites, and their READMEs in an empty project.

use nix::sys::signal::Signal;

use super::{ROOT, Shell, blocks, page};
use crate::http::Served;
use crate::program::{Program, Running};

pub(super) const PYTHON: &str = r#""$ROOT/target/ci-tools/bin/python3" -B"#;
/// The files that test what happens around a handler.
const PYTHON_WORKER: &str =
    "test_side_by_side.py test_neighbours.py test_stopping.py test_processes.py";

pub(super) fn developer_shell(program: &Program) -> Shell {
    let shell = Shell::on(&program.db.url()).inheriting().with("ROOT", ROOT);
    let tier = std::env::vars().filter(|(name, _)| name == "POSTRIDER_TEST_LONG");
    tier.fold(shell, |shell, (name, value)| shell.with(&name, &value))
}

pub(super) async fn passes(suite: &str) {
    let program = Program::empty().await;
    let ended = developer_shell(&program).run(suite).await;
    assert_eq!(ended.code, 0, "{}\n{}", ended.out, ended.err);
}

/// Follows a README's quick start, then runs the example worker in the same project. `activate`
/// begins every script.
async fn follow_readme(client: &str, language: &str, create: &str, activate: &str) {
    let readme = page(&format!("clients/{client}/README.md"));
    let section = readme.split("\n## ").nth(1).unwrap();
    let [install] = blocks(section, "sh");
    let [code] = blocks(section, language);
    let [console] = blocks(section, "console");
    let (command, output) = console.strip_prefix("$ ").unwrap().split_once('\n').unwrap();
    let (_, file) = command.split_once(' ').unwrap();

    let served = Served::start().await;
    let shell = developer_shell(&served.program).with("POSTRIDER_URL", &served.url);
    shell.ok(&format!(r#"{PYTHON} "$ROOT/packaging/clients.py" {client}-client ."#)).await;
    shell.ok(&format!("{create}\n{activate}\n{install}")).await;
    let start = format!("{activate}\nexec {command}");
    std::fs::write(shell.directory.join(file), code).unwrap();
    assert_eq!(shell.ok(&start).await.out, output);

    let example = page(&format!("examples/{client}/{}", file.replace("shop", "worker")));
    std::fs::write(shell.directory.join(file), example).unwrap();
    let program = &served.program;
    program.ok(&["jobs", "declare", "mail.receipt", "--sink", "pull"]).await;
    program.ok(&["jobs", "enqueue", "mail.receipt", "--arguments", r#"{"order_id": 42}"#]).await;
    let shell = shell.with("POSTRIDER_TOKEN", &served.token("mailer", "consumer").await);
    let mut worker = Running::spawn(shell.command(&start));
    worker.wait_for("sent the receipt for order 42").await;
    worker.signal(Signal::SIGINT);
    assert_eq!(worker.exit_code().await, 0);
    let completed = "select count(*) from postrider.job_history where state = 'completed'";
    assert_eq!(program.count(completed).await, 2);
}

/// Installs a shop and the built package in an empty folder, and runs the shop's tests. Then starts
/// its worker, which must send the mail for an order.
async fn run_shop(shop: &str, client: &str, test: &str, work: &str) {
    let program = Program::empty().await;
    let shell = developer_shell(&program);
    shell.ok(&format!(r#"cp -R "$ROOT/examples/{shop}/." ."#)).await;
    shell.ok(&format!(r#"{PYTHON} "$ROOT/packaging/clients.py" {client}-client ."#)).await;
    let tested = shell.ok(test).await.out;
    assert!(tested.contains("2 passed"), "{tested}");
    let mut worker = Running::spawn(shell.command(work));
    worker.wait_for("Order 1: placed").await;
    worker.signal(Signal::SIGINT);
    assert_eq!(worker.exit_code().await, 0);
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_django_shop_passes_its_tests_and_runs() {
    let test = format!(
        r#"python3 -m venv --without-pip venv
         {PYTHON} -m pip --python=venv install --quiet --no-compile -r requirements.txt ./*.whl
         venv/bin/pytest shop
         venv/bin/python manage.py migrate
         venv/bin/python manage.py shell -c 'from django.test import Client
Client(SERVER_NAME="localhost").post("/orders", {{"email": "ada@example.com"}})'"#
    );
    let work = "exec venv/bin/python -u manage.py postrider_worker";
    run_shop("django-shop", "python", &test, work).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_typescript_shop_passes_its_tests_and_runs() {
    let test =
        "npm install --no-fund ./postrider-*.tgz && NO_COLOR=1 npm test && node_modules/.bin/tsc";
    let work = "exec node dist/main.js ada@example.com";
    run_shop("typescript-shop", "node", test, work).await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn the_booking_service_passes_its_tests_in_chromium() {
    let test = format!(
        r#"cp -R "$ROOT/examples/booking/." .
         {PYTHON} "$ROOT/packaging/clients.py" python-client .
         python3 -m venv --without-pip venv
         {PYTHON} -m pip --python=venv install --quiet --no-compile -r requirements.txt ./*.whl
         export AXE_CORE="$ROOT/target/ci-tools/node_modules/axe-core/axe.min.js"
         venv/bin/pytest --exitfirst tests"#
    );
    passes(&test).await;
}

/// Runs pytest with these arguments in the package's tests. All of them together take minutes.
async fn python_passes(selected: &str) {
    let pytest = format!("{PYTHON} -m pytest --exitfirst {selected}");
    passes(&format!(r#"cd "$ROOT/clients/python/tests" && {pytest}"#)).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_python_package_passes_its_tests() {
    let others =
        format!("test_app.py test_fleet.py test_frameworks.py test_testing.py {PYTHON_WORKER}");
    python_passes(&format!(". --ignore={}", others.replace(' ', " --ignore="))).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn python_workers_pass_their_tests_of_interruptions_and_processes() {
    python_passes(PYTHON_WORKER).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn python_fleets_pass_their_tests() {
    python_passes("test_fleet.py").await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn python_apps_pass_their_tests() {
    python_passes("test_app.py").await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_pytest_plugin_passes_its_tests() {
    python_passes("test_testing.py").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn django_and_the_python_recipes_pass_their_tests() {
    python_passes("test_frameworks.py").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_node_package_passes_its_tests() {
    passes(r#"npm test --prefix "$ROOT/clients/node""#).await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_wheel_runs_its_readme_in_an_empty_project() {
    // Sharing the tools' pip is several seconds faster than installing another.
    let activate =
        format!(r#". venv/bin/activate; pip() {{ {PYTHON} -m pip --python=venv "$@"; }}"#);
    follow_readme("python", "python", "python3 -m venv --without-pip venv", &activate).await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_npm_package_runs_its_readme_in_an_empty_project() {
    follow_readme("node", "js", "echo {} >package.json", "").await;
}
