//! `POSTRIDER_DATABASE_IDENTITY`: the program works only in the application's database.

use crate::manual::{blocks, page};
use crate::program::{Program, end};

/// Runs the query of the manual.
async fn identity(program: &Program) -> String {
    let protocol = page("docs/reference/worker-protocol.md");
    let [query] = blocks(protocol.split("\n## ").next().unwrap(), "sql");
    program.client.query_one(&query, &[]).await.unwrap().get(0)
}

#[tokio::test]
async fn a_command_changes_nothing_in_another_database_than_the_applications() {
    let (program, other) = tokio::join!(Program::empty(), Program::empty());
    let migrate = async |identity: &str| {
        let mut command = program.command(&["migrate"]);
        command.env("POSTRIDER_DATABASE_IDENTITY", identity);
        end(command).await
    };

    let own = identity(&program).await;
    let (oid, _) = own.split_once('@').unwrap();
    let of_a_clone = format!("{oid}@1700000000.000000");
    for wrong in [identity(&other).await, of_a_clone] {
        migrate(&wrong).await.code(2).complains("another database than the application");
    }
    let schemas = "select count(*) from pg_namespace where nspname = 'postrider'";
    assert_eq!(program.count(schemas).await, 0);

    migrate(&own).await.code(0);
    // A standby gives only the oid.
    migrate(oid).await.code(0);
}
