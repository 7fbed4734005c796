//! Page components: tables, state badges, times, buttons and filters.
//!
//! Invariants: the templates escape all text; each table cell carries its column name, so rows can
//! be shown as cards on a phone.

use maud::{Markup, html};
use postrider::admin::{Count, Page};
use time::OffsetDateTime;

use super::display;

/// A table that hides its empty columns.
pub(super) struct Table {
    head: &'static [&'static str],
    rows: Vec<Vec<Markup>>,
    class: Option<&'static str>,
}

impl Table {
    /// Creates a table. The first column is the row header, and an unnamed column has buttons.
    pub(super) fn new(head: &'static [&'static str]) -> Self {
        Self { head, rows: Vec::new(), class: None }
    }

    /// Puts each row on one line on wide screens.
    pub(super) fn dense(mut self) -> Self {
        self.class = Some("dense");
        self
    }

    /// Like [`Table::dense`], and takes only two or three lines for a row on a phone. `lists.css`
    /// places the cells by the names of their columns.
    pub(super) fn brief(mut self) -> Self {
        self.class = Some("dense brief");
        self
    }

    /// Adds a row.
    pub(super) fn row(&mut self, cells: impl IntoIterator<Item = Markup>) {
        let mut cells: Vec<Markup> = cells.into_iter().map(without_empty_tags).collect();
        cells.resize_with(self.head.len(), || html! {});
        self.rows.push(cells);
    }

    /// Renders the table, with `caption` for screen readers.
    pub(super) fn render(self, caption: &str) -> Markup {
        // Empty columns are left out.
        let has_content = |index: usize| self.rows.iter().any(|row| !row[index].0.is_empty());
        let shown: Vec<(usize, &str)> = self
            .head
            .iter()
            .copied()
            .enumerate()
            .filter(|(index, _)| has_content(*index))
            .collect();

        html! {
            table class=[self.class] {
                caption .unseen { (caption) }
                thead { tr { @for (_, name) in &shown {
                    th scope="col" { @if name.is_empty() { span .unseen { "Actions" } } (name) }
                } } }
                tbody { @for row in &self.rows { tr { @for (index, name) in &shown {
                    @let cell = &row[*index];
                    @let class = has_long_word(cell).then_some("long");
                    @if *index == 0 { th scope="row" class=[class] { (cell) } }
                    @else if name.is_empty() { td .acts { (cell) } }
                    @else { td class=[class] data-label=(name) { (cell) } }
                } } } }
            }
        }
    }

    /// Returns whether the table has no rows.
    pub(super) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }
}

/// Returns the texts between a cell's tags.
fn texts(cell: &Markup) -> impl Iterator<Item = &str> {
    cell.0.split('<').filter_map(|part| part.rsplit('>').next())
}

/// Empties a cell without text, so that it gets no column or label.
fn without_empty_tags(cell: Markup) -> Markup {
    if texts(&cell).all(str::is_empty) { Markup::default() } else { cell }
}

/// Returns whether a cell needs line breaks within words. Allowing them in every cell would let one
/// long text squeeze the other columns to a few letters.
fn has_long_word(cell: &Markup) -> bool {
    const WORD_MAX: usize = 16;
    texts(cell).flat_map(|text| text.split(' ')).any(|word| word.len() > WORD_MAX)
}

/// Renders a message, with the parts between backticks as code.
pub(super) fn prose(text: &str) -> Markup {
    if !text.matches('`').count().is_multiple_of(2) {
        return html! { (text) };
    }
    html! { @for (index, part) in text.split('`').enumerate() {
        @if index.is_multiple_of(2) { (part) } @else { code { (part) } }
    } }
}

/// Renders a warning, if there is one.
pub(super) fn warning(text: Option<&str>) -> Markup {
    html! { @if let Some(text) = text {
        ul .alerts { li .mild { span { (display::sentence(text)) } } }
    } }
}

