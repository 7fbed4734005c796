//! What a listed job is about, in one line.

use maud::{Markup, html};
use postrider::admin::JobSummary;

use crate::display;

const CHARS_MAX: usize = 80;
/// The most characters of one string, so that a long one leaves room for the other arguments.
const STRING_CHARS_MAX: usize = 32;

/// Renders a delivery's event, or the redacted arguments of an enqueued job.
pub(crate) fn view(job: &JobSummary, arguments: Option<&str>) -> Markup {
    html! { @match (&job.event_type, &job.subject, arguments) {
        (Some(event_type), Some(subject), _) => span {
            (event_type) " " span .sub { (display::truncate(subject, CHARS_MAX)) }
        },
        _ if job.event_seq.is_some() => span .soft { "expired event" },
        // An erasure leaves `null`.
        (.., Some("{}" | "null")) => span .soft { "no arguments" },
        (.., Some(json)) => code { (shortened(json)) },
        _ => span .soft { "large arguments" },
    } }
}

/// Shortens JSON without parsing it, which could alter numbers. Names lose their quotes.
fn shortened(json: &str) -> String {
    let mut rest = json.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')).unwrap_or(json);
    let mut text = String::new();
    while let Some(next) = rest.chars().next().filter(|_| text.len() <= 4 * CHARS_MAX) {
        rest = &rest[next.len_utf8()..];
        match next {
            '"' => {
                let (string, after) = split_string(rest);
                let quote = if after.starts_with(':') { "" } else { "\"" };
                text.extend([quote, &display::truncate(string, STRING_CHARS_MAX), quote]);
                rest = after;
            }
            ':' | ',' => text.extend([next, ' ']),
            ' ' => {}
            _ => text.push(next),
        }
    }
    display::truncate(&text, CHARS_MAX)
}

/// Splits at the first quote that is not escaped.
fn split_string(text: &str) -> (&str, &str) {
    let mut is_escaped = false;
    let is_end = |next: char| {
        let is_end = next == '"' && !is_escaped;
        is_escaped = next == '\\' && !is_escaped;
        is_end
    };
    text.split_once(is_end).unwrap_or((text, ""))
}
