//! What `postrider erase` says of the places that it has not searched.

use serde_json::json;

use crate::program::Program;

#[tokio::test]
async fn an_erasure_that_finds_nothing_says_whether_a_tenant_has_the_subject() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a"]).await;
    program.ok(&["record", "a", "customer:8", "--tenant", "globex"]).await;
    let erase = async |flags: &str| {
        let line = format!("erase --subject {flags}");
        program.ok(&Vec::from_iter(line.split(' '))).await
    };

    for flags in ["customer:8 --dry-run", "customer:8 --check", "customer:8"] {
        erase(flags).await.says("found nothing").complains("but events or jobs of tenants do");
    }
    let shown = erase("customer:8 --check --json").await.json();
    assert_eq!(shown["counts"]["events"], json!(0));
    assert!(shown["warnings"][0].as_str().unwrap().contains("of tenants"), "{shown}");

    for flags in ["customer:9", "customer:8 --tenant acme", "customer:8 --tenant globex"] {
        assert_eq!(erase(flags).await.err, "", "{flags}");
    }
    assert_eq!(erase("customer:8 --check").await.err, "");
}

#[tokio::test]
async fn a_check_says_when_it_had_no_name_to_search_for() {
    let program = Program::migrated().await;
    for (selection, has_name) in [
        ("--subject 12345", false),
        ("--subject ada", false),
        (r#"--payload {"a":"Leeds","b":"Ada"}"#, false),
        ("--tenant eu --delete", false),
        (r#"--subject customer:7 --payload {"id":7}"#, true),
        ("--tenant acme --delete", true),
        // An erasure that only clears is meant to leave the tenant's name.
        ("--tenant eu", true),
    ] {
        let line = format!("erase --check {selection}");
        let checked = program.ok(&Vec::from_iter(line.split(' '))).await;
        assert_eq!(checked.err.contains("were not searched"), !has_name, "{selection}");
    }
}
