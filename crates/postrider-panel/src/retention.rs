//! The retention page: how long events are kept by type, and the storage that they need.
//!
//! A change can delete events, so the page previews it and asks for confirmation.

use std::time::Duration;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Retention, Role, format_bytes};
use postrider::fields::{format_millis, parse_duration};
use postrider::{ErrorKind, Glob, Invalid};
use postrider_http::{Administrator, As, Problem, RedactedAdmin, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{Table, address, field, prose};
use super::query::PageQuery;
use super::{display, flash};

/// The parameters of the page and its forms.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Params {
    glob: String,
    retention: String,
    /// The glob of the rule to delete.
    delete: String,
    did: Option<String>,
}

impl Params {
    fn rule(&self) -> Result<(Glob, Duration), Invalid> {
        let time = parse_duration(&self.retention)
            .map_err(|_| Invalid::new("retention", "must be a duration such as 30d"));
        Ok((Glob::parse(self.glob.trim())?, time?))
    }

    /// Estimates the entered rule, if there is one.
    async fn preview(&self, admin: &RedactedAdmin) -> Result<Option<Retention>, postrider::Error> {
        if self.glob.is_empty() && self.retention.is_empty() {
            return Ok(None);
        }
        let rules = [self.rule()?];
        admin.estimate_retention(&rules).await.map(Some)
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let current = caller.redacted().retention().await?;
    let (preview, problem) = match params.preview(caller.redacted()).await {
        Err(error) if error.kind() == ErrorKind::Invalid => (None, Some(error)),
        preview => (preview?, None),
    };

    let frame = Frame::of(&caller).await?.with_flash(params.did.as_deref());
    let may_set = caller.may(Role::Admin);
    let deleting = current.rules.iter().any(|rule| rule.glob.as_str() == params.delete);

    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/events" { "Events" } " / Retention" }
            h1 { "Retention" }
        }
        @if deleting && may_set { section { (confirm_deletion(&frame, &params.delete)) } }
        section { (rules(&current, "Retention rules", may_set)) }
        section #change {
            div .head { h2 { "Add or change a rule" } }
            form .paper .pad method="get" action="/retention#change" {
                div .sift {
                    (field("glob", "Type or glob", &params.glob, "order.**"))
                    (field("retention", "Retention", &params.retention, "180d"))
                    button { "Preview" }
                }
                @if let Some(error) = &problem { p .bad-text role="alert" {
                    (prose(&display::sentence(&error.to_string())))
                    @if let Some(hint) = error.hint() { " " (display::sentence(hint)) }
                } }
                p .soft { "A type follows the rule that names it exactly, else the matching rule \
                    with the longest retention, else the default, " code { "**" } "." }
            }
        }
        @if let Some(preview) = &preview { section {
            div .head { h2 { "Preview" } span .note { "not saved yet" } }
            (rules(preview, "Retention rules after the change", false))
            @if may_set { form method="post" action="/retention/set" {
                input type="hidden" name="csrf" value=(frame.csrf);
                input type="hidden" name="glob" value=(params.glob);
                input type="hidden" name="retention" value=(params.retention);
                p { "Stored events that are older than their new retention will be deleted." }
                button .main { "Save rule" }
            } }
        } }
    };
    Ok(frame.page(Section::Events, "Retention", &body))
}

fn rules(retention: &Retention, caption: &str, may_delete: bool) -> Markup {
    let mut table = Table::new(&["Rule", "Retention", "Per day", "Projected size", ""]);
    for rule in &retention.rules {
        let glob = rule.glob.as_str();
        table.row([
            html! { code { (glob) } span .sub {
                @if rule.is_default() { "default, " } (display::many(rule.types, "type", "types"))
            } },
            html! { (format_millis(rule.retention_ms)) },
            html! { span { (format_bytes(rule.bytes_per_day))
            span .sub { (display::many(rule.events_per_day, "event", "events")) } } },
            html! { (format_bytes(rule.projected_bytes)) },
            html! { @if may_delete && !rule.is_default() {
                a .button href=(address("/retention", &[("delete", glob)])) {
                    "Delete…" span .unseen { " " (glob) } }
            } },
        ]);
    }

    html! {
        p .lead { "Events take " (format_bytes(retention.stored_bytes))
            @if retention.projected_bytes == 0 { ". There are no recent events to estimate from." }
            @else { ", and will take about " strong { (format_bytes(retention.projected_bytes)) }
                " at the rate since yesterday." }
        }
        @for warning in &retention.warnings {
            p .lead .bad-text { (prose(&display::sentence(warning))) }
        }
        div .paper .rows { (table.render(caption)) }
    }
}

fn confirm_deletion(frame: &Frame, glob: &str) -> Markup {
    html! {
        form .paper .pad method="post" action="/retention/delete" {
            input type="hidden" name="csrf" value=(frame.csrf);
            input type="hidden" name="delete" value=(glob);
            p { "Delete the rule " code { (glob) } "? Its types will follow another rule or \
                the default, and events older than that retention will be deleted." }
            button .grave { "Delete rule" } " " a .button href="/retention" { "Cancel" }
        }
    }
}

pub(super) async fn set(
    caller: As<Administrator>,
    Form(params): Form<Params>,
) -> Result<Response, Problem> {
    let (glob, retention) = params.rule()?;
    caller.redacted().set_retention(&glob, retention).await?;
    Ok(flash::redirect("/retention", "retention"))
}

pub(super) async fn delete(
    caller: As<Administrator>,
    Form(params): Form<Params>,
) -> Result<Response, Problem> {
    caller.redacted().delete_retention(&Glob::parse(params.delete)?).await?;
    Ok(flash::redirect("/retention", "retention"))
}
