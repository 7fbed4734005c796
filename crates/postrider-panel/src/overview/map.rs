//! The map from event types through subscriptions to destinations.
//!
//! Invariants: its size is bounded, and the flows in trouble are the last to be left out. Colour
//! only reinforces the words.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Markup, html};
use postrider::admin::{Attention, ConcernKind, Overview};
use postrider::webhook::{DELIVERY, FANOUT};
use postrider::{SinkKind, Source};

use super::flow::{Flow, Tone, missing_relay};
use crate::attention::LATE_MS;
use crate::frame::Frame;
use crate::parts::{address, subscription_path};
use crate::{attention, display};

/// The flows and the types that fit on the first screen.
const FLOWS_MAX: usize = 9;
const TYPES_MAX: usize = 7;
/// The characters shown of a name.
const NAME_MAX: usize = 40;

/// The causes that stop an event before it reaches any subscription.
const BEFORE_FAN_OUT: [ConcernKind; 7] = [
    ConcernKind::RefusedEvents,
    ConcernKind::OldBacklog,
    ConcernKind::Backlog,
    ConcernKind::PoisonedEvents,
    ConcernKind::StalledAdoption,
    ConcernKind::BrokenWatch,
    ConcernKind::FailingSource,
];

/// A box on the map. Flows whose boxes are equal share one.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Node {
    name: String,
    note: String,
    path: String,
    tone: Tone,
}

impl Node {
    fn new(name: &str, note: &str, path: &str) -> Self {
        Self { name: name.into(), note: note.into(), path: path.into(), tone: Tone::Idle }
    }

    fn render(&self, beside: &Markup, below: &Markup) -> Markup {
        html! { li class=(self.tone.class()) { a href=(self.path) {
            b { (breakable(&display::truncate(&self.name, NAME_MAX))) } " " (beside) " "
            @if !self.note.is_empty() { small { (breakable(&self.note)) } } " " (below)
        } } }
    }
}

/// Renders a name so that a line may end between its words. Browsers take `order.placed`,
/// `order_placed` and `OrderPlaced` for one word, and break that anywhere.
fn breakable(name: &str) -> Markup {
    let begins_word = |previous: char, next: char| {
        next.is_alphanumeric() && matches!(previous, '.' | '_' | ':' | '/')
            || previous.is_lowercase() && next.is_uppercase()
    };

    let previous = std::iter::once(' ').chain(name.chars());
    html! { @for (previous, next) in previous.zip(name.chars()) {
        @if begins_word(previous, next) { wbr; }
        (next)
    } }
}

/// A flow with the boxes on either side of it.
struct Row<'a> {
    flow: &'a Flow<'a>,
    from: BTreeSet<Node>,
    to: Node,
}

