//! The page that erases a subject's or tenant's data: a selection, its counts, then the erasure.
//!
//! Invariants: the button that erases carries exactly the selection that was counted; the selection
//! is posted, so it stays out of URLs and access logs.

use std::time::Duration;

use axum::Form;
use axum::http::StatusCode;
use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{Erased, Erasure};
use postrider::{Error, ErrorKind};
use postrider_http::{Administrator, As, Problem, RedactedAdmin};
use serde::Deserialize;

use super::display;
use super::frame::{Frame, Section};
use super::parts::{facts, field, prose};

/// The time limit of one request. The rest waits for the next click.
const WITHIN: Duration = Duration::from_secs(15);

/// What a submitted form asks for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Step {
    Edit,
    #[default]
    Count,
    Erase,
}

/// The fields of the form.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Request {
    step: Step,
    tenant: String,
    all_tenants: bool,
    subject: String,
    payload: String,
    delete: bool,
    reference: String,
    after: String,
}

impl Request {
    async fn run(&self, admin: &RedactedAdmin) -> Result<Erased, Error> {
        let given = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let payload = given(&self.payload).as_deref().map(Erasure::parse_payload).transpose()?;
        let mut erasure = Erasure::default();
        erasure.tenant = given(&self.tenant);
        erasure.subject = given(&self.subject);
        erasure.payload = payload;
        erasure.delete = self.delete;
        erasure.reference = given(&self.reference);
        erasure.after = given(&self.after);
        erasure.all_tenants = self.all_tenants;

        match self.step {
            Step::Erase => admin.erase(&erasure, WITHIN).await,
            _ => admin.preview_erasure(&erasure, WITHIN).await,
        }
    }
}

pub(super) async fn page(caller: As<Administrator>) -> Result<Html<String>, Problem> {
    Ok(form(&Frame::of(&caller).await?, &Request::default(), None))
}

pub(super) async fn submit(
    caller: As<Administrator>,
    Form(request): Form<Request>,
) -> Result<(StatusCode, Html<String>), Problem> {
    let frame = Frame::of(&caller).await?;
    if request.step == Step::Edit {
        return Ok((StatusCode::OK, form(&frame, &request, None)));
    }
    match request.run(caller.redacted()).await {
        Ok(erased) => Ok((StatusCode::OK, result(&frame, &request, &erased))),
        Err(error) if error.kind() == ErrorKind::Invalid => {
            Ok((StatusCode::BAD_REQUEST, form(&frame, &request, Some(&error))))
        }
        Err(error) => Err(error.into()),
    }
}

/// Renders a page whose content is one form.
fn layout(frame: &Frame, title: &str, content: &Markup) -> Html<String> {
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/events" { "Events" } " / erase" }
            h1 { (title) }
        }
        form .paper .pad .ask method="post" action="/erase" {
            input type="hidden" name="csrf" value=(frame.csrf);
            (content)
        }
    };
    frame.page(Section::Events, title, &body)
}

fn form(frame: &Frame, request: &Request, error: Option<&Error>) -> Html<String> {
    let setting =
        |input: Markup, help: &str| html! { div .setting { (input) small .soft { (help) } } };
    let content = html! {
        @if let Some(error) = error { p .said .refused role="alert" {
            (display::sentence(&error.to_string())) " " (prose(error.hint().unwrap_or_default()))
        } }
        (setting(field("tenant", "Tenant", &request.tenant, ""),
            "Leave empty for data without a tenant. On its own, it selects the whole tenant."))
        div .setting { label { "Search" select name="all_tenants" {
            option value="false" { "Only this tenant" }
            option value="true" selected[request.all_tenants] { "All tenants" }
        } } small .soft { "To search all tenants, leave the tenant empty." } }
        (setting(field("subject", "Subject", &request.subject, "customer:7"),
            "Selects events with this subject or key, and enqueued jobs with this key."))
        (setting(field("payload", "Payload contains", &request.payload, r#"{"customer_id": 7}"#),
            "Also selects events and enqueued jobs whose JSON contains this object."))
        div .setting { label { "Action" select name="delete" {
            option value="false" { (action(false)) }
            option value="true" selected[request.delete] { (action(true)) }
        } } small .soft { "An envelope has the id, type, subject, key, tenant and time." } }
        (setting(field("reference", "Reference", &request.reference, "TICKET-42"),
            "Kept in the receipt, so it should not name the person."))
        div { button .main { "Preview" } " " a .button href="/events" { "Back" } }
    };
    layout(frame, "Erase data", &content)
}

fn action(deletes: bool) -> &'static str {
    if deletes { "Delete events and jobs" } else { "Clear payloads, keep envelopes" }
}

