//! Endpoints: who gets webhooks, how they do, and what is done about it.
//!
//! How it fails: 404 for an endpoint that is not there. Invariants: every page and button reaches
//! endpoints through the handle of its [`Desk`] alone, which decides whose they are; a secret is
//! shown in the answer that makes it, and never again.

mod act;
mod again;
mod delivery;
mod form;
mod log;
mod one;

use axum::Router;
use axum::extract::FromRequestParts;
use axum::response::Html;
use axum::routing::{get, post};
use maud::{Markup, html};
use postrider::admin::{JobDetail, Page};
use postrider::webhook::{Endpoint, Endpoints};
use postrider_http::{As, Demand, Operator, Problem, Sight, Viewer, Web};
use serde::Deserialize;
use time::OffsetDateTime;

use super::frame::{Frame, Place};
use super::parts::{Table, address, field, none, pager, state, time};
use super::query::PageQuery;
use super::{portal, words};

/// So many endpoints are on a page.
const LISTED: i64 = 50;

/// Where somebody looks after endpoints.
pub(super) struct Desk {
    /// Those that are looked after here.
    pub(super) endpoints: Endpoints,
    /// The address of their list.
    pub(super) base: String,
    /// What may be seen of payloads.
    sight: Sight,
    around: Around,
}

/// What surrounds the pages.
enum Around {
    Panel(Frame),
    Portal(portal::Frame),
}

/// Somebody who may look after endpoints.
pub(super) trait Keeper:
    FromRequestParts<Web, Rejection = Problem> + Send + 'static
{
    /// Where they do so.
    fn desk(self) -> impl Future<Output = Result<Desk, Problem>> + Send;
}

impl<R: Demand> Keeper for As<R> {
    async fn desk(self) -> Result<Desk, Problem> {
        let around = Around::Panel(Frame::of(&self).await?);
        let (endpoints, sight) = (self.endpoints(), self.sight());
        Ok(Desk { endpoints, base: "/endpoints".to_owned(), sight, around })
    }
}

impl Desk {
    /// A desk in the portal of a tenant, for whose endpoints `endpoints` is the way.
    pub(super) fn in_portal(
        endpoints: Endpoints,
        base: String,
        frame: portal::Frame,
        sight: Sight,
    ) -> Self {
        Self { endpoints, base, sight, around: Around::Portal(frame) }
    }

    fn now(&self) -> OffsetDateTime {
        match &self.around {
            Around::Panel(frame) => frame.now,
            Around::Portal(frame) => frame.now,
        }
    }

    /// What a form must carry. That of a portal is known to whoever has its link alone.
    fn proof(&self) -> &str {
        match &self.around {
            Around::Panel(frame) => &frame.proof,
            Around::Portal(_) => "",
        }
    }

    fn may_act(&self) -> bool {
        match &self.around {
            Around::Panel(frame) => frame.may_act,
            Around::Portal(_) => true,
        }
    }

    /// Says what the action before came to.
    fn after(mut self, did: Option<&str>) -> Self {
        self.around = match self.around {
            Around::Panel(frame) => Around::Panel(frame.after(did)),
            Around::Portal(frame) => Around::Portal(frame.after(did)),
        };
        self
    }

    /// Whether the endpoints are those of many tenants.
    fn sees_tenants(&self) -> bool {
        matches!(self.around, Around::Panel(_))
    }

    /// The tenant that a new endpoint belongs to.
    fn tenant<'a>(&'a self, wished: &'a str) -> &'a str {
        match &self.around {
            Around::Panel(_) => wished.trim(),
            Around::Portal(frame) => &frame.tenant,
        }
    }

    /// The job that a delivery is, for those who may see jobs.
    fn beyond(&self, job: &JobDetail) -> Markup {
        let id = job.summary.id;
        html! { @if self.sees_tenants() {
            a href=(format!("/jobs/{id}")) { "job " (id) }
            @if let Some(seq) = job.summary.event_seq {
                ", " a href=(format!("/events/{seq}")) { "event " (seq) }
            }
        } }
    }

    /// Where something about an endpoint is.
    fn at(&self, id: i64, rest: &str) -> String {
        format!("{}/{id}{rest}", self.base)
    }

    fn page(&self, title: &str, body: &Markup) -> Html<String> {
        match &self.around {
            Around::Panel(frame) => frame.page(Place::Endpoints, title, body),
            Around::Portal(frame) => frame.page(title, body),
        }
    }

    /// The way back to the list, and on to one endpoint.
    fn crumb(&self, endpoint: Option<i64>, here: &str) -> Markup {
        html! {
            nav .crumb aria-label="Where this is" {
                a href=(self.base) { "Endpoints" } " / "
                @if let Some(id) = endpoint { a href=(self.at(id, "")) { (id) } " / " }
                (here)
            }
        }
    }
}

