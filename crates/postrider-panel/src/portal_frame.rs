//! The layout of the portal's pages, with the operator's brand.

use axum::response::Html;
use maud::{DOCTYPE, Markup, html};
use postrider_http::{Logo, Portal, PortalSession, WebAddress};
use time::OffsetDateTime;

use crate::{assets, flash, frame};

/// The default brand name.
const NAME: &str = "Webhooks";

/// The path of the stylesheet with the operator's brand colour.
pub(super) const STYLE: &str = "/portal/style.css";

pub(super) const LOGO: &str = "/portal/logo";

/// The portal's page layout.
pub(super) struct Frame {
    portal: Portal,
    logo: Option<Logo>,
    base: String,
    pub(super) tenant: String,
    pub(super) now: OffsetDateTime,
    until: OffsetDateTime,
    did: Option<&'static str>,
}

impl Frame {
    pub(super) fn of(session: &PortalSession) -> Self {
        Self {
            portal: session.web().settings().portal.clone(),
            logo: session.web().logo(),
            base: session.base(),
            tenant: session.tenant().to_owned(),
            now: session.now(),
            until: session.until(),
            did: None,
        }
    }

    /// Returns the path of the event type catalogue.
    pub(super) fn catalogue(&self) -> String {
        format!("{}/types", self.base.trim_end_matches("/endpoints"))
    }

    pub(super) fn with_flash(mut self, did: Option<&str>) -> Self {
        self.did = did.and_then(flash::message);
        self
    }

    /// Renders an endpoint page.
    pub(super) fn page(&self, title: &str, body: &Markup) -> Html<String> {
        self.page_in(&self.base, title, body)
    }

    /// Renders a page in the section with the path `current`.
    pub(super) fn page_in(&self, current: &str, title: &str, body: &Markup) -> Html<String> {
        let sections = [(self.base.clone(), "Endpoints"), (self.catalogue(), "Event types")];

        let page = html! {
            (head(&self.portal, self.logo.as_ref(), title))
            body {
                a .skip href="#main" { "Skip to content" }
                header .masthead { div {
                    (brand(&self.portal, self.logo.as_ref(), Some(&self.base)))
                    nav aria-label="Main" { ul .tabs { @for (path, text) in sections { li {
                        a href=(path) aria-current=[(path == current).then_some("page")] { (text) }
                    } } } }
                } }
                main #main .portal tabindex="-1" {
                    @if let Some(did) = self.did { p .said role="status" { (did) } }
                    (body)
                    footer .soft { "This link expires " (super::parts::time(self.until, self.now))
                        "." }
                }
                script src=(assets::SCRIPT.path()) defer {}
            }
        };
        frame::finish(page)
    }
}

fn name(portal: &Portal) -> &str {
    if portal.name.is_empty() { NAME } else { &portal.name }
}

fn logo_path(logo: &Logo) -> String {
    format!("{LOGO}?v={:x}", logo.version())
}

/// Renders the document head, which has the operator's icon or none.
pub(super) fn head(portal: &Portal, logo: Option<&Logo>, title: &str) -> Markup {
    html! { (DOCTYPE) html lang="en" { head {
        meta charset="utf-8";
        meta name="viewport" content="width=device-width, initial-scale=1";
        meta name="robots" content="noindex";
        title { (title) " · " (name(portal)) }
        link rel="icon" href=(logo.map_or_else(|| "data:,".to_owned(), logo_path));
        link rel="stylesheet" href=(assets::STYLE.path());
        link rel="stylesheet" href=(STYLE);
    } } }
}

/// Renders the logo and the name, linked to the operator's site if one is configured.
pub(super) fn brand(portal: &Portal, logo: Option<&Logo>, base: Option<&str>) -> Markup {
    let home = portal.home.as_ref().map(WebAddress::as_str).or(base);
    let content = html! {
        @if let Some(logo) = logo { img src=(logo_path(logo)) alt="" referrerpolicy="no-referrer"; }
        (name(portal))
    };
    html! { @match home {
        Some(home) => a .brand href=(home) { (content) },
        None => span .brand { (content) },
    } }
}
