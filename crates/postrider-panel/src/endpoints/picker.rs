//! The catalogue in which an endpoint's event types are ticked.
//!
//! Each checkbox stands for exactly one pattern, and a text input has all patterns that have no
//! checkbox. So a form that is saved untouched changes nothing, and ticking every type of a group
//! never subscribes to its future types. The text input alone is a complete form, too.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Markup, html};
use postrider::admin::{PAGE_MAX, PageAfter, TypeSummary};
use postrider::fields::FieldKind;
use postrider::{Error, Glob, Invalid, TypeName};

use super::EndpointContext;
use crate::display;
use crate::form::SettingsForm;
use crate::parts::prose;
use crate::published::published;

/// The field, and the name of the text input.
pub(super) const KEY: &str = "types";
/// The name of a checkbox is this and its pattern.
const TICK: &str = "type:";
const EVERYTHING: &str = "**";
/// The most patterns of an endpoint.
const PATTERNS_MAX: usize = 100;
/// A longer catalogue starts with its unused groups folded.
const UNFOLDED_MAX: usize = 12;

/// Returns the patterns that were entered, or else the stored ones.
fn patterns(form: &SettingsForm) -> Vec<String> {
    match form.entered.get(KEY) {
        Some(text) => FieldKind::Globs.split(text).into_iter().map(str::to_owned).collect(),
        None => FieldKind::Globs.format(form.current.get(KEY)),
    }
}

/// Adds the ticked patterns to the form's text input, and checks the result.
pub(super) fn read(form: &mut SettingsForm) -> Result<(), Invalid> {
    let ticked = form.entered.keys().filter_map(|name| name.strip_prefix(TICK));
    let mut chosen = patterns(form);
    chosen.extend(ticked.map(str::to_owned));
    let mut seen = BTreeSet::new();
    chosen.retain(|pattern| seen.insert(pattern.clone()));

    let stored = FieldKind::Globs.format(form.current.get(KEY));
    if seen == stored.iter().cloned().collect() {
        chosen = stored;
    } else if chosen.len() > PATTERNS_MAX {
        let wildcards = wildcards(&chosen);
        chosen.retain(|name| covering(&wildcards, name).is_none());
    }

    form.entered.insert(KEY.to_owned(), chosen.join(" "));
    let problem = match chosen.iter().find(|pattern| Glob::parse(*pattern).is_err()) {
        _ if chosen.is_empty() => "select at least one for this endpoint to receive".to_owned(),
        _ if chosen.len() > PATTERNS_MAX => format!(
            "{} are selected, and the limit is {PATTERNS_MAX}. A whole group counts as one",
            chosen.len()
        ),
        Some(pattern) => format!(
            "`{}` is not a pattern. Write names, `*` or `**` between dots, as in `order.*`",
            display::truncate(pattern, 60)
        ),
        None => return Ok(()),
    };
    Err(Invalid::new(KEY, problem))
}

fn wildcards(patterns: &[String]) -> Vec<Glob> {
    let wild = patterns.iter().filter(|pattern| pattern.contains('*')).take(PATTERNS_MAX);
    wild.filter_map(|pattern| Glob::parse(pattern).ok()).collect()
}

fn covering<'a>(wildcards: &'a [Glob], name: &str) -> Option<&'a Glob> {
    let name = TypeName::parse(name).ok()?;
    wildcards.iter().find(|glob| glob.matches(&name))
}

/// Groups types by the first part of their names, after any namespace that all share.
fn groups(types: &[TypeSummary]) -> BTreeMap<&str, Vec<&TypeSummary>> {
    let first = types.first().map_or("", |one| &one.name);
    let is_namespace = |end: &usize| {
        let mut rests = types.iter().map(|one| one.name.strip_prefix(&first[..*end]));
        rests.all(|rest| rest.is_some_and(|rest| rest.contains('.')))
    };
    let start = first.rmatch_indices('.').map(|(dot, _)| dot + 1).find(is_namespace).unwrap_or(0);

    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for one in types {
        // Names without a dot share the group without a name.
        let end = one.name[start..].find('.').map_or(0, |dot| start + dot);
        groups.entry(&one.name[..end]).or_default().push(one);
    }
    groups
}