/// Renders the map. `flows` has the most important first.
pub(super) fn render(
    frame: &Frame,
    flows: &[Flow<'_>],
    attention: &Attention,
    overview: &Overview,
) -> Markup {
    let (shown, hidden) = flows.split_at(flows.len().min(FLOWS_MAX));
    let rows = rows(shown, attention);
    let stops = stops(frame, attention, overview);
    let from = column(rows.iter().map(|row| &row.from));
    let from: Vec<_> = stops.iter().chain(from).collect();
    let to = column(rows.iter().map(|row| [&row.to]));
    let rest = rest(hidden);

    let middle = |index| centre(index, rows.len() + usize::from(rest.is_some()));
    let side = |nodes: &[&Node], node: &Node| {
        centre(nodes.iter().position(|one| *one == node).unwrap_or(0), nodes.len())
    };
    let plain = |node: &Node| node.render(&html! {}, &html! {});
    html! { div .paper .map {
        h3 .from { "Event types" }
        ul .from { @for node in &from { (plain(node)) } }
        (lines(&html! { @for (index, row) in rows.iter().enumerate() { @for node in &row.from {
            @let tone = if row.flow.completed_per_s > 0.0 { Tone::Good } else { Tone::Idle };
            // These lines are not animated: rates are known by subscription, and not by type.
            (line(side(&from, node), middle(index), tone, false))
        } } }))
        h3 .through { "Subscriptions and kinds" }
        ul .through {
            @for row in &rows { (row.render()) }
            @if let Some(node) = &rest { (plain(node)) }
        }
        (lines(&html! { @for (index, Row { flow, to: node, .. }) in rows.iter().enumerate() {
            (line(middle(index), side(&to, node), flow.tone, flow.completed_per_s > 0.0))
        } }))
        h3 .to { "Destinations" }
        ul .to { @for node in &to { (plain(node)) } }
    } }
}

/// Returns a box for each cause that keeps events from all subscriptions.
fn stops(frame: &Frame, attention: &Attention, overview: &Overview) -> Vec<Node> {
    let stop = |tone, name, path: &str| Node { tone, ..Node::new(name, "", path) };

    let mut stops =
        Vec::from_iter(missing_relay(overview).map(|name| stop(Tone::Bad, name, "/workers")));
    let causes = attention::by_cause(&attention.items).map(|same| &same[0]);
    for concern in causes.filter(|concern| BEFORE_FAN_OUT.contains(&concern.kind)) {
        let (_, path) = attention::details(frame, concern);
        stops.push(stop(Tone::of(concern.kind), attention::title(concern.kind), &path));
    }

    if overview.failing.at_least > 0 {
        stops.push(stop(Tone::Busy, "Events are failing", "/events?state=failing"));
    }

    if stops.is_empty() && overview.owed_age_ms >= Some(LATE_MS) {
        stops.push(stop(Tone::Busy, "Events are late", "/events?state=owed"));
    }
    stops
}

/// Connects the flows, in an order that stays the same while their rates change.
fn rows<'a>(flows: &'a [Flow<'a>], attention: &Attention) -> Vec<Row<'a>> {
    let types = type_nodes(flows.iter().flat_map(|flow| flow.types).map(String::as_str).collect());

    let row = |flow: &'a Flow<'a>| {
        let declared = &flow.info.declared;
        let from = if declared.source == Source::Enqueue && declared.name != DELIVERY {
            BTreeSet::from([Node::new("Enqueued jobs", "", "/subscriptions#kinds")])
        } else {
            flow.types.iter().filter_map(|name| types.get(name.as_str()).cloned()).collect()
        };
        Row { flow, from, to: destination(flow, attention) }
    };

    let mut rows: Vec<_> = flows.iter().map(row).collect();
    rows.sort_by_cached_key(|row| {
        (row.to.clone(), row.flow.types.is_empty(), row.flow.info.declared.name.clone())
    });
    rows
}

/// Gives each type its box. If there are too many, those with the same first segment share one.
fn type_nodes(types: BTreeSet<&str>) -> BTreeMap<&str, Node> {
    let is_crowded = types.len() > TYPES_MAX;
    let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for name in types {
        let group = name.split('.').next().filter(|_| is_crowded).unwrap_or(name);
        let has_room = groups.len() < TYPES_MAX || groups.contains_key(group);
        groups.entry(if has_room { group } else { "" }).or_default().push(name);
    }

    let events =
        |glob: &str, note: &str| Node::new(glob, note, &address("/events", &[("type", glob)]));
    let each = groups.into_iter().flat_map(|(group, names)| {
        let note = format!("{} types", names.len());
        let node = match (group, names.as_slice()) {
            (_, [name]) => events(name, ""),
            ("", _) => Node::new("Others", &note, "/events"),
            _ => events(&format!("{group}.**"), &note),
        };
        names.into_iter().map(move |name| (name, node.clone()))
    });
    each.collect()
}

/// Returns where a flow's jobs go, with the trouble that lies there.
fn destination(flow: &Flow<'_>, attention: &Attention) -> Node {
    let declared = &flow.info.declared;
    if [DELIVERY, FANOUT].contains(&declared.name.as_str()) {
        return endpoints(attention);
    }

    let queue = format!("queue {}", display::truncate(&declared.policy.queue, NAME_MAX));
    let workers = address("/workers", &[("queue", &declared.policy.queue)]);
    let node = match declared.sink {
        SinkKind::Handler => Node::new("Workers", &queue, &workers),
        SinkKind::Pull => Node::new("Pull clients", &queue, &workers),
        sink => Node::new(sink.as_str(), "sink", &subscription_path(&declared.name)),
    };

    let trouble = attention.of_subscription(&declared.name).find_map(|one| match one.kind {
        ConcernKind::UnhandledJobs => Some(Node {
            tone: Tone::of(one.kind),
            ..Node::new(&node.name, "none for these jobs", "/workers")
        }),
        ConcernKind::UnreachableSink => Some(Node {
            tone: Tone::of(one.kind),
            ..Node::new(&node.name, "events not taken", &node.path)
        }),
        _ => None,
    });
    trouble.unwrap_or(node)
}

fn endpoints(attention: &Attention) -> Node {
    let mut tone = Tone::Idle;
    let mut notes = Vec::new();
    for same in attention::by_cause(&attention.items) {
        let word = match same[0].kind {
            ConcernKind::DisabledEndpoint => "disabled",
            ConcernKind::FailingEndpoint => "failing",
            _ => continue,
        };
        tone = tone.max(Tone::of(same[0].kind));
        notes.push(format!("{} {word}", display::count(attention::count(same))));
    }

    let note = if notes.is_empty() { "webhooks".to_owned() } else { notes.join(", ") };
    Node { tone, ..Node::new("Endpoints", &note, "/endpoints") }
}

/// Sums up the flows for which there is no room.
fn rest(hidden: &[Flow<'_>]) -> Option<Node> {
    let tone = hidden.iter().map(|flow| flow.tone).max()?;
    let waiting = display::count(hidden.iter().map(|flow| flow.info.lag.waiting).sum());
    let note = match hidden.iter().filter(|flow| flow.tone > Tone::Good).count() {
        0 => format!("{waiting} waiting"),
        troubled => format!("{troubled} in trouble · {waiting} waiting"),
    };
    Some(Node { tone, ..Node::new(&format!("{} more", hidden.len()), &note, "/subscriptions") })
}

impl Row<'_> {
    fn render(&self) -> Markup {
        let Flow { info, trouble, tone, completed_per_s, .. } = self.flow;
        let name = &info.declared.name;
        let waiting = display::count(info.lag.waiting);
        let note = match (trouble.as_str(), waiting.as_str()) {
            ("", "0") => "caught up".to_owned(),
            ("", _) => format!("{waiting} waiting"),
            (_, "0") => trouble.clone(),
            _ => format!("{trouble} · {waiting} waiting"),
        };

        let from: Vec<_> = self.from.iter().map(|node| node.name.as_str()).collect();
        let from = display::truncate(&from.join(", "), NAME_MAX);

        Node { tone: *tone, ..Node::new(name, &note, &subscription_path(name)) }.render(
            &html! { @if *completed_per_s > 0.0 {
            span .rate { (display::rate(*completed_per_s)) "/s" } } },
            &html! { small .way { (breakable(&from)) " → " (self.to.name) } },
        )
    }
}

/// Lists the boxes of all rows once, each near its rows, so that few lines cross.
fn column<'a>(rows: impl Iterator<Item = impl IntoIterator<Item = &'a Node>>) -> Vec<&'a Node> {
    let mut rows_by_node: BTreeMap<&Node, Vec<usize>> = BTreeMap::new();
    for (index, nodes) in rows.enumerate() {
        for node in nodes {
            rows_by_node.entry(node).or_default().push(index);
        }
    }

    let mut nodes: Vec<_> = rows_by_node.into_iter().collect();
    nodes.sort_by_key(|(_, rows)| rows.iter().sum::<usize>() * 100 / rows.len());
    nodes.into_iter().map(|(node, _)| node).collect()
}

