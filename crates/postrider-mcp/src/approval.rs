//! Obtains the approval of a destructive call, in the best way that the client allows.
//!
//! Invariant: if the client can ask the user, only the user's answer counts, and the model never
//! gets a confirmation that it could use by itself.

use axum::http::StatusCode;
use postrider_http::Delegate;
use rmcp::RoleServer;
use rmcp::model::{
    CallToolResponse, CallToolResult, ContentBlock, ElicitRequest, ElicitRequestParams,
    ElicitationAction, ElicitationSchema, InputRequest, InputRequiredResult, InputResponses,
    JsonObject,
};
use rmcp::service::RequestContext;
use serde_json::{Value, json};

use crate::api::{Call, Failure};
use crate::confirmation::{LIFETIME, Request};
use crate::preview::{Plan, Preview};

/// The name of the question, and of the checkbox in its form.
const CONFIRM: &str = "confirm";

/// How the user's decision reaches the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Channel {
    /// The result asks for input, and the client repeats the call with the user's answer.
    RoundTrip,
    /// The server sends the client a request during the call. This needs a session.
    Session,
    /// The model is told to ask the user, and to repeat the call with the confirmation.
    Model,
}

impl Channel {
    pub(crate) fn of(context: &RequestContext<RoleServer>, has_session: bool) -> Self {
        let elicitation = context.client_capabilities().and_then(|client| client.elicitation);
        let has_forms = elicitation.is_some_and(|modes| modes.supports_form());
        let has_round_trips = context.protocol_version().is_some_and(|it| !it.has_initialize());
        match (has_forms, has_round_trips, has_session) {
            (true, true, _) => Self::RoundTrip,
            (true, false, true) => Self::Session,
            _ => Self::Model,
        }
    }
}

/// A destructive call, and what the client sent towards its approval.
pub(crate) struct Approval<'a> {
    pub(crate) caller: &'a Delegate,
    pub(crate) tool: &'a str,
    pub(crate) preview: Preview,
    /// The arguments, without the confirmation.
    pub(crate) arguments: &'a JsonObject,
    pub(crate) call: &'a Call,
    /// The argument `confirmation`.
    pub(crate) confirmation: Option<Value>,
    /// The `requestState` and the answers of a repeated call.
    pub(crate) round_trip: Option<(String, InputResponses)>,
}

/// Whether a call may go ahead.
pub(crate) enum Decision {
    /// It is approved, by this confirmation.
    Approved(String),
    /// This response must go to the client first.
    Pending(Box<CallToolResponse>),
}

impl Approval<'_> {
    pub(crate) async fn decide(
        &self,
        channel: Channel,
        context: &RequestContext<RoleServer>,
    ) -> Result<Decision, Failure> {
        let Self { caller, tool, arguments, .. } = *self;
        let request = Request { caller, tool, arguments, is_elicited: channel != Channel::Model };
        let mut plan = self.plan().await?;

        // Models fill in optional arguments with empty text.
        let given = self.confirmation.as_ref().filter(|given| *given != "");
        let confirmation = match (channel, given, &self.round_trip) {
            (Channel::Model, Some(given), _) => given.as_str().unwrap_or_default().to_owned(),
            (Channel::Model, None, _) => return Ok(ask_model(&plan, &request.issue(&plan))),
            (Channel::RoundTrip, _, Some((state, answers))) => {
                let answer = answers.get(CONFIRM).unwrap_or(&Value::Null);
                check_answer(answer["action"] == "accept", answer.get("content"))?;
                state.clone()
            }
            (Channel::RoundTrip, _, None) => return Ok(ask_client(&plan, request.issue(&plan))),
            (Channel::Session, ..) => {
                let confirmation = request.issue(&plan);
                ask_in_session(&plan, context).await?;
                plan = self.plan().await?;
                confirmation
            }
        };

        request.verify(&confirmation, &plan)?;
        Ok(Decision::Approved(confirmation))
    }

    async fn plan(&self) -> Result<Plan, Failure> {
        Box::pin(self.preview.plan(self.caller, self.arguments, self.call)).await
    }
}

fn ask_model(plan: &Plan, confirmation: &str) -> Decision {
    let instructions = format!(
        "Nothing has changed. Show `preview` to the user and wait for their answer. Only if they \
         agree, repeat this call with the same arguments and `confirmation`, within {} minutes.",
        LIFETIME.as_secs() / 60
    );

    let text = plan.text();
    let json = json!({ "confirmation": confirmation, "preview": text, "what_next": instructions });
    let result = CallToolResult::success(vec![ContentBlock::text(json.to_string())]);
    Decision::Pending(Box::new(result.into()))
}

fn ask_client(plan: &Plan, confirmation: String) -> Decision {
    let question = InputRequest::Elicitation(ElicitRequest::new(form(plan)));
    let questions = [(CONFIRM.to_owned(), question)].into();
    let result = InputRequiredResult::new(Some(questions), Some(confirmation));
    Decision::Pending(Box::new(result.into()))
}

async fn ask_in_session(plan: &Plan, context: &RequestContext<RoleServer>) -> Result<(), Failure> {
    let asking = context.peer.create_elicitation_with_timeout(form(plan), Some(LIFETIME));
    match Box::pin(asking).await {
        Ok(answer) => {
            check_answer(answer.action == ElicitationAction::Accept, answer.content.as_ref())
        }
        Err(error) => {
            let detail = format!("nothing was changed, because the user gave no answer: {error}");
            Err(Failure::new(StatusCode::CONFLICT, "not_confirmed", &detail))
        }
    }
}

/// Builds the question. It has a checkbox, because clients may accept an empty form unseen.
fn form(plan: &Plan) -> ElicitRequestParams {
    let requested_schema = ElicitationSchema::builder()
        .required_bool_property(CONFIRM, |checkbox| checkbox.title("Make this change"))
        .build_unchecked();
    ElicitRequestParams::FormElicitationParams {
        meta: None,
        message: plan.text(),
        requested_schema,
    }
}

fn check_answer(is_accepted: bool, form: Option<&Value>) -> Result<(), Failure> {
    if is_accepted && form.is_some_and(|form| form[CONFIRM] == true) {
        return Ok(());
    }
    let detail = "nothing was changed, because the user did not agree";
    Err(Failure::new(StatusCode::CONFLICT, "declined", detail)
        .hint("do not try again unless the user asks for it"))
}
