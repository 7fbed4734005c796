//! `sql/schema.sql`, which is generated for readers, matches what the migrations create.

use postrider_testkit::TestDatabase;

use crate::fixture::Fixture;

const SCHEMA_HEADER: &str = "\
-- Every table as the migrations leave it, without partitions, functions, triggers and privileges.
-- Generated for readers by the test `generated_sql`; install with `postrider migrate`.
";

#[tokio::test]
async fn the_schema_file_shows_the_migrated_tables_and_is_valid_sql() {
    let fixture = Fixture::new().await;
    fixture.sql("set search_path = postrider").await;
    let definitions = fixture.texts(include_str!("generated_sql/describe.sql")).await;
    let text = format!("{SCHEMA_HEADER}\n{}\n", definitions.join("\n\n"));
    postrider_generated::assert_current("crates/postrider/sql/schema.sql", &text);
    TestDatabase::create().await.client().await.batch_execute(&text).await.unwrap();
}
