//! The links to the panel's sections.

use maud::{Markup, html};

/// A section of the panel's navigation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Section {
    Overview,
    Alerts,
    Events,
    Jobs,
    Periodic,
    Keys,
    Subscriptions,
    Endpoints,
    Sources,
    Queues,
    Workers,
    Audit,
    Fleet,
    Search,
}

/// A section with its path and its name.
type Link = (Section, &'static str, &'static str);

const GROUPS: [(&str, &[Link]); 4] = [
    ("", &[(Section::Overview, "/", "Overview"), (Section::Alerts, "/alerts", "Alerts")]),
    (
        "Work",
        &[
            (Section::Events, "/events", "Events"),
            (Section::Jobs, "/jobs", "Jobs"),
            (Section::Periodic, "/periodic", "Periodic jobs"),
            (Section::Keys, "/keys", "Held keys"),
        ],
    ),
    (
        "Routing",
        &[
            (Section::Subscriptions, "/subscriptions", "Subscriptions"),
            (Section::Endpoints, "/endpoints", "Endpoints"),
            (Section::Sources, "/sources", "Sources"),
        ],
    ),
    (
        "System",
        &[
            (Section::Queues, "/queues", "Queues"),
            (Section::Workers, "/workers", "Workers"),
            (Section::Audit, "/audit", "Audit log"),
        ],
    ),
];

impl Section {
    /// Returns the outline of the section's icon, on a grid of 16 by 16.
    fn icon(self) -> &'static str {
        match self {
            Self::Overview => "M1 8h3l2-5 4 10 2-5h3",
            Self::Alerts => "M2 12h12l-2-3V6a4 4 0 0 0-8 0v3zM7 14.5h2",
            Self::Events => "M9 1 3 9h5l-1 6 6-8H8z",
            Self::Jobs => "M2 2h12v12H2zM5 8l2 2 4-4",
            Self::Periodic => "M2 8a6 6 0 0 0 12 0A6 6 0 0 0 2 8M8 5v3l2 2",
            Self::Keys => "M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2",
            Self::Subscriptions => "M1 8h13M4 8c4 0 2-5 7-5h3M4 8c4 0 2 5 7 5h3",
            Self::Endpoints => "M14 2 2 7l5 2 2 5zL7 9",
            Self::Sources => "M2 10v4h12v-4M8 2v8M5 7l3 3 3-3",
            Self::Queues => "M2 3v10M6 3v10M10 4l4 4-4 4",
            Self::Workers => "M4 4h8v8H4zM6 1v3m4-3v3M6 12v3m4-3v3M1 6h3m-3 4h3M12 6h3m-3 4h3",
            Self::Audit => "M3 2h10v12H3zM6 6h4M6 9h4",
            Self::Fleet => "M2 2h12v4H2zM2 10h12v4H2z",
            Self::Search => "",
        }
    }
}

/// Renders the navigation, with the number of `alerts` and a fleet's current `database`.
pub(super) fn navigation(
    current: Option<Section>,
    alerts: usize,
    database: Option<&str>,
) -> Markup {
    let link = |to: Section, path: &str, text: &str| {
        html! { li { a href=(path) aria-current=[(Some(to) == current).then_some("page")] {
            svg aria-hidden="true" { path d=(to.icon()) {} }
            (text)
            @if to == Section::Alerts {
                span #concerns .flag hidden[alerts == 0] {
                    @if alerts > 0 { (alerts) span .unseen { " active" } }
                }
            }
        } } }
    };

    html! {
        @if let Some(name) = database { nav .fleet aria-label="Fleet" {
            ul { (link(Section::Fleet, "/fleet", "Fleet")) }
            p #database { "Database " strong { (name) } }
        } }
        nav aria-label="Main" { @for (title, links) in GROUPS {
            @if !title.is_empty() { p { (title) } }
            ul { @for (to, path, text) in links { (link(*to, path, text)) } }
        } }
    }
}