/// Returns the middle of a box, in thousandths of its column's height.
fn centre(index: usize, boxes: usize) -> usize {
    (index * 1_000 + 500) / boxes.max(1)
}

fn lines(lines: &Markup) -> Markup {
    html! { svg viewBox="0 0 100 1000" preserveAspectRatio="none" aria-hidden="true" { (lines) } }
}

fn line(left: usize, right: usize, tone: Tone, is_moving: bool) -> Markup {
    let curve = format!("M0 {left}C55 {left} 45 {right} 100 {right}");
    html! {
        path class=(tone.class()) d=(curve) {}
        @if is_moving { path .moving .(tone.class()) d=(curve) {} }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_may_break_between_its_words_and_stays_escaped() {
        let html = breakable("shop.OrderPlaced_v2.** <b>").into_string();
        assert_eq!(html, "shop.<wbr>Order<wbr>Placed_<wbr>v2.** &lt;b&gt;");
    }

    #[test]
    fn many_types_share_a_few_boxes_and_none_is_left_out() {
        let names: Vec<_> = (0..300).map(|n| format!("t{:02}.v{n}", n / 3)).collect();
        let few = type_nodes(names[..3].iter().map(String::as_str).collect());
        assert_eq!(few["t00.v1"].path, "/events?type=t00.v1");
        let all = type_nodes(names.iter().map(String::as_str).collect());
        assert_eq!((all.len(), BTreeSet::from_iter(all.values()).len()), (300, TYPES_MAX + 1));
        assert_eq!(all["t00.v1"], Node::new("t00.**", "3 types", "/events?type=t00.**"));
        assert_eq!(all["t99.v299"].note, "279 types");
    }
}
