//! The tools in a fleet.

use serde_json::json;

use super::{Assistant, Start, User, audit, with_jobs};
use crate::fleet_web::List;
use crate::http::Served;
use crate::program::OPERATOR;

#[tokio::test]
async fn tools_work_in_the_named_database_and_a_confirmation_holds_only_there() {
    let main = with_jobs(2).await;
    let acme = with_jobs(2).await;
    let list = List::of(&main, &[("acme", &acme)]);
    let flags = ["--fleet", list.path(), "--role", "operator"];
    let ai = Assistant::stdio(&main, &flags, Start::Handshake, User::default()).await;
    let found = ai.call("search_fleet", json!({ "id": "1" })).await;
    assert_eq!(found["items"][0]["id"], "acme:1", "{found}");
    let mut confirmed = ai.preview("cancel_job", json!({ "id": 1 }), "database main").await;
    confirmed["database"] = "acme".into();
    ai.fails("cancel_job", confirmed, "void").await;
    ai.confirm("cancel_job", json!({ "id": "acme:1" }), "database acme").await;
    ai.fails("show_job", json!({ "id": "acme:1", "database": "main" }), "another database").await;
    ai.fails("list_jobs", json!({ "database": "other" }), "no database `other`").await;
    let open = format!(
        "select count(*) from pg_stat_activity
         where datname = current_database() and usename = '{OPERATOR}'"
    );
    acme.wait_for_count("an idle database has no connection", &open, 0).await;

    let served = Served::serve(main, &flags[..2]).await;
    let url = format!("{}/db/acme", served.url);
    let token = served.token("ann", "operator").await;
    let ai = Assistant::http(&url, &token, Start::Discovery, User::default()).await;
    assert!(ai.tool_names().await.contains(&"show_fleet".to_owned()));
    assert!(ai.call("show_fleet", json!({})).await["databases"].is_array());
    ai.confirm("cancel_job", json!({ "id": 2 }), "database acme").await;
    assert_eq!((audit(&acme).await.len(), audit(&served.program).await.len()), (2, 0));
}
