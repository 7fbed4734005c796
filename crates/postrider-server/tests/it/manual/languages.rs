//! The snippets of `docs/application/languages.md`, with Debian's packages of each language and its
//! driver.

use std::path::Path;

use super::{Shell, blocks, page};
use crate::program::{Program, url_as};

/// The language of each code block, its file, and the command that runs it.
const SNIPPETS: [(&str, &str, &str); 4] = [
    ("go", "shop.go", "GO111MODULE=off GOPATH=/usr/share/gocode go run"),
    ("java", "Shop.java", "java -XX:TieredStopAtLevel=1 -cp /usr/share/java/postgresql.jar"),
    ("ruby", "shop.rb", "/usr/bin/ruby"),
    ("php", "shop.php", "/usr/bin/php"),
];

/// Counts the orders that have their event and their job from the same transaction.
const COMPLETE: &str = r#"select count(*) from public.orders o
    join postrider.event e on e.xmin = o.xmin and e.subject = 'order:42'
    join postrider.job j on j.xmin = o.xmin and j.arguments = e.data
    where e.data = '{"order_id": 42}'"#;

#[tokio::test]
#[ignore = "long tier: needs Go, Ruby and PHP"]
async fn each_snippet_commits_an_order_with_its_event_and_its_job() {
    if !Path::new("/etc/debian_version").exists() {
        eprintln!("not run: the drivers come from Debian's packages");
        return;
    }
    let program = Program::migrated().await;
    let text = page("docs/application/languages.md");
    let url = reqwest::Url::parse(&program.db.url()).unwrap();
    let host = url.host_str().unwrap();
    let port = url.port().unwrap_or(5432).to_string();
    let database = url.path().trim_start_matches('/');

    // The drivers of Go and Java refuse the few hash rounds of the owner's password.
    let user = format!("{database}_shop");
    let password = url.password().unwrap_or(database);
    let role = format!("create role {user} login password '{password}' in role {}", url.username());
    program.client.batch_execute(&role).await.unwrap();

    let jdbc =
        format!("jdbc:postgresql://{host}:{port}/{database}?user={user}&password={password}");
    let pdo = format!("pgsql:host={host};port={port};dbname={database};user={user}");
    let shell = Shell::on(&url_as(url.as_str(), &user, password))
        .with("JDBC_URL", &jdbc)
        .with("PDO_DSN", &pdo)
        .with("PGPASSWORD", password)
        .with("PGSSLMODE", "disable")
        .with("GOCACHE", concat!(env!("CARGO_TARGET_TMPDIR"), "/go"));
    let [setup] = blocks(&text, "sh");
    shell.ok(&setup).await;
    for (orders, (language, file, command)) in (1_i64..).zip(SNIPPETS) {
        let [code] = blocks(&text, language);
        std::fs::write(shell.directory.join(file), code).unwrap();
        shell.ok(&format!("{command} {file}")).await;
        assert_eq!(program.count(COMPLETE).await, orders, "{language}");
    }
}