fn result(frame: &Frame, request: &Request, erased: &Erased) -> Html<String> {
    let is_preview = request.step != Step::Erase;
    let is_done = erased.next.is_none();
    let is_nothing = is_done && erased.counts.is_nothing();
    let title = match (is_preview, is_done) {
        (true, _) if !erased.mentions.is_empty() => "Other rows still name the customer",
        (true, _) if is_nothing => "Nothing to erase",
        (true, _) => "Erase this data?",
        (false, true) => "The data was erased",
        (false, false) => "The erasure is not finished",
    };

    let hidden = [
        ("tenant", request.tenant.as_str()),
        ("all_tenants", if request.all_tenants { "true" } else { "false" }),
        ("subject", &request.subject),
        ("payload", &request.payload),
        ("delete", if request.delete { "true" } else { "false" }),
        ("reference", &request.reference),
        ("after", erased.next.as_deref().unwrap_or_default()),
    ];

    let content = html! {
        @for (name, value) in hidden { input type="hidden" name=(name) value=(value); }
        (summary(request, erased))
        @for warning in &erased.warnings { p .bad-text { (display::sentence(warning)) } }
        @if !is_done { p { "The time limit was reached, so these counts are partial." } }
        @if is_preview && !is_nothing {
            p { "This cannot be undone. Undelivered events and unfinished jobs will not run." }
        }
        div .acts {
            @if is_preview {
                @if !is_nothing { button .grave name="step" value="erase" { "Erase" } }
                @if !is_done { button name="step" value="count" { "Continue counting" } }
                button name="step" value="edit" { "Change the selection" }
            } @else if is_done {
                button .main name="step" value="count" { "Check that nothing is left" }
            } @else {
                button .main name="step" value="erase" { "Continue" }
            }
        }
    };
    layout(frame, title, &content)
}

fn summary(request: &Request, erased: &Erased) -> Markup {
    let counts = erased.counts;
    let part = |count: i64, some: i64, state: &str| {
        html! { (display::number(count))
        @if some > 0 { " (" (display::number(some)) " " (state) ")" } }
    };
    let if_any = |count: i64| html! { @if count > 0 { (display::number(count)) } };
    let is_whole = request.subject.is_empty() && request.payload.is_empty();
    let tenant = match request.tenant.as_str() {
        _ if request.all_tenants => "all tenants",
        "" => "none",
        tenant => tenant,
    };

    facts([
        ("Tenant", html! { (tenant) }),
        ("Subject", html! { @if is_whole { strong { "all subjects" } } (request.subject) }),
        ("Payload contains", html! { (request.payload) }),
        ("Action", html! { (action(request.delete)) }),
        ("Events", part(counts.events, counts.skipped_events, "not fanned out")),
        ("Jobs", part(counts.jobs, counts.cancelled_jobs, "unfinished")),
        ("Endpoints", if_any(counts.endpoints)),
        ("Other rows", if_any(counts.other_rows)),
        ("Still named in", html! { (erased.mentions.join(", ")) }),
        ("Waiting for", html! { (erased.waits_for.as_deref().unwrap_or_default()) }),
        (
            "Receipt",
            html! { @if let Some(id) = erased.receipt {
            a href=(format!("/audit?before={}", id + 1)) { "Entry " (id) " of the audit log" } } },
        ),
    ])
}