/// The id of an endpoint in an address.
#[derive(Debug, Clone, Copy, Deserialize)]
pub(super) struct Id {
    pub(super) id: i64,
}

/// The pages for people of the panel.
pub(super) fn router() -> Router<Web> {
    Router::new().nest("/endpoints", pages::<As<Viewer>, As<Operator>>())
}

/// The pages for whoever may look, and the buttons for whoever may act.
pub(super) fn pages<L: Keeper, A: Keeper>() -> Router<Web> {
    Router::new()
        .route("/", get(page::<L>))
        .route("/new", get(form::new::<A>).post(form::create::<A>))
        .route("/{id}", get(one::page::<L>))
        .route("/{id}/edit", get(form::edit::<A>).post(form::update::<A>))
        .route("/{id}/test", post(act::test::<A>))
        .route("/{id}/enable", post(act::enable::<A>))
        .route("/{id}/disable", post(act::disable::<A>))
        .route("/{id}/secret", get(act::ask_secret::<A>).post(act::secret::<A>))
        .route("/{id}/delete", get(act::ask_delete::<A>).post(act::delete::<A>))
        .route("/{id}/again", get(again::preview::<A>).post(again::send::<A>))
        .route("/{id}/deliveries/{job}", get(delivery::page::<L>))
        .route("/{id}/deliveries/{job}/again", post(delivery::again::<A>))
}

/// Which endpoints are asked for.
#[derive(Debug, Deserialize)]
struct Asked {
    #[serde(default)]
    tenant: String,
    before: Option<i64>,
    did: Option<String>,
}

async fn page<K: Keeper>(
    keeper: K,
    PageQuery(asked): PageQuery<Asked>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?.after(asked.did.as_deref());
    let tenant = if desk.sees_tenants() { asked.tenant.trim() } else { "" };
    let endpoints = match tenant {
        "" => desk.endpoints.clone(),
        tenant => desk.endpoints.of_tenant(tenant),
    };
    let found = endpoints.list(asked.before, LISTED).await?;
    let body = html! {
        div .top {
            h1 { "Endpoints" }
            @if desk.may_act() { div .acts {
                a .button .main href=(format!("{}/new", desk.base)) { "New endpoint" }
            } }
        }
        @if desk.sees_tenants() { form .sift method="get" action=(desk.base) {
            (field("tenant", "Tenant", tenant, "acme"))
            button { "Filter" }
        } }
        div #endpoints data-live { (list(&desk, &asked, &found)) }
    };
    Ok(desk.page("Endpoints", &body))
}

fn list(desk: &Desk, asked: &Asked, found: &Page<Endpoint>) -> Markup {
    if found.items.is_empty() {
        return empty(desk, asked);
    }
    let mut table = Table::new(&["Endpoint", "State", "Gets", "Tenant", "Made"]).dense();
    for endpoint in &found.items {
        let trouble = endpoint.disabled_reason.as_deref().or(endpoint.last_error.as_deref());
        table.row([
            html! {
                a href=(desk.at(endpoint.id, "")) { (words::short(&endpoint.url, 80)) }
                @if !endpoint.description.is_empty() {
                    span .sub { (words::short(&endpoint.description, 80)) }
                }
            },
            html! { span {
                (state(endpoint.state.as_str()))
                @if let Some(trouble) = trouble {
                    span .sub .bad-text { (words::short(trouble, 100)) }
                }
            } },
            html! { code { (words::short(&endpoint.types.to_texts().join(" "), 60)) } },
            html! { @if desk.sees_tenants() { (endpoint.tenant) } },
            time(endpoint.created_at, desk.now()),
        ]);
    }
    let at = |before: &str| address(&desk.base, &[("tenant", &asked.tenant), ("before", before)]);
    let older = found.next.map(|next| at(&next.to_string()));
    html! {
        div .paper .rows {
            (table.render("Endpoints, newest first"))
            (pager(asked.before.map(|_| at("")), older, ""))
        }
    }
}

fn empty(desk: &Desk, asked: &Asked) -> Markup {
    if !desk.sees_tenants() {
        return none(
            "No endpoint yet",
            "An endpoint is an address of yours that is told of each event that it asks for, with \
             a signed request. Make one, then send it a test.",
            &[],
        );
    }
    if !asked.tenant.is_empty() || asked.before.is_some() {
        return none("No endpoint here", "The name of a tenant matches as a whole.", &[]);
    }
    none(
        "No endpoint yet",
        "An endpoint is an address that gets signed webhooks: each event of its tenant whose type \
         is declared as external and that it asks for, tried again for five days if it must. To \
         see one at work on this machine:",
        &[
            "postrider types declare order.placed --external",
            "postrider listen",
            "postrider endpoints create http://127.0.0.1:8787/ --type 'order.*'",
        ],
    )
}
