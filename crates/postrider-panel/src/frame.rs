//! The page layout: navigation, the signed-in user and the flash message.
//!
//! Invariants: pages load only our own scripts and styles; every page passes through [`finish`].

mod navigation;

use axum::response::Html;
use maud::{DOCTYPE, Markup, html};
use postrider::Fleet;
use postrider::admin::Role;
use postrider::text::for_page;
use postrider_http::{As, Problem, RequiredRole};
use time::OffsetDateTime;

pub(super) use self::navigation::Section;
use self::navigation::navigation;
use super::assets;
use super::parts::{ButtonStyle, button};

/// The data that every page needs.
pub(super) struct Frame {
    /// The database's current time, used for relative times.
    pub(super) now: OffsetDateTime,
    /// The CSRF token for forms.
    pub(super) csrf: String,
    /// Whether buttons that change something are shown.
    pub(super) may_act: bool,
    /// Whether the user has the admin role.
    pub(super) is_admin: bool,
    /// The database that the page shows, if the server has a fleet.
    pub(super) database: Option<String>,
    name: String,
    has_token: bool,
    /// Whether an application signed the user in, and so is the one to sign them out.
    is_from_application: bool,
    alerts: usize,
    /// The flash message of the previous action.
    did: Option<&'static str>,
}

impl Frame {
    /// Loads the data that every page needs.
    pub(super) async fn of<R: RequiredRole>(caller: &As<R>) -> Result<Self, Problem> {
        Ok(Self {
            now: caller.redacted().now().await?,
            csrf: caller.form_proof().to_owned(),
            may_act: caller.may(Role::Operator),
            is_admin: caller.may(Role::Admin),
            database: caller.database().map(str::to_owned),
            name: caller.name().to_owned(),
            has_token: caller.has_token(),
            is_from_application: caller.is_from_application(),
            alerts: caller.concern_count().await?,
            did: None,
        })
    }

    /// Adds the flash message for the code that a redirect carried.
    pub(super) fn with_flash(mut self, did: Option<&str>) -> Self {
        self.did = did.and_then(super::flash::message);
        self
    }

    /// Returns an id with its database, if that is a listed one.
    pub(super) fn id(&self, id: i64) -> String {
        self.listed().map_or_else(|| id.to_string(), |name| format!("{name}:{id}"))
    }

    /// Returns an event's number, which in a listed database is written as an id.
    pub(super) fn seq(&self, seq: i64) -> String {
        self.listed().map_or_else(|| super::display::number(seq), |_| self.id(seq))
    }

    /// Returns what a command needs at its end to work in this database.
    pub(super) fn in_flag(&self) -> String {
        self.listed().map(|name| format!(" --in {name}")).unwrap_or_default()
    }

    fn listed(&self) -> Option<&str> {
        self.database.as_deref().filter(|name| *name != Fleet::MAIN)
    }

    /// Renders a complete page.
    pub(super) fn page(&self, current: Section, title: &str, body: &Markup) -> Html<String> {
        let account = html! {
            @if self.has_token || self.is_from_application {
                span .name { "Signed in as " (self.name) }
            }
            @if self.has_token {
                (button(&self.csrf, "/sign-out", "Sign out", ButtonStyle::Plain, ""))
            }
        };

        let body = html! {
            @if let Some(name) = self.listed() { p .database { "Database " strong { (name) } } }
            @if let Some(did) = self.did { p .said role="status" { (did) } }
            (body)
        };

        let title = Vec::from_iter([title].into_iter().chain(self.listed())).join(" · ");
        let navigation = navigation(Some(current), self.alerts, self.database.as_deref());
        layout(&title, &navigation, &account, &body)
    }
}

/// Renders a page with navigation, for a request whose user is unknown.
pub(super) fn anonymous(title: &str, database: Option<&str>, body: &Markup) -> Html<String> {
    layout(title, &navigation(None, 0, database), &html! {}, body)
}

fn layout(title: &str, navigation: &Markup, account: &Markup, body: &Markup) -> Html<String> {
    finish(html! {
        (head(title))
        body {
            a .skip href="#main" { "Skip to content" }
            div .frame {
                header .side {
                    (brand())
                    form role="search" action="/search" {
                        input #search type="search" name="q" placeholder="Id, subject or key"
                            aria-label="Search for an id, subject or key" autocomplete="off";
                    }
                    // A popover needs no script. Wide screens show it all the time.
                    button .menu type="button" popovertarget="menu" { "Menu" }
                    div #menu popover {
                        (navigation)
                        div .who {
                            div #live hidden {
                                span .state role="status" {}
                                button type="button" { "Pause updates" }
                            }
                            (account)
                        }
                    }
                }
                main #main tabindex="-1" { (body) }
            }
            script src=(assets::SCRIPT.path()) defer {}
        }
    })
}

/// Finishes a page. Names and subjects are user input, so characters that would reorder or hide the
/// surrounding text are made visible here, for all pages.
pub(super) fn finish(page: Markup) -> Html<String> {
    Html(for_page(&page.into_string()))
}

/// Renders a page without navigation, for sign-in and errors.
pub(super) fn standalone(title: &str, body: &Markup) -> Html<String> {
    let page = html! {
        (head(title))
        body { main .lone { (brand()) div .paper { (body) } } }
    };
    finish(page)
}

fn head(title: &str) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Postrider" }
                link rel="icon" href=(assets::ICON.path()) type="image/svg+xml";
                link rel="stylesheet" href=(assets::STYLE.path());
            }
        }
    }
}

fn brand() -> Markup {
    html! {
        a .brand href="/" {
            svg viewBox="0 0 24 24" aria-hidden="true" {
                rect .tile-bg width="24" height="24" rx="6" {}
                path .tile-ink d="M5 8.5h8M3.5 12h8M5 15.5h8M14 7l5 5-5 5" fill="none"
                    stroke-width="2" stroke-linecap="round" stroke-linejoin="round" {}
            }
            "Postrider"
        }
    }
}
