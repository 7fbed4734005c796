//! Where an event stands in a trace: the headers `traceparent` and `tracestate` of W3C Trace
//! Context.
//!
//! How it fails: a header that is no trace is none; the event is delivered all the same. Invariant:
//! the spans of a job have the same ids wherever they are computed, so that processes that share
//! nothing but the event agree on who is whose parent.

use std::fmt;

/// The place of a span in its trace.
///
/// ```
/// use postrider_core::TraceContext;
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
    /// The header that carries it.
    pub const HEADER: &'static str = "traceparent";

    /// Reads the header, if it names a trace. A later version is read like version 00.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.trim_ascii().split('-');
        let (version, trace, span, flags) =
            (parts.next()?, parts.next()?, parts.next()?, parts.next()?);
        let is_hex = |part: &str, digits: usize| {
            part.len() == digits && part.bytes().all(|c| matches!(c, b'0'..=b'9' | b'a'..=b'f'))
        };
        let fits = is_hex(version, 2) && is_hex(trace, 32) && is_hex(span, 16) && is_hex(flags, 2);
        if !fits || version == "ff" || version == "00" && parts.next().is_some() {
            return None;
        }
        let trace_id = u128::from_str_radix(trace, 16).ok().filter(|id| *id != 0)?;
        let span_id = u64::from_str_radix(span, 16).ok().filter(|id| *id != 0)?;
        // The header is passed on as version 00, so flags of a later version must not be.
        let known_flags = if version == "00" { u8::MAX } else { 1 };
        Some(Self { trace_id, span_id, flags: u8::from_str_radix(flags, 16).ok()? & known_flags })
    }

    /// What of a `tracestate` is passed on: whole entries, at most 512 bytes together, as the
    /// standard asks for. Entries over 128 bytes go first, then the last ones.
    ///
    /// ```
    /// let long = format!("a=1,b={},c=3", "x".repeat(600));
    /// assert_eq!(postrider_core::TraceContext::state(&long), "a=1,c=3");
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

    /// The trace.
    #[must_use]
    pub fn trace_id(self) -> u128 {
        self.trace_id
    }

    /// The span within it.
    #[must_use]
    pub fn span_id(self) -> u64 {
        self.span_id
    }

    /// Whether whoever began the trace keeps it.
    #[must_use]
    pub fn is_sampled(self) -> bool {
        self.flags & 1 == 1
    }

    /// A span below this one, the same for the same number.
    #[must_use]
    pub fn below(self, number: u64) -> Self {
        // The finaliser of SplitMix64: neighbouring numbers give ids that have nothing in common.
        let mut id = self.span_id ^ number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        id = (id ^ (id >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        id = (id ^ (id >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        id ^= id >> 31;
        Self { span_id: id.max(1), ..self }
    }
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
    fn a_state_is_passed_on_in_whole_entries_that_fit() {
        let long: Vec<String> = (0..100).map(|number| format!("vendor{number}=12345678")).collect();
        let kept = TraceContext::state(&long.join(","));
        assert!(kept.len() <= 512 && kept.len() > 480, "{kept}");
        assert!(long.join(",").starts_with(&format!("{kept},")), "{kept}");
        assert_eq!(TraceContext::state("a=1, b=2"), "a=1, b=2");
    }

    #[test]
    fn what_names_no_trace_is_none() {
        let good = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        assert!(TraceContext::parse(good).is_some_and(TraceContext::is_sampled));
        for odd in [
            "",
            "00-1-2-01",
            &good[1..],
            &good.replace("00-", "ff-"),
            &good.to_uppercase(),
            &format!("{good}-"),
            &good.replace("b7ad6b7169203331", "0000000000000000"),
            &good.replace("0af7651916cd43dd8448eb211c80319c", &"0".repeat(32)),
        ] {
            assert_eq!(TraceContext::parse(odd), None, "{odd}");
        }
    }

    #[test]
    fn a_later_version_is_read_as_far_as_it_is_known() {
        let ids = "0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331";
        for later in [format!("01-{ids}-01"), format!("cc-{ids}-09-more-fields")] {
            let parsed = TraceContext::parse(&later).expect(&later);
            assert_eq!(parsed.to_string(), format!("00-{ids}-01"));
        }
        assert_eq!(TraceContext::parse(&format!("cc-{ids}-01.more")), None);
    }
}
