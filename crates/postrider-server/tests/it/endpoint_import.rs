//! `postrider endpoints import`.

use serde_json::json;

use crate::http::MASTER_KEY;
use crate::program::{Ended, Program};

const COUNT: &str = "select count(*) from postrider.endpoint";

fn line(number: usize) -> String {
    let endpoint = json!({
        "url": format!("http://127.0.0.1:8787/{number}"), "types": ["order.*"], "preset": "github",
        "secret": "hidden phrase", "filter": "$.data.amount>1", "headers": { "X-Key": "hidden" },
    });
    format!("{endpoint}\n")
}

async fn import(program: &Program, input: &str, more: &[&str]) -> Ended {
    let settings = ["--master-key", MASTER_KEY, "--webhook-allow", "127.0.0.1"];
    let arguments = [&["endpoints", "import", "-"], &settings[..], more].concat();
    let ended = program.feed(&arguments, input).await;
    assert!(!ended.out.contains("hidden") && !ended.err.contains("hidden"), "{}", ended.err);
    ended
}

#[tokio::test]
async fn an_import_can_be_tried_repeated_and_run_twice_at_once() {
    let program = Program::migrated().await;
    let file = String::from_iter((1..=20).map(line));

    let tried = import(&program, &file, &["--dry-run"]).await.code(0);
    tried.says("would create 20 of 20").complains("line 1: no external");
    assert_eq!(program.count(COUNT).await, 0);

    let (first, second) = tokio::join!(import(&program, &file, &[]), import(&program, &file, &[]));
    first.code(0);
    second.code(0);
    assert_eq!(program.count(COUNT).await, 20);

    let later = line(1) + &line(2).replace("phrase", "phrase ") + &line(21);
    let report = import(&program, &later, &["--json"]).await.code(0);
    let report = report.complains("line 2: secret: begins or ends with white space").json();
    let items = report["items"].as_array().unwrap().iter();
    let found = Vec::from_iter(items.map(|item| json!([item["is_new"], item["differences"]])));
    assert_eq!(json!(found), json!([[false, []], [false, ["secret"]], [true, []]]));
    assert_eq!(program.count("select count(*) from postrider.endpoint_secret").await, 21);
}

#[tokio::test]
async fn an_import_brings_back_what_was_removed_only_when_asked() {
    let program = Program::migrated().await;
    let of_tenant = |tenant: &str| line(1).replacen('{', &format!(r#"{{"tenant":"{tenant}","#), 1);
    let file = line(1) + &line(2) + &line(3) + &of_tenant("acme");
    import(&program, &file, &[]).await.code(0).says("created 4 of 4");

    let settings = ["--master-key", MASTER_KEY, "--webhook-allow", "127.0.0.1"];
    let moved = ["update", "2", "--url", "http://127.0.0.1:8787/new", "--header", "X-Key: k"];
    program.ok(&[&["endpoints"], &moved[..], &settings].concat()).await;
    program.ok(&["endpoints", "delete", "1"]).await;
    program.ok(&["erase", "--tenant", "acme", "--delete", "--yes"]).await;
    program.ok(&["erase", "--tenant", "acme", "--delete", "--check"]).await;

    let file = file + &of_tenant("globex");
    let repeated = import(&program, &file, &[]).await.code(0);
    repeated.says("created 1 of 5").says("was removed").says("left out 3");
    assert_eq!(program.count(COUNT).await, 3);

    let for_script = import(&program, &file, &["--json"]).await.code(0);
    assert_eq!(for_script.err.matches("pass --recreate").count(), 3, "{}", for_script.err);
    for_script.complains("line 4: is left out");

    let recreated = import(&program, &file, &["--recreate"]).await.code(0);
    assert!(!recreated.err.contains("left out"), "{}", recreated.err);
    recreated.says("created 3 of 5");
    assert_eq!(program.count(COUNT).await, 6);
}

#[tokio::test]
async fn one_bad_line_is_named_and_nothing_is_imported() {
    let program = Program::migrated().await;
    for (right, wrong, expected) in [
        ("8787/2", "8787/1#a", "the same tenant and URL as line 1"),
        ("\"hidden phrase\"", "null", "secret: is required"),
        ("hidden phrase", "", "secret: is empty"),
        (r#"{"X-Key":"hidden"}"#, r#""X-Key: hidden""#, "headers: expected an object"),
        ("github", "svix", "secret: "),
        ("amount>1", "amount>", "not a valid JSON path"),
        ("preset", "style", "unknown field"),
    ] {
        let file = line(1) + &line(2).replace(right, wrong);
        import(&program, &file, &[]).await.code(1).complains("line 2: ").complains(expected);
    }
    assert_eq!(program.count(COUNT).await, 0);
}
