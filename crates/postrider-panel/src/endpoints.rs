//! The webhook endpoint pages, shared by the panel and the portal.
//!
//! Returns 404 for an unknown endpoint. Invariants: handlers access endpoints only through
//! [`EndpointContext`], which enforces the tenant scope; a secret is shown only when it is created.

mod actions;
mod delivery;
mod detail;
mod form;
mod health;
mod log;
mod picker;
mod resend;

use axum::Router;
use axum::extract::FromRequestParts;
use axum::response::Html;
use maud::{Markup, html};
use postrider::ErrorKind;
use postrider::admin::{JobDetail, Page};
use postrider::fields::{Access, Field};
use postrider::webhook::Endpoint;
use postrider_http::{
    As, Operator, Problem, RedactedEndpoints, RequiredRole, Viewer, Web, get, post,
};
use serde::Deserialize;
use time::OffsetDateTime;

use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, field, pager, state, state_as, time};
use super::query::PageQuery;
use super::{display, portal_frame};

/// The number of endpoints per page.
const PAGE_SIZE: i64 = 50;

/// The access scope and layout of an endpoint page.
pub(super) struct EndpointContext {
    /// The endpoints that the user can access.
    pub(super) endpoints: RedactedEndpoints,
    /// The path of the endpoint list.
    pub(super) base: String,
    layout: Layout,
    /// The name of the endpoint that the page is about.
    name: String,
}

/// The layout that wraps a page.
enum Layout {
    Panel(Frame),
    Portal(portal_frame::Frame),
}

/// A user of the endpoint pages: a panel user or a tenant in the portal.
pub(super) trait EndpointUser:
    FromRequestParts<Web, Rejection = Problem> + Send + 'static
{
    /// Builds the user's page context.
    fn context(self) -> impl Future<Output = Result<EndpointContext, Problem>> + Send;
}

impl<R: RequiredRole> EndpointUser for As<R> {
    async fn context(self) -> Result<EndpointContext, Problem> {
        let layout = Layout::Panel(Frame::of(&self).await?);
        let base = "/endpoints".to_owned();
        Ok(EndpointContext {
            endpoints: self.redacted_endpoints(),
            base,
            layout,
            name: String::new(),
        })
    }
}

impl EndpointContext {
    /// Creates a portal context. `endpoints` must be restricted to the tenant.
    pub(super) fn in_portal(
        endpoints: RedactedEndpoints,
        base: String,
        frame: portal_frame::Frame,
    ) -> Self {
        Self { endpoints, base, layout: Layout::Portal(frame), name: String::new() }
    }

