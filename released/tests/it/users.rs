//! User programs written for a release: scripts, an HTTP client, SQL and a Rust service.
//!
//! They run unchanged against the current binary and library and must print the same output. The
//! script and the client of a compatible release also run against its binary on the current schema.

use postrider::{Database, Schema, migrate};
use postrider_testkit::TestDatabase;
use tokio::process::Command;

use crate::http::Server;
use crate::programs::{Program, run_to_end};
use crate::receiver::Receiver;
use crate::release::{RELEASES, Release, postgres_binary};

/// Creates an empty instance, migrated by the current library.
pub(crate) async fn instance() -> TestDatabase {
    let key = postrider_testkit::key_of_this_build();
    TestDatabase::create_from_template(&key, async |url: String| {
        let mut client = Database::new(&url).unwrap().connect().await.unwrap();
        migrate::apply(&mut client, &Schema::default()).await.unwrap();
    })
    .await
}

/// Runs a user program and asserts that it succeeds with the output recorded for the release.
pub(crate) async fn assert_same_output(release: Release, name: &str, command: Command) {
    let outcome = run_to_end(command).await.code(0);
    let expected = std::fs::read_to_string(release.file(&format!("{name}.out"))).unwrap();
    assert_eq!(outcome.out, expected, "{outcome:?}");
}

/// Runs a user program with today's binary on a new instance, and asserts its output.
pub(crate) async fn assert_works_alone(release: Release, name: &str, mut command: Command) {
    let db = instance().await;
    Program::current(&db.url()).set_environment(&mut command);
    assert_same_output(release, name, command).await;
}

/// Calls `run` with the current binary, and with the released one if that runs on the current
/// schema. Each gets a separate instance.
async fn with_both(release: Release, run: impl AsyncFn(Program)) {
    let current = async {
        let db = instance().await;
        run(Program::current(&db.url())).await;
    };
    let released = async {
        if release.is_compatible() {
            let db = instance().await;
            let Some(program) = Program::released(release, &db.url()) else { return };
            run(program).await;
        }
    };
    tokio::join!(current, released);
}

#[tokio::test]
async fn a_shell_script_of_a_release_still_works() {
    for release in RELEASES {
        with_both(release, async |program| {
            let mut command = Command::new("sh");
            command.arg(release.file("shop.sh"));
            program.set_environment(&mut command);
            assert_same_output(release, "shop", command).await;
        })
        .await;
    }
}

#[tokio::test]
async fn a_client_of_the_http_api_of_a_release_still_works() {
    for release in RELEASES {
        with_both(release, async |program| {
            let server = Server::start(&program).await;
            let created =
                program.ok(&["tokens", "create", "shop", "--role", "admin", "--json"]).await;
            let mut command = Command::new("python3");
            command.arg(release.file("client.py"));
            command.env("SHOP_TOKEN", created.json()["token"].as_str().unwrap());
            command.env("SHOP_URL", format!("http://{}", server.address));
            program.set_environment(&mut command);
            assert_same_output(release, "client", command).await;
            server.running.stop().await;
        })
        .await;
    }
}

#[tokio::test]
async fn sql_of_a_release_still_works() {
    for release in RELEASES {
        let db = instance().await;
        let program = Program::current(&db.url());
        program.ok(&["types", "declare", "shop.order.placed", "shop.stock.changed"]).await;
        program.ok(&["jobs", "declare", "shop.report"]).await;
        let mut command = Command::new(postgres_binary("psql"));
        command.args(["--no-psqlrc", "--dbname", &db.url(), "--file"]);
        command.arg(release.file("reports.sql"));
        program.set_environment(&mut command);
        assert_same_output(release, "reports", command).await;
    }
}

#[tokio::test]
async fn a_rust_service_of_a_release_compiles_and_still_works() {
    for release in RELEASES {
        // The service migrates the empty database itself.
        let db = TestDatabase::create().await;
        let partner = Receiver::start().await;
        let program = Program::current(&db.url());
        let service = program.sibling(&format!("released-service-{}", release.schema));
        let mut command = Command::new(service);
        command.env("PARTNER", &partner.url).env("PARTNER_SECRET", release.secret("endpoint1"));
        program.set_environment(&mut command);
        assert_same_output(release, "service", command).await;
        let webhook = partner.wait_for(1).await.remove(0);
        webhook.verify(&release.secret("endpoint1"));
        assert_eq!(webhook.headers["authorization"], "Bearer of-the-partner");
    }
}
