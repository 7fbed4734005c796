//! Values as people type and read them, in flags, forms and `show`.
//!
//! Invariants: a formatted value parses to the same value, unless it is secret; errors never quote
//! a secret.

use std::time::Duration;

use serde::Deserialize as _;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::FieldKind;
use crate::{Backoff, Globs, Invalid, LaneBy, Lanes, Rate, SinkKind, input};

/// The units of durations, in milliseconds.
const UNITS: [(&str, i64); 5] =
    [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

impl FieldKind {
    /// Splits a text into the items of a list. Any other value is a single item.
    #[must_use]
    pub fn split(self, text: &str) -> Vec<&str> {
        let separators: &[char] = match self {
            Self::Globs | Self::Statuses => &[' ', ',', '\t', '\n'],
            _ if self.is_list() => &['\n'],
            _ => &[],
        };
        text.split(separators).map(str::trim).filter(|item| !item.is_empty()).collect()
    }

    /// Parses the items of a value.
    ///
    /// # Errors
    /// The problem with the first malformed item.
    pub fn parse(self, items: &[&str]) -> Result<Value, String> {
        let text = items.first().copied().unwrap_or_default();
        let number = |text: &str| {
            text.parse::<i32>().map_err(|_| format!("`{text}` is not a whole number in range"))
        };

        Ok(match self {
            Self::Text(_) | Self::Secret | Self::Pem => json!(text),
            Self::Number(..) => json!(number(text)?),
            Self::Millis(..) => json!(text.parse().or_else(|_| millis(text))?),
            Self::Span => json!(millis(text)?),
            Self::Time => {
                let at = input::timestamp::parse(text).map_err(|error| error.to_string())?;
                json!(at.format(&Rfc3339).map_err(|_| "is out of range")?)
            }
            Self::Switch => json!(input::parse_switch(text).map_err(|_| "expected yes or no")?),
            Self::Choice(_, words) => {
                let word = words.iter().find(|word| word.eq_ignore_ascii_case(text));
                json!(word.ok_or_else(|| format!("`{text}` is not one of {}", words.join(", ")))?)
            }
            Self::Choices(name, words) => {
                let word = |item: &&str| Self::Choice(name, words).parse(&[item]);
                items.iter().map(word).collect::<Result<_, _>>()?
            }
            Self::Globs => json!(Globs::parse(items.iter().copied()).map_err(problem)?),
            Self::Subjects | Self::Names => json!(items),
            Self::Statuses => items.iter().copied().map(number).collect::<Result<_, _>>()?,
            Self::Headers => {
                let pairs = pairs(items, ':').ok_or("expected 'name: value'")?.into_iter();
                let pairs = pairs.map(|(name, value)| (name.trim().into(), value.trim().into()));
                json!(input::collect_headers(pairs).map_err(problem)?)
            }
            Self::Rate => json!(parse_rate(text)?),
            Self::Backoff => json!(parse_backoff(text)?),
            Self::Json => {
                let parsed = input::from_json::<Box<RawValue>>(text);
                json!(parsed.map_err(|error| error.to_string())?.get())
            }
            Self::Sink => json!(text.parse::<SinkKind>().map_err(problem)?),
            Self::SinkSettings => Value::from_iter(pairs(items, '=').ok_or("expected NAME=VALUE")?),
        })
    }

    /// Formats a value as its items. Headers show only their names, and a secret that it is set.
    #[must_use]
    pub fn format(self, value: &Value) -> Vec<String> {
        let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        match (self, value) {
            (_, Value::Null) => Vec::new(),
            (Self::Secret | Self::Pem, _) => vec!["set".to_owned()],
            (Self::Millis(..) | Self::Span, _) => Vec::from_iter(value.as_i64().map(duration)),
            (Self::Rate, _) => Vec::from_iter(Rate::deserialize(value).map(rate)),
            (Self::Backoff, _) => Vec::from_iter(Backoff::deserialize(value).map(backoff)),
            (Self::Headers, Value::Object(headers)) => headers.keys().cloned().collect(),
            (_, Value::Object(pairs)) => {
                pairs.iter().map(|(name, value)| format!("{name}={}", plain(value))).collect()
            }
            (_, Value::Array(items)) => items.iter().map(plain).collect(),
            (_, Value::Bool(is_on)) => vec![if *is_on { "yes" } else { "no" }.to_owned()],
            _ => vec![plain(value)],
        }
    }
}

fn pairs<'a>(items: &[&'a str], separator: char) -> Option<Vec<(&'a str, &'a str)>> {
    items.iter().map(|item| item.split_once(separator)).collect()
}

/// Returns an error's message without the field name, which each surface spells in its own way.
fn problem(invalid: Invalid) -> String {
    invalid.to_string().replacen(&format!("{}: ", invalid.field()), "", 1)
}

/// Parses a duration such as `90s`.
///
/// # Errors
/// A message with examples.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    millis(text).map(|ms| Duration::from_millis(ms.unsigned_abs()))
}

