//! W3C Trace Context: the `traceparent` and `tracestate` headers.
//!
//! An invalid header is ignored, and the event is still delivered. The span ids of a job are
//! deterministic, so processes that share only the event agree on each span's parent.

use std::fmt;

use crate::{HEADERS_BYTES_MAX, Headers, check_header};

/// Identifies a span and its trace.
///
/// ```
/// # use postrider_core::TraceContext;
/// let text = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
/// let caller = TraceContext::parse(text).expect("a trace");
/// assert_eq!(caller.to_string(), text);
/// let below = caller.below(42);
/// assert_eq!(below.trace_id(), caller.trace_id());
/// assert_ne!(below.span_id(), caller.span_id());
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TraceContext {
    trace_id: u128,
    span_id: u64,
    flags: u8,
}

impl TraceContext {
    /// The name of the header.
    pub const HEADER: &'static str = "traceparent";

    /// The name of the header in which vendors keep their state.
    pub const STATE_HEADER: &'static str = "tracestate";

    /// Parses the header, or returns `None` if it is invalid. Later versions of its format are read
    /// like 00.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.trim_ascii().split('-');
        let version = parts.next()?;
        let trace = parts.next()?;
        let span = parts.next()?;
        let flags = parts.next()?;

        let is_hex = |part: &str, digits: usize| {
            part.len() == digits && part.bytes().all(|c| matches!(c, b'0'..=b'9' | b'a'..=b'f'))
        };
        let valid = is_hex(version, 2) && is_hex(trace, 32) && is_hex(span, 16) && is_hex(flags, 2);
        if !valid || version == "ff" || version == "00" && parts.next().is_some() {
            return None;
        }