/// Renders a state badge. Its colour only reinforces the text.
pub(super) fn state(word: &str) -> Markup {
    state_as(word, word)
}

/// Renders the badge of the state `word` with another text.
pub(super) fn state_as(word: &str, text: &str) -> Markup {
    let tone = match word {
        "completed" | "alive" | "active" | "enabled" | "healthy" | "delivered" => "state good",
        "received" | "slept" => "state good",
        "running" | "sleeping" | "waiting" | "open" | "closed" => "state run",
        "retryable" | "failing" | "owed" | "late" | "paused" | "retry" | "blocked" | "parked"
        | "retrying" => "state busy",
        "unhandled" | "unreachable" | "discarded" | "poisoned" | "lost" | "dead" | "disabled"
        | "failed" => "state bad",
        _ => "state",
    };
    html! { span class=(tone) { (text.replace('_', " ")) } }
}

/// Renders a relative time, with the exact time as its tooltip.
pub(super) fn time(at: OffsetDateTime, now: OffsetDateTime) -> Markup {
    let format = time::format_description::well_known::Rfc3339;
    let exact = at.format(&format).unwrap_or_default();
    html! {
        time datetime=(exact) title=(display::timestamp(at)) { (display::relative_time(at, now)) }
    }
}

/// Renders an optional time.
pub(super) fn time_or_none(at: Option<OffsetDateTime>, now: OffsetDateTime) -> Markup {
    html! { @if let Some(at) = at { (time(at, now)) } }
}

/// How a button looks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ButtonStyle {
    Plain,
    Primary,
    Danger,
}

/// Renders an action button as a form with a CSRF token.
pub(super) fn button(
    csrf: &str,
    action: &str,
    text: &str,
    style: ButtonStyle,
    about: &str,
) -> Markup {
    let class = match style {
        ButtonStyle::Plain => "",
        ButtonStyle::Primary => "main",
        ButtonStyle::Danger => "grave",
    };
    html! {
        form .plain method="post" action=(action) {
            input type="hidden" name="csrf" value=(csrf);
            button class=(class) {
                (text) @if !about.is_empty() { span .unseen { " " (about) } }
            }
        }
    }
}

/// Renders the placeholder for an empty list, with optional commands to get started.
pub(super) fn empty_state(title: &str, text: &str, commands: &[&str]) -> Markup {
    html! {
        div .paper .none {
            h2 { (title) }
            p { (text) }
            @for command in commands { pre tabindex="0" { (command) } }
        }
    }
}

