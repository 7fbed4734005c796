//! Formats numbers, times and payloads for display.
//!
//! Invariant: numbers in a payload are never altered.

use postrider::admin::Count;
use time::OffsetDateTime;
use time::macros::format_description;

/// Formats a number with thousands separators.
pub(super) fn number(value: i64) -> String {
    let digits = value.unsigned_abs().to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3 + 1);
    if value < 0 {
        text.push('−');
    }

    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a count, adding `+` if it was capped.
pub(super) fn count(count: Count) -> String {
    let more = if count.exact { "" } else { "+" };
    format!("{}{more}", number(count.at_least))
}

/// Formats a count with the singular or plural noun.
pub(super) fn many(value: i64, one: &str, more: &str) -> String {
    if value == 1 { format!("1 {one}") } else { format!("{} {more}", number(value)) }
}

/// Formats a rate with a precision that suits its size.
pub(super) fn rate(value: f64) -> String {
    match value {
        value if value >= 1_000_000.0 => format!("{:.1}M", value / 1_000_000.0),
        value if value >= 1_000.0 => format!("{:.1}k", value / 1_000.0),
        value if value >= 10.0 || value == 0.0 => format!("{value:.0}"),
        value if value >= 1.0 => format!("{value:.1}"),
        value => format!("{value:.2}"),
    }
}

/// Formats a duration in a single unit. From minutes on, it is rounded to the nearest.
pub(super) fn span(ms: i64) -> String {
    let seconds = ms / 1_000;
    let (value, unit) = match seconds {
        i64::MIN..1 => (ms.max(0), "ms"),
        1..120 => (seconds, "s"),
        120..7_200 => ((seconds + 30) / 60, "min"),
        7_200..172_800 => ((seconds + 1_800) / 3_600, "h"),
        _ => ((seconds + 43_200) / 86_400, "days"),
    };
    // A non-breaking space keeps the number with its unit.
    format!("{value}\u{a0}{unit}")
}

/// Formats a time relative to `now`.
pub(super) fn relative_time(at: OffsetDateTime, now: OffsetDateTime) -> String {
    let ms = i64::try_from((now - at).whole_milliseconds()).unwrap_or(i64::MAX);
    match ms {
        -999..1_000 => "now".to_owned(),
        1_000.. => format!("{} ago", span(ms)),
        _ => format!("in {}", span(-ms)),
    }
}

/// Formats a time to the second, in UTC.
pub(super) fn timestamp(at: OffsetDateTime) -> String {
    let format = format_description!("[year]-[month]-[day] [hour]:[minute]:[second] UTC");
    at.to_offset(time::UtcOffset::UTC).format(&format).unwrap_or_else(|_| at.to_string())
}

/// Formats the hour and minute, in UTC.
pub(super) fn clock(at: OffsetDateTime) -> String {
    let format = format_description!("[hour]:[minute]");
    at.to_offset(time::UtcOffset::UTC).format(&format).unwrap_or_default()
}

/// Formats the time of day, in UTC.
pub(super) fn clock_with_seconds(at: OffsetDateTime) -> String {
    format!("{}:{:02}", clock(at), at.second())
}

/// Formats the date and time in UTC, without the year.
pub(super) fn day(at: OffsetDateTime) -> String {
    let format = format_description!("[day] [month repr:short] [hour]:[minute]");
    at.to_offset(time::UtcOffset::UTC).format(&format).unwrap_or_default()
}

/// Capitalizes the text and ends it with a full stop.
pub(super) fn sentence(text: &str) -> String {
    let mut rest = text.chars();
    let first = rest.next().map(char::to_uppercase);
    let whole: String = first.into_iter().flatten().chain(rest).collect();
    if whole.ends_with(['.', '!', '?']) { whole } else { format!("{whole}.") }
}

/// Truncates the text to `max` characters.
pub(super) fn truncate(text: &str, max: usize) -> String {
    match text.char_indices().nth(max) {
        None => text.to_owned(),
        Some((end, _)) => format!("{}…", &text[..end]),
    }
}

/// Returns the first line of an error, truncated to `max` characters. The rest is its stack.
pub(super) fn error_line(error: &str, max: usize) -> String {
    truncate(error.trim_start().lines().next().unwrap_or_default(), max)
}

/// Pretty-prints JSON, keeping numbers exactly as written.
pub(super) fn indented(json: &str) -> String {
    let mut text = String::new();
    let mut depth = 0_usize;
    let mut in_string = false;
    let mut escaped = false;
    // Control characters inside strings are escaped, so this drops only whitespace.
    let mut rest = json.chars().filter(|c| *c >= ' ').peekable();

    while let Some(c) = rest.next() {
        if in_string {
            text.push(c);
            in_string = escaped || c != '"';
            escaped = c == '\\' && !escaped;
            continue;
        }
        match c {
            '{' | '[' if matches!(rest.peek(), Some('}' | ']')) => text.push(c),
            '{' | '[' => {
                depth += 1;
                text.push(c);
                new_line(&mut text, depth);
            }
            '}' | ']' => {
                if !text.ends_with(['{', '[']) {
                    depth = depth.saturating_sub(1);
                    new_line(&mut text, depth);
                }
                text.push(c);
            }
            ',' => {
                text.push(c);
                new_line(&mut text, depth);
            }
            ':' => text.push_str(": "),
            ' ' => {}
            c => {
                in_string = c == '"';
                text.push(c);
            }
        }
    }
    text
}

/// The maximum indentation depth. Beyond it, the spaces would outgrow the content.
const DEPTH_MAX: usize = 20;

fn new_line(text: &mut String, depth: usize) {
    text.push('\n');
    text.push_str(&"  ".repeat(depth.min(DEPTH_MAX)));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated_and_capped_counts_are_marked() {
        assert_eq!([0, 999, 1_000, -1_234_567].map(number), ["0", "999", "1,000", "−1,234,567"]);
        assert_eq!(count(Count { at_least: 10_000, exact: false }), "10,000+");
    }

    #[test]
    fn indenting_json_preserves_strings_and_numbers() {
        let json = r#"{"a": [1.10, {}], "b\"{": "x, y: z", "n": 12345678901234567890.0}"#;
        let expected = "{\n  \"a\": [\n    1.10,\n    {}\n  ],\n  \"b\\\"{\": \"x, y: z\",\n  \
                        \"n\": 12345678901234567890.0\n}";
        assert_eq!(indented(json), expected);
    }

    #[test]
    fn relative_times_distinguish_past_from_future() {
        let now = OffsetDateTime::UNIX_EPOCH;
        let relative = |seconds| relative_time(now + time::Duration::seconds(seconds), now);
        assert_eq!([-300, 0, 90].map(relative), ["5\u{a0}min ago", "now", "in 90\u{a0}s"]);
        assert_eq!(relative(3 * 86_400 - 1), "in 3\u{a0}days");
    }
}