/// Parses an age or a timestamp into a point in time.
///
/// # Errors
/// A sentence that says how to write the time.
pub fn parse_time(text: &str) -> Result<OffsetDateTime, String> {
    if let Ok(span) = parse_duration(text) {
        let since = span.try_into().ok().and_then(|s| OffsetDateTime::now_utc().checked_sub(s));
        // PostgreSQL's range of dates is narrower than ours.
        let since = since.map(|since| since.max(OffsetDateTime::UNIX_EPOCH));
        return since.ok_or_else(|| "the duration is too long".to_owned());
    }

    input::timestamp::parse(text)
        .map_err(|error| format!("{error}; or pass a duration such as 30m or 2h"))
}

fn millis(text: &str) -> Result<i64, String> {
    let text = text.trim();
    let (number, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let unit = UNITS.iter().find(|(name, _)| *name == unit);
    unit.and_then(|(_, ms)| ms.checked_mul(number.parse().ok()?))
        .ok_or_else(|| format!("`{text}` is not a duration such as 500ms, 5s, 10m, 2h or 1d"))
}

/// Formats milliseconds in the largest unit that is exact.
#[must_use]
pub fn duration(ms: i64) -> String {
    if ms == 0 {
        return "0s".to_owned();
    }
    let (name, unit) = UNITS.into_iter().find(|(_, unit)| ms % unit == 0).unwrap_or(("ms", 1));
    format!("{}{name}", ms / unit)
}

/// Parses a rate such as `10/1s`.
///
/// # Errors
/// A message with examples, or with the allowed range.
pub fn parse_rate(text: &str) -> Result<Rate, String> {
    let rate = text.split_once('/').and_then(|(jobs, per)| {
        Some(Rate { jobs: jobs.trim().parse().ok()?, per_ms: millis(per).ok()? })
    });
    check_rate(rate.ok_or_else(|| format!("`{text}` is not a rate such as 10/1s or 5000/1h"))?)
}

pub(super) fn check_rate(rate: Rate) -> Result<Rate, String> {
    Lanes { rate: Some(rate), ..Lanes::by(LaneBy::Key, 1) }.check().map(|()| rate).map_err(problem)
}

fn rate(rate: Rate) -> String {
    format!("{}/{}", rate.jobs, duration(rate.per_ms))
}

fn parse_backoff(text: &str) -> Result<Backoff, String> {
    let backoff = match text.split_once("..") {
        Some((first, longest)) => {
            Backoff::exponential(parse_duration(first)?, parse_duration(longest)?)
        }
        None => Backoff::list(text.split(',').map(parse_duration).collect::<Result<Vec<_>, _>>()?),
    };
    backoff.map_err(problem)
}

fn backoff(backoff: Backoff) -> String {
    let (delays, separator) = match backoff {
        Backoff::Exponential { base_ms, max_ms } => (vec![base_ms, max_ms], ".."),
        Backoff::List { delays_ms } => (delays_ms, ","),
    };
    Vec::from_iter(delays.into_iter().map(|ms| duration(ms.cast_signed()))).join(separator)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_is_a_list_or_exponential() {
        let list = Backoff::List { delays_ms: vec![5_000, 300_000, 7_200_000] };
        assert_eq!(parse_backoff("5s, 5m,2h"), Ok(list));
        let doubling = Backoff::Exponential { base_ms: 500, max_ms: 86_400_000 };
        assert_eq!(parse_backoff("500ms..1d"), Ok(doubling));
        for malformed in
            ["", "5", "s", "5x", "-1s", "1s..", "2h..1s", "99999999999999999999d", "1.5s"]
        {
            assert!(parse_backoff(malformed).is_err(), "{malformed}");
        }
    }

    #[test]
    fn a_rate_is_jobs_per_period() {
        assert_eq!(parse_rate("100/1s"), Ok(Rate { jobs: 100, per_ms: 1_000 }));
        assert_eq!(parse_rate("5/2m"), Ok(Rate { jobs: 5, per_ms: 120_000 }));
        for malformed in ["", "5", "/1s", "5/", "0/1s", "5/2d", "-1/1s", "x/1s", "9999999/1s"] {
            assert!(parse_rate(malformed).is_err(), "{malformed}");
        }
    }

    #[test]
    fn fuzzed_settings_survive_printing() {
        let examples =
            ["90s", "10/1s", "1s..1h", "1s,5m,2d", "a.* b", "404, 410", "a=b\nc=", "a: b", "yes"];
        postrider_fuzz::text(&examples, &|text| {
            use FieldKind as Kind;
            for kind in [
                Kind::Millis(0, 1),
                Kind::Rate,
                Kind::Backoff,
                Kind::Globs,
                Kind::Statuses,
                Kind::Switch,
                Kind::SinkSettings,
            ] {
                let Ok(value) = kind.parse(&kind.split(text)) else { continue };
                // Ranges are checked later.
                if value.as_i64().is_none_or(|number| number >= 0) {
                    let printed = kind.format(&value).join("\n");
                    assert_eq!(kind.parse(&kind.split(&printed)), Ok(value));
                }
            }
            _ = Kind::Headers.parse(&Kind::Headers.split(text));
            _ = parse_time(text);
        });
    }
}
