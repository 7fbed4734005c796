//! Destructive tools change nothing without a confirmation.

use rmcp::model::CallToolResponse;
use rmcp::model::ElicitationAction::{Accept, Cancel, Decline};
use serde_json::json;

use super::{Assistant, Start, User, audit, enqueue, request, with_jobs};
use crate::http::Served;

const WAITING: &str = "select count(*) from postrider.job";

#[tokio::test]
async fn a_confirmation_holds_only_for_its_call_and_caller_but_on_every_server() {
    let served = Served::serve(with_jobs(2).await, &[]).await;
    let program = &served.program;
    let other = program.start(&["serve", "--listen", "127.0.0.1:0"]);
    let ready = other.wait_for("panel and API: ").await;
    let other_url = ready.rsplit(' ').next().unwrap();
    let connect = async |url: &str, token: &str| {
        Assistant::http(url, token, Start::Handshake, User::default()).await
    };
    let ann = connect(&served.url, &served.token("ann", "admin").await).await;
    let bob = connect(&served.url, &served.token("bob", "operator").await).await;
    let by_old_token = bob.preview("cancel_job", json!({ "id": 1 }), "is waiting").await;
    program.ok(&["tokens", "revoke", "bob"]).await;
    let token = served.token("bob", "operator").await;
    let bob = connect(&served.url, &token).await;

    let confirmed = bob.preview("cancel_job", json!({ "id": 1 }), "is waiting").await;
    let confirmation = confirmed["confirmation"].as_str().unwrap();
    for void in [
        by_old_token,
        json!({ "id": 2, "confirmation": confirmation }),
        json!({ "id": "1", "confirmation": confirmation }),
        json!({ "id": 1, "confirmation": format!("1{confirmation}") }),
        json!({ "id": 1, "confirmation": "yes" }),
        json!({ "id": 1, "confirmation": true }),
    ] {
        bob.fails("cancel_job", void, "not_confirmed").await;
    }
    ann.fails("cancel_job", confirmed.clone(), "not_confirmed").await;
    assert_eq!((program.count(WAITING).await, audit(program).await.len()), (2, 0));

    connect(other_url, &token).await.call("cancel_job", confirmed.clone()).await;
    assert_eq!(program.count(WAITING).await, 1);
    // The job is waiting again, as it was in the preview.
    bob.call("retry_job", json!({ "id": 1 })).await;
    bob.fails("cancel_job", confirmed, "not_confirmed").await;
    assert_eq!(program.count(WAITING).await, 2);
}

#[tokio::test]
async fn a_bulk_change_is_refused_if_its_filters_differ_or_it_has_grown() {
    let program = with_jobs(3).await;
    let flags = ["--role", "operator"];
    let ai = Assistant::stdio(&program, &flags, Start::Handshake, User::default()).await;
    let cancel = json!({ "action": "cancel", "states": ["pending"] });
    let words = "Cancel all pending jobs, of every subscription and job kind. Affected now: 3.";
    let confirmed = ai.preview("change_jobs", cancel.clone(), words).await;
    let mut other = confirmed.clone();
    other["subscription"] = "mail".into();
    ai.fails("change_jobs", other, "another call").await;
    enqueue(&program, 1, "{}").await;
    ai.fails("change_jobs", confirmed, "more would be affected").await;
    assert_eq!((program.count(WAITING).await, audit(&program).await.len()), (4, 0));
    assert_eq!(ai.confirm("change_jobs", cancel, "Affected now: 4.").await["jobs"], 4);
    let purge = json!({ "action": "purge", "subscription": "mail" });
    assert_eq!(ai.confirm("change_jobs", purge, "Permanently delete").await["jobs"], 4);
    ai.fails("show_job", json!({ "id": 1 }), "there is no job 1").await;
}

#[tokio::test]
async fn a_client_that_can_ask_the_user_makes_the_change_only_if_they_agree() {
    let served = Served::serve(with_jobs(3).await, &[]).await;
    let program = &served.program;
    let flags = ["--role", "operator"];
    for id in 1..=3 {
        let user =
            User::answering(&[(Decline, true), (Cancel, true), (Accept, false), (Accept, true)]);
        let ai = match id {
            1 => Assistant::stdio(program, &flags, Start::Handshake, user.clone()).await,
            2 => Assistant::stdio(program, &flags, Start::Discovery, user.clone()).await,
            _ => Assistant::http(&served.url, "", Start::Discovery, user.clone()).await,
        };
        for _ in 0..3 {
            ai.fails("cancel_job", json!({ "id": id }), "the user did not agree").await;
        }
        assert_eq!(program.count(WAITING).await, 4 - id);
        assert_eq!(ai.call("cancel_job", json!({ "id": id })).await["result"], "cancelled");
        let question =
            format!("Cancel job {id} of `mail`. It is waiting, and will not run unless retried.");
        assert_eq!(*user.questions.lock().unwrap(), vec![question; 4]);
    }
}

#[tokio::test]
async fn a_model_cannot_answer_in_place_of_a_user_who_can_be_asked() {
    let served = Served::serve(with_jobs(2).await, &[]).await;
    let user = User::answering(&[(Decline, false)]);
    let asking = Assistant::http(&served.url, "", Start::Discovery, user.clone()).await;
    // Without a session, a client of the older protocol cannot be asked.
    let older = Assistant::http(&served.url, "", Start::Handshake, user).await;
    let confirmed = older.preview("cancel_job", json!({ "id": 1 }), "Cancel job 1").await;
    asking.fails("cancel_job", confirmed, "the user did not agree").await;

    let first = asking.client.call_tool_once(request("cancel_job", json!({ "id": 1 }))).await;
    let Ok(CallToolResponse::InputRequired(question)) = first else { panic!("{first:?}") };
    let state = question.request_state.unwrap();
    older.fails("cancel_job", json!({ "id": 1, "confirmation": state }), "not_confirmed").await;
    let yes = json!({ "action": "accept", "content": { "confirm": true } });
    let other_job = request("cancel_job", json!({ "id": 2 }))
        .with_request_state(state)
        .with_input_responses([("confirm".to_owned(), yes)].into());
    let refused = Box::pin(asking.client.call_tool(other_job)).await.unwrap();
    assert_eq!(refused.is_error, Some(true));
    assert_eq!(served.program.count(WAITING).await, 2);
}