/// Loads the external types, and renders them with the form's patterns ticked.
pub(super) async fn render(ctx: &EndpointContext, form: &SettingsForm) -> Result<Markup, Error> {
    Ok(view(ctx, &ctx.endpoints.type_summaries(PAGE_MAX).await?, &patterns(form)))
}

fn view(ctx: &EndpointContext, types: &PageAfter<TypeSummary>, chosen: &[String]) -> Markup {
    let groups = groups(&types.items);
    let mut offered = BTreeSet::from([EVERYTHING.to_owned()]);
    offered.extend(groups.keys().filter_map(|name| whole(name)));
    offered.extend(types.items.iter().map(|one| one.name.clone()));
    let (ticked, others): (Vec<_>, Vec<_>) =
        chosen.iter().cloned().partition(|pattern| offered.contains(pattern));
    let picker = Picker { ctx, ticked: ticked.into_iter().collect(), typed: wildcards(&others) };

    html! { fieldset .picker {
        legend { "Event types (required)" }
        div .find hidden {
            input type="search" placeholder="Search event types" aria-label="Search event types";
            span .soft role="status" {}
        }
        div .choices {
            (picker.wildcard(EVERYTHING, "All events"))
            @for (name, members) in &groups {
                (picker.group(name, members, types.items.len() <= UNFOLDED_MAX)) }
            @if groups.is_empty() { p .soft { "No event types are published yet." } }
        }
        @if types.next.is_some() { small .soft {
            "Only the first " (display::number(PAGE_MAX)) " types are listed. Enter others below."
        } }
        div .setting {
            label { "Other names or patterns"
                input name=(KEY) value=(others.join(" ")) placeholder="e.g. *.created"
                    autocomplete="off" aria-describedby="types-help";
            }
            small #types-help .soft { (prose("`*` matches one part of a name, and `**` any number \
                of parts. Separate patterns with spaces.")) }
        }
    } }
}

/// Returns the pattern for all types of a group, if it has a name.
fn whole(group: &str) -> Option<String> {
    (!group.is_empty()).then(|| format!("{group}.{EVERYTHING}"))
}

struct Picker<'a> {
    ctx: &'a EndpointContext,
    ticked: BTreeSet<String>,
    /// The wildcards in the text input.
    typed: Vec<Glob>,
}

impl Picker<'_> {
    fn checkbox(&self, pattern: &str) -> Markup {
        let is_ticked = self.ticked.contains(pattern);
        html! { input type="checkbox" name={ (TICK) (pattern) } checked[is_ticked]; }
    }

    fn wildcard(&self, pattern: &str, text: &str) -> Markup {
        html! { label .whole {
            (self.checkbox(pattern)) span { (text) span .soft { ", including future types" } }
        } }
    }

    fn group(&self, name: &str, members: &[&TypeSummary], is_open: bool) -> Markup {
        let whole = whole(name);
        let mut patterns = members.iter().map(|one| &one.name).chain(&whole);
        let is_used = patterns.any(|pattern| self.ticked.contains(pattern));
        html! { details .family open[is_open || is_used] {
            summary {
                strong { (if name.is_empty() { "General" } else { name }) } " "
                span .soft { (display::many(members.len() as i64, "type", "types")) }
            }
            @if let Some(whole) = &whole { (self.wildcard(whole, &format!("All {name} events"))) }
            @for one in members { (self.choice(one)) }
        } }
    }

    fn choice(&self, one: &TypeSummary) -> Markup {
        let schema = self.ctx.type_page(&one.name).map(|path| {
            html! { a href=(path) target="_blank" { "All fields (opens a new tab)" } }
        });
        html! { div .choice {
            label { (self.checkbox(&one.name)) span {
                code { (one.name) } " "
                @if let Some(glob) = covering(&self.typed, &one.name) {
                    em { "included by " (glob) } " " }
                span .soft { (prose(&display::truncate(&one.description, 200))) }
            } }
            @if let Some(example) = &one.example { details {
                summary { "Example" }
                pre tabindex="0" { (published(example)) }
                (schema.unwrap_or_default())
            } } @else if let Some(path) = self.ctx.type_page(&one.name) {
                a href=(path) target="_blank" { "Details" span .unseen { " (opens a new tab)" } }
            }
        } }
    }
}