    /// Loads an endpoint's name for the breadcrumb. A missing endpoint is no error, because its
    /// deliveries outlive it.
    async fn about(mut self, id: i64) -> Result<Self, Problem> {
        match self.endpoints.get(id).await {
            Ok(endpoint) => self.name = name(&endpoint),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error.into()),
        }
        Ok(self)
    }

    /// Returns the path of an event type's page, which only the portal has.
    fn type_page(&self, name: &str) -> Option<String> {
        let Layout::Portal(frame) = &self.layout else { return None };
        Some(format!("{}/{name}", frame.catalogue()))
    }

    /// Returns the user's word for the state of a delivery or an attempt. Tenants know no jobs.
    fn word<'a>(&self, state: &'a str) -> &'a str {
        match state {
            _ if self.sees_tenants() => state,
            "completed" => "delivered",
            "pending" | "scheduled" => "waiting",
            "running" => "sending",
            "retryable" => "retrying",
            "discarded" | "retry" => "failed",
            "snoozed" => "postponed",
            "lost" | "released" => "interrupted",
            other => other,
        }
    }

    /// Renders the state of a delivery or an attempt.
    fn state(&self, state: &str) -> Markup {
        state_as(state, self.word(state))
    }

    fn now(&self) -> OffsetDateTime {
        match &self.layout {
            Layout::Panel(frame) => frame.now,
            Layout::Portal(frame) => frame.now,
        }
    }

    /// Returns the CSRF token for forms. The portal needs none, because its URL is secret.
    fn csrf(&self) -> &str {
        match &self.layout {
            Layout::Panel(frame) => &frame.csrf,
            Layout::Portal(_) => "",
        }
    }

    fn may_act(&self) -> bool {
        match &self.layout {
            Layout::Panel(frame) => frame.may_act,
            Layout::Portal(_) => true,
        }
    }

    /// Adds the flash message of the previous action.
    fn with_flash(mut self, did: Option<&str>) -> Self {
        self.layout = match self.layout {
            Layout::Panel(frame) => Layout::Panel(frame.with_flash(did)),
            Layout::Portal(frame) => Layout::Portal(frame.with_flash(did)),
        };
        self
    }

    /// Returns whether the user sees the endpoints of all tenants.
    fn sees_tenants(&self) -> bool {
        matches!(self.layout, Layout::Panel(_))
    }

    /// Returns whether the user may see and set a setting.
    fn access(&self, field: &Field) -> Access {
        if self.sees_tenants() { Access::Write } else { field.portal }
    }

    /// Renders links to a delivery's job and event, for panel users only.
    fn panel_links(&self, job: &JobDetail) -> Markup {
        let id = job.summary.id;
        html! { @if self.sees_tenants() {
            a href=(format!("/jobs/{id}")) { "job " (id) }
            @if let Some(seq) = job.summary.event_seq {
                ", " a href=(format!("/events/{seq}")) { "event " (seq) }
            }
        } }
    }

    /// Returns the path of one of an endpoint's pages.
    fn at(&self, id: i64, rest: &str) -> String {
        format!("{}/{id}{rest}", self.base)
    }

    fn page(&self, title: &str, body: &Markup) -> Html<String> {
        match &self.layout {
            Layout::Panel(frame) => frame.page(Section::Endpoints, title, body),
            Layout::Portal(frame) => frame.page(title, body),
        }
    }

    /// Renders the breadcrumb.
    fn crumb(&self, endpoint: Option<i64>, here: &str) -> Markup {
        html! {
            nav .crumb aria-label="Breadcrumb" {
                a href=(self.base) { "Endpoints" } " / "
                @if let Some(id) = endpoint.filter(|_| !self.name.is_empty()) {
                    a href=(self.at(id, "")) { (self.name) } " / "
                }
                (here)
            }
        }
    }
}

/// Returns the tenant's description and the operator's, which is empty in the portal.
fn descriptions(endpoint: &Endpoint) -> impl Iterator<Item = &str> {
    let of_tenant = endpoint.tenant_description().filter(|text| *text != endpoint.description);
    of_tenant.into_iter().chain([&*endpoint.description]).filter(|text| !text.is_empty())
}

/// Returns an endpoint's label, or else the beginning of its URL.
fn name(endpoint: &Endpoint) -> String {
    display::truncate(endpoint.label().unwrap_or(&endpoint.url), 60)
}

/// Renders the first of an endpoint's event types.
fn types(endpoint: &Endpoint, most: usize) -> Markup {
    html! { span .types {
        @for glob in endpoint.types.iter().take(most) { @match glob.as_str() {
            "**" => span { "All events" },
            pattern => code { (pattern) },
        } " " }
        @if endpoint.types.len() > most {
            span .soft { "and " (endpoint.types.len() - most) " more" } }
    } }
}

/// The endpoint id in a URL path.
#[derive(Debug, Clone, Copy, Deserialize)]
pub(super) struct Id {
    pub(super) id: i64,
}

/// Builds the panel's endpoint routes.
pub(super) fn router() -> Router<Web> {
    Router::new().nest("/endpoints", pages::<As<Viewer>, As<Operator>>())
}

/// Builds the routes. The extractor `L` authorizes viewing, and `A` authorizes changes.
pub(super) fn pages<L: EndpointUser, A: EndpointUser>() -> Router<Web> {
    Router::new()
        .route("/", get(page::<L>))
        .route("/new", get(form::new::<A>))
        .route("/new", post(form::create::<A>))
        .route("/{id}", get(detail::page::<L>))
        .route("/{id}/edit", get(form::edit::<A>))
        .route("/{id}/edit", post(form::update::<A>))
        .route("/{id}/test", post(actions::test::<A>))
        .route("/{id}/enable", post(actions::enable::<A>))
        .route("/{id}/retry", post(health::retry::<A>))
        .route("/{id}/disable", post(actions::disable::<A>))
        .route("/{id}/secret", get(actions::confirm_rotate::<A>))
        .route("/{id}/secret", post(actions::secret::<A>))
        .route("/{id}/delete", get(actions::confirm_delete::<A>))
        .route("/{id}/delete", post(actions::delete::<A>))
        .route("/{id}/again", get(resend::preview::<A>))
        .route("/{id}/again", post(resend::send::<A>))
        .route("/{id}/deliveries/{job}", get(delivery::page::<L>))
        .route("/{id}/deliveries/{job}/again", post(delivery::again::<A>))
}