/// Renders a definition list, omitting empty values.
pub(super) fn facts(facts: impl IntoIterator<Item = (&'static str, Markup)>) -> Markup {
    html! {
        dl .facts { @for (name, value) in facts { @if !value.0.is_empty() {
            dt { (name) } dd { (value) }
        } } }
    }
}

/// Builds a URL with a query string, omitting empty values.
pub(super) fn address(path: &str, query: &[(&str, &str)]) -> String {
    let mut pairs = form_urlencoded::Serializer::new(String::new());
    for (name, value) in query.iter().filter(|(_, value)| !value.is_empty()) {
        pairs.append_pair(name, value);
    }
    let query = pairs.finish();
    if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") }
}

/// Percent-encodes a path segment.
pub(super) fn segment(name: &str) -> String {
    // In a path, `+` does not mean a space.
    form_urlencoded::byte_serialize(name.as_bytes()).collect::<String>().replace('+', "%20")
}

/// Renders links to the newest page and the next older one.
pub(super) fn pager(newest: Option<String>, older: Option<String>, note: &str) -> Markup {
    html! {
        @if newest.is_some() || older.is_some() || !note.is_empty() {
            nav .pager aria-label="Pages" {
                span { @if let Some(newest) = newest { a href=(newest) { "← Newest" } } " " (note) }
                @if let Some(older) = older { a href=(older) rel="next" { "Older →" } }
            }
        }
    }
}

/// Renders links to the neighbouring pages of a list of `total` items. `url` takes an offset.
pub(super) fn offset_pager(
    offset: usize,
    size: usize,
    total: usize,
    url: impl Fn(&str) -> String,
) -> Markup {
    let previous = offset.saturating_sub(size);
    let next = offset.saturating_add(size);
    html! { @if offset > 0 || next < total { nav .pager aria-label="Pages" {
        span { @if offset > 0 { a href=(url(&previous.to_string())) { "← Previous" } } }
        @if next < total { a href=(url(&next.to_string())) rel="next" { "Next →" } }
    } } }
}

/// Renders links for the first few names, and counts the rest.
pub(super) fn name_links(names: &[String], path: fn(&str) -> String) -> Markup {
    const SHOWN: usize = 12;
    html! { @if !names.is_empty() { span .name-links {
        @for name in names.iter().take(SHOWN) { a href=(path(name)) { (name) } " " }
        @if names.len() > SHOWN { span .soft { "and " (names.len() - SHOWN) " more" } }
    } } }
}

/// Returns a note for a page that reached the scan limit before it was full.
pub(super) fn scan_note<T>(found: &Page<T>, limit: i64) -> &'static str {
    let is_full = i64::try_from(found.items.len()).is_ok_and(|items| items >= limit);
    match (found.next, is_full) {
        (Some(_), false) => "Only the newest 50,000 were searched; older ones may also match.",
        _ => "",
    }
}

/// Renders the tab of a state.
pub(super) fn state_tab(url: &str, name: &str, is_current: bool, count: Option<Count>) -> Markup {
    let is_bad = matches!(name, "discarded" | "failed" | "poisoned");
    counted_tab(url, name, is_current, count, is_bad)
}

/// Renders a tab. A count that stopped before it found anything is left out.
pub(super) fn counted_tab(
    url: &str,
    name: &str,
    is_current: bool,
    count: Option<Count>,
    is_bad: bool,
) -> Markup {
    html! { li { a href=(url) aria-current=[is_current.then_some("page")] {
        (name)
        @if let Some(count) = count.filter(|count| count.exact || count.at_least > 0) {
            " " span .count .bad-text[is_bad && count.at_least > 0] { (display::count(count)) }
        }
    } } }
}

/// Renders a filter input.
pub(super) fn field(name: &str, label: &str, value: &str, example: &str) -> Markup {
    html! {
        label { (label) input name=(name) value=(value) placeholder=(example) autocomplete="off"; }
    }
}

/// Returns the path of a subscription's page.
pub(super) fn subscription_path(name: &str) -> String {
    format!("/subscriptions/{}", segment(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_in_text_is_escaped() {
        let mut table = Table::new(&["Name"]);
        table.row([html! { ("<script>") }]);
        let text = table.render("<b>").0;
        assert!(text.contains("&lt;script&gt;") && text.contains("&lt;b&gt;"), "{text}");
        assert!(!text.contains("<script>"), "{text}");
    }

    #[test]
    fn only_visible_text_counts_as_a_long_word() {
        let long = "https://example.com/hooks";
        assert!(has_long_word(&html! { a href="/" { (long) } }));
        assert!(!has_long_word(&html! { a href=(long) { "several rather short words" } }));
    }

    #[test]
    fn paired_backticks_become_code() {
        assert_eq!(prose("no `<b>` here").0, "no <code>&lt;b&gt;</code> here");
        assert_eq!(prose("one ` only").0, "one ` only");
    }

    #[test]
    fn urls_omit_empty_values_and_escape_the_rest() {
        assert_eq!(address("/jobs", &[("state", ""), ("tenant", "a&b c")]), "/jobs?tenant=a%26b+c");
        assert_eq!(address("/jobs", &[("state", "")]), "/jobs");
        assert_eq!(segment("a b/c+d"), "a%20b%2Fc%2Bd");
    }
}