        let trace_id = u128::from_str_radix(trace, 16).ok().filter(|id| *id != 0)?;
        let span_id = u64::from_str_radix(span, 16).ok().filter(|id| *id != 0)?;
        // The header is passed on as version 00, so a later version keeps only the sampled flag.
        let known_flags = if version == "00" { u8::MAX } else { 1 };
        Some(Self { trace_id, span_id, flags: u8::from_str_radix(flags, 16).ok()? & known_flags })
    }

    /// Truncates a `tracestate` to 512 bytes of whole entries, as the standard asks. Entries over
    /// 128 bytes are dropped first, then entries at the end.
    ///
    /// ```
    /// let long = format!("a=1,b={},c=3", "x".repeat(600));
    /// # use postrider_core::TraceContext;
    /// assert_eq!(TraceContext::state(&long), "a=1,c=3");
    /// ```
    #[must_use]
    pub fn state(text: &str) -> String {
        const BYTES_MAX: usize = 512;
        const ENTRY_BYTES_MAX: usize = 128;
        if text.len() <= BYTES_MAX {
            return text.to_owned();
        }

        let entries = text.split(',').filter(|entry| entry.len() <= ENTRY_BYTES_MAX);
        entries.fold(String::new(), |mut kept, entry| {
            if kept.len() + 1 + entry.len() <= BYTES_MAX {
                if !kept.is_empty() {
                    kept.push(',');
                }
                kept.push_str(entry);
            }
            kept
        })
    }

    /// Returns the headers that add this span and its `state` to the `given` ones, unless those
    /// name a trace themselves. A header that is invalid or too long is left out, so that tracing
    /// never causes an event or a job to be rejected.
    #[must_use]
    pub fn missing_headers(self, state: &str, given: &Headers) -> Headers {
        let is_given = |wanted| given.keys().any(|name| name.eq_ignore_ascii_case(wanted));
        let mut missing = Headers::new();
        if is_given(Self::HEADER) {
            return missing;
        }

        let mut bytes: usize = given.iter().map(|(name, value)| stored_bytes(name, value)).sum();
        let state = Self::state(state);
        for (name, value) in [(Self::HEADER, self.to_string()), (Self::STATE_HEADER, state)] {
            bytes += stored_bytes(name, &value);
            let is_valid = !value.is_empty() && check_header(name, &value).is_ok();
            if is_valid && bytes <= HEADERS_BYTES_MAX && !is_given(name) {
                missing.insert(name.to_owned(), value);
            }
        }
        missing
    }

    /// The trace id.
    #[must_use]
    pub fn trace_id(self) -> u128 {
        self.trace_id
    }

    /// The span id.
    #[must_use]
    pub fn span_id(self) -> u64 {
        self.span_id
    }

    /// Whether the sampled flag is set.
    #[must_use]
    pub fn is_sampled(self) -> bool {
        self.flags & 1 == 1
    }

    /// Derives a child span. The same `number` always gives the same span id.
    #[must_use]
    pub fn below(self, number: u64) -> Self {
        // The SplitMix64 finaliser, so that adjacent numbers give unrelated ids.
        let mut id = self.span_id ^ number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        id = (id ^ (id >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        id = (id ^ (id >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        id ^= id >> 31;
        Self { span_id: id.max(1), ..self }
    }
}

/// Returns a header's share of the text that `jsonb` prints.
fn stored_bytes(name: &str, value: &str) -> usize {
    // Four quotes, a colon and a comma, and a space after both.
    const PUNCTUATION: usize = 8;
    let escapes = value.matches(['"', '\\']).count();
    name.len() + value.len() + escapes + PUNCTUATION
}

impl fmt::Display for TraceContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "00-{:032x}-{:016x}-{:02x}", self.trace_id, self.span_id, self.flags)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tracestate_is_truncated_at_entry_boundaries() {
        let long: Vec<String> = (0..100).map(|number| format!("vendor{number}=12345678")).collect();
        let kept = TraceContext::state(&long.join(","));
        assert!(kept.len() <= 512 && kept.len() > 480, "{kept}");
        assert!(long.join(",").starts_with(&format!("{kept},")), "{kept}");
        assert_eq!(TraceContext::state("a=1, b=2"), "a=1, b=2");
    }

    #[test]
    fn a_trace_adds_only_headers_that_are_missing_valid_and_within_the_limit() {
        let span = TraceContext::parse("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
        let added = |state: &str, name: &str, bytes: usize| {
            let given = Headers::from([(name.to_owned(), "x".repeat(bytes))]);
            let missing = span.expect("valid").missing_headers(state, &given);
            Vec::from_iter(missing.into_keys()).join(" ")
        };
        assert_eq!(added("a=1", "a", 1), "traceparent tracestate");
        assert_eq!(added("a=1", "Traceparent", 1), "");
        assert_eq!(added("a=1", "tracestate", 1), "traceparent");
        assert_eq!(added("a=1\t2", "a", 1), "traceparent");
        // `{"a": "…", "traceparent": "…"}` takes 83 bytes besides the first value.
        assert_eq!(added("a=1", "a", HEADERS_BYTES_MAX - 83), "traceparent");
        assert_eq!(added("a=1", "a", HEADERS_BYTES_MAX - 82), "");
    }

    #[test]
    fn an_invalid_traceparent_is_ignored() {
        let good = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        assert!(TraceContext::parse(good).is_some_and(TraceContext::is_sampled));
        for invalid in [
            "",
            "00-1-2-01",
            &good[1..],
            &good.replace("00-", "ff-"),
            &good.to_uppercase(),
            &format!("{good}-"),
            &good.replace("b7ad6b7169203331", "0000000000000000"),
            &good.replace("0af7651916cd43dd8448eb211c80319c", &"0".repeat(32)),
        ] {
            assert_eq!(TraceContext::parse(invalid), None, "{invalid}");
        }
    }

    #[test]
    fn known_fields_of_a_later_version_are_parsed() {
        let ids = "0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331";
        for later in [format!("01-{ids}-01"), format!("cc-{ids}-09-more-fields")] {
            let parsed = TraceContext::parse(&later).expect(&later);
            assert_eq!(parsed.to_string(), format!("00-{ids}-01"));
        }
        assert_eq!(TraceContext::parse(&format!("cc-{ids}-01.more")), None);
    }
}