/// The query parameters of the endpoint list.
#[derive(Debug, Deserialize)]
struct Params {
    #[serde(default)]
    tenant: String,
    before: Option<i64>,
    did: Option<String>,
}

async fn page<U: EndpointUser>(
    user: U,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.with_flash(params.did.as_deref());
    let tenant = if ctx.sees_tenants() { params.tenant.trim() } else { "" };
    let endpoints = match tenant {
        "" => ctx.endpoints.clone(),
        tenant => ctx.endpoints.of_tenant(tenant),
    };

    let found = endpoints.list(params.before, PAGE_SIZE).await?;
    let concerns = health::concerns(&ctx, &endpoints).await?;

    let body = html! {
        div .top {
            h1 { "Endpoints" }
            @if ctx.may_act() { div .acts {
                a .button .main href=(format!("{}/new", ctx.base)) { "New endpoint" }
            } }
        }
        @if !ctx.sees_tenants() && !found.items.is_empty() { p .lead {
            "Each endpoint receives a signed request when one of its events happens." } }
        section #needs data-live { (concerns) }
        @if ctx.sees_tenants() { form .sift method="get" action=(ctx.base) {
            (field("tenant", "Tenant", tenant, "acme"))
            button { "Filter" }
        } }
        div #endpoints data-live { (list(&ctx, &params, &found)) }
    };
    Ok(ctx.page("Endpoints", &body))
}

fn list(ctx: &EndpointContext, params: &Params, found: &Page<Endpoint>) -> Markup {
    if found.items.is_empty() {
        return empty(ctx, params);
    }
    let mut table = Table::new(&["Endpoint", "State", "Event types", "Tenant", "Created"]).dense();
    for endpoint in &found.items {
        let error = endpoint.disabled_reason.as_deref().or(endpoint.last_error.as_deref());
        table.row([
            html! {
                a href=(ctx.at(endpoint.id, "")) { (display::truncate(&endpoint.url, 80)) }
                @if let Some(label) = endpoint.label() {
                    span .sub { (display::truncate(label, 80)) }
                }
                @for text in descriptions(endpoint) { span .sub { (display::truncate(text, 80)) } }
            },
            html! { span {
                (state(endpoint.state.as_str()))
                @if let Some(error) = error {
                    span .sub .bad-text { (display::error_line(error, 100)) }
                }
            } },
            types(endpoint, 2),
            html! { @if ctx.sees_tenants() { (endpoint.tenant) } },
            time(endpoint.created_at, ctx.now()),
        ]);
    }

    let at = |before: &str| address(&ctx.base, &[("tenant", &params.tenant), ("before", before)]);
    let older = found.next.map(|next| at(&next.to_string()));
    html! {
        div .paper .rows {
            (table.render("Endpoints, newest first"))
            (pager(params.before.map(|_| at("")), older, ""))
        }
    }
}

fn empty(ctx: &EndpointContext, params: &Params) -> Markup {
    if !ctx.sees_tenants() {
        return empty_state(
            "No endpoints yet",
            "An endpoint is a URL on your server that receives a signed request for each event it \
             subscribes to. Create one, then send it a test.",
            &[],
        );
    }
    if !params.tenant.is_empty() || params.before.is_some() {
        return empty_state("No matching endpoints", "The tenant name must match exactly.", &[]);
    }
    empty_state(
        "No endpoints yet",
        "An endpoint is a URL that receives signed webhooks for its tenant's events, for the \
         external types it subscribes to. Failed deliveries are retried for five days. To try it \
         locally:",
        &[
            "postrider types declare order.placed --external",
            "postrider listen",
            "postrider endpoints create http://127.0.0.1:8787/ --type 'order.*'",
        ],
    )
}
