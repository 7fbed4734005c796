//! The search for an id, a subject, a key or a name. It is too expensive to refresh by itself.
//!
//! Invariant: the page says what it has not searched, and links to the list that goes on.

use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Markup, html};
use postrider::admin::{Names, Timeline, TimelineFilter};
use postrider_http::{As, FleetMatch, Matches, Problem, Unsearched, Viewer, split_id};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, prose, segment, state, time};
use super::query::PageQuery;
use super::{display, timeline};

/// The most names in each group.
const NAMES_MAX: usize = 20;
/// How many databases a note shows before it is unfolded.
pub(super) const UNFOLDED_MAX: usize = 5;
const HELP: &str = "Enter the id of a job, event or webhook, a whole subject, key or idempotency \
    key, or part of the name of a subscription, kind or type. Find a unique job by its arguments, \
    such as {\"order_id\": 42}.";

/// The page's query parameters.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    q: String,
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Response, Problem> {
    let text = params.q.trim();
    let mut found = Matches::default();
    let mut names = Names::default();
    let mut filter = TimelineFilter::new(text);
    filter.look_max = Matches::EVENTS_READ;
    let mut story = None;
    let mut has_older_story = false;
    if !text.is_empty() {
        found = caller.search(text).await?;
        names = caller.redacted().search_names(text, NAMES_MAX as i64 + 1).await?;
        story = Some(caller.redacted().timeline(&filter).await?);
        has_older_story =
            story.take_if(|story| story.items.is_empty()).is_some_and(|it| it.next.is_some());
    }

    let frame = Frame::of(&caller).await?;
    let names = names_view(&names);
    if let ([only], [], "", None) = (&*found.by_id, &*found.items, &*names.0, &story) {
        return Ok(Redirect::to(&path(&frame, only)).into_response());
    }

    let others = found.items.iter().filter(|one| !story.iter().any(|story| shows(story, one)));
    let items = Vec::from_iter(found.by_id.iter().chain(others));
    let body = html! {
        div .top { h1 { "Search" }
            @if frame.database.is_some() { div .acts {
                a .button href=(address("/fleet/search", &[("q", text)])) { "Search all databases" }
            } }
        }
        (form("/search", text))
        (unsearched(&found.unsearched))
        (older(text, &found))
        @if has_older_story && !found.has_older_events { p .soft {
            "Only the newest events and waits were searched. "
            a href=(address("/timeline", &[("subject", text)])) { "Timeline of this subject" }
        } }
        @if items.is_empty() && names.0.is_empty() && story.is_none() {
            @let title = if text.is_empty() { "What you can find" } else { "No matches" };
            (empty_state(title, HELP, &[]))
        }
        @if let Some(story) = &story { section {
            div .head { h2 { "Timeline" } }
            (timeline::view(&frame, &filter, story))
        } }
        (names)
        (matches(&frame, &items))
    };
    Ok(frame.page(Section::Search, "Search", &body).into_response())
}

/// Returns whether a timeline has a match already.
fn shows(story: &Timeline, one: &FleetMatch) -> bool {
    let Ok(id) = split_id(&one.id).1.parse::<i64>() else { return false };
    story.items.iter().any(|entry| match entry.job_id {
        Some(job_id) => one.object == "job" && job_id == id,
        None => one.object == "event" && entry.event_seq == Some(id),
    })
}

/// Renders the box for a search text.
pub(super) fn form(action: &str, text: &str) -> Markup {
    html! { form .sift .query method="get" action=(action) {
        input type="search" name="q" value=(text) aria-label="Search text"
            placeholder="Id, subject or key" autocomplete="off";
        button .main { "Find" }
    } }
}

/// Returns the path of a match. Under `/db/NAME`, an id of another database would be refused.
fn path(frame: &Frame, one: &FleetMatch) -> String {
    let object = one.object;
    let (_, id) = split_id(&one.id);
    match frame.database.as_deref() {
        Some(here) if here != one.database => format!("/db/{}/{object}s/{id}", one.database),
        _ => format!("/{object}s/{id}"),
    }
}

/// Renders events and jobs, each in their own table.
pub(super) fn matches(frame: &Frame, items: &[&FleetMatch]) -> Markup {
    let group = |object: &str, title: &str, head| {
        let mut table = Table::new(head).brief();
        for one in items.iter().filter(|one| one.object == object) {
            let id = if frame.database.is_some() { &one.id } else { split_id(&one.id).1 };
            let subject = one.subject.as_deref().unwrap_or_default();
            table.row([
                html! { a href=(path(frame, one)) { (one.name) } span .sub { (id) } },
                html! { span { (display::truncate(subject, 80)) } },
                state(one.state),
                html! { span { (one.tenant) } },
                time(one.at, frame.now),
            ]);
        }
        html! { @if !table.is_empty() { section .found id={ (object) "s" } {
            div .head { h2 { (title) } }
            div .paper .rows { (table.render(title)) }
        } } }
    };
    html! {
        (group("event", "Events", &["Event", "Subject", "State", "Tenant", "Recorded"]))
        (group("job", "Jobs", &["Job", "Subject", "State", "Tenant", "Created"]))
    }
}

fn names_view(names: &Names) -> Markup {
    let groups = [
        ("Subscriptions", &names.subscriptions, "/subscriptions/"),
        ("Job kinds", &names.kinds, "/subscriptions/"),
        ("Event types", &names.types, "/events?type="),
    ];
    html! { @for (title, names, path) in groups { @if !names.is_empty() { section {
        div .head { h2 { (title) }
            @if names.len() > NAMES_MAX { span .note { "More match; enter more of the name." } } }
        ul .ids .paper .pad { @for name in names.iter().take(NAMES_MAX) {
            li { a href={ (path) (segment(name)) } { (name) } } } }
    } } } }
}

/// Renders the note for a search that stopped early.
fn older(text: &str, found: &Matches) -> Markup {
    let link = |path: &str, filter: &str, words: &str| {
        html! { li { a href=(address(path, &[(filter, text)])) { (words) } } }
    };
    html! { @if found.has_older_events || found.has_older_jobs { div #older .said {
        "There may be older matches. Subjects, keys and arguments were searched only in the newest "
        (display::number(Matches::EVENTS_READ)) " events and "
        (display::number(Matches::JOBS_READ)) " jobs, and only the first matches are shown. \
        These lists go further back:"
        ul .ids {
            @if found.has_older_events {
                (link("/timeline", "subject", "Timeline of this subject"))
                (link("/events", "subject", "Events with this subject"))
                (link("/events", "key", "Events with this key"))
            }
            @if found.has_older_jobs {
                @let filter = if found.is_by_arguments { "arguments" } else { "subject" };
                (link("/jobs", filter, "Matching jobs"))
            }
        }
    } } }
}

/// Renders the databases of a fleet that did not answer.
pub(super) fn unsearched(databases: &[Unsearched]) -> Markup {
    let many = display::many(databases.len() as i64, "database", "databases");
    html! { @if !databases.is_empty() {
        details .said .refused open[databases.len() <= UNFOLDED_MAX] {
            summary { (many) " could not be searched" }
            @for one in databases { div { strong { (one.database) } ": " (prose(&one.reason)) } }
        }
    } }
}
