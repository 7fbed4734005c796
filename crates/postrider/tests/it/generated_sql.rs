//! The SQL that is generated for readers matches what runs: `sql/schema.sql` and `sql/composed`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use postrider::{Schema, for_tests};
use postrider_testkit::TestDatabase;

use crate::fixture::Fixture;

const SCHEMA_HEADER: &str = "\
-- Every table as the migrations leave it, without partitions, functions, triggers and privileges.
-- Generated for readers by the test `generated_sql`; install with `postrider migrate`.
";

fn sql_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("sql").join(name)
}

fn assert_file(name: &str, expected: &str) {
    postrider_generated::assert_current(&format!("crates/postrider/sql/{name}"), expected);
}

fn files_below(directory: &Path) -> BTreeSet<PathBuf> {
    let paths = directory.read_dir().unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_below(&path) } else { [path].into() }).collect()
}

#[tokio::test]
async fn the_schema_file_shows_the_migrated_tables_and_is_valid_sql() {
    let fixture = Fixture::new().await;
    fixture.sql("set search_path = postrider").await;
    let definitions = fixture.texts(include_str!("generated_sql/describe.sql")).await;
    let text = format!("{SCHEMA_HEADER}\n{}\n", definitions.join("\n\n"));
    assert_file("schema.sql", &text);
    TestDatabase::create().await.client().await.batch_execute(&text).await.unwrap();
}

#[test]
fn every_statement_of_several_files_can_be_read_whole() {
    let statements = for_tests::statements(&Schema::default());
    let mut composed = BTreeSet::new();
    for (name, files) in for_tests::STATEMENT_FILES.iter().filter(|(_, files)| files.len() > 1) {
        let (_, text, _) = statements.iter().find(|statement| statement.0 == *name).unwrap();
        let sources = files.join(".sql\n--   ");
        let header = "-- Generated for readers by the test `generated_sql`. Edit, in `queries`:";
        let file = format!("composed/{name}.sql");
        assert_file(&file, &format!("{header}\n--   {sources}.sql\n\n{text}"));
        composed.insert(sql_path(&file));
    }
    assert_eq!(files_below(&sql_path("composed")), composed);
}

#[test]
fn every_file_of_queries_is_part_of_a_statement() {
    let files = for_tests::STATEMENT_FILES.iter().flat_map(|(_, files)| files.iter());
    let used = files.map(|file| sql_path(&format!("queries/{file}.sql"))).collect();
    let unused = &files_below(&sql_path("queries")) - &used;
    assert!(unused.is_empty(), "{unused:?}");
}
