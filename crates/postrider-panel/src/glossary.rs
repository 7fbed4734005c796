//! Explanations of the states that are particular to Postrider, shown where those states appear.

use maud::{Markup, html};

const TERMS: [(&str, &str); 6] = [
    ("owed", "recorded, but not yet turned into jobs for its subscribers"),
    ("fanned_out", "turned into jobs for its subscribers; open the event to see their results"),
    ("poisoned", "creating its jobs failed repeatedly, so it waits for you to requeue or skip it"),
    ("skipped", "set aside by an operator, and never delivered"),
    ("blocked", "the failed job keeps being retried, and later jobs wait until it succeeds"),
    ("parked", "the failed job was discarded, and later jobs wait until you retry or skip it"),
];

/// Renders the explanations of those `states` that need one.
pub(super) fn legend(states: &[&str]) -> Markup {
    let terms: Vec<_> = TERMS.iter().filter(|(term, _)| states.contains(term)).collect();
    html! { @if !terms.is_empty() { ul .legend { @for (term, meaning) in terms {
        li { dfn { (term.replace('_', " ")) } ": " (meaning) "." }
    } } } }
}
