//! Validates MQTT topics and escapes event values, so that they cannot add levels or wildcards.

use postrider_core::Escape;
use postrider_core::cloudevents::header_value;

/// The protocol's maximum topic length in bytes.
const BYTES_MAX: usize = 65_535;

/// Escapes level separators and wildcards, so that each value is one topic level.
pub(super) const ESCAPE: Escape =
    Escape { allows: |c| is_text(c) && !c.is_whitespace() && !"/+#$".contains(c), mark: '%' };

/// Returns whether MQTT strings allow `c`. Brokers disconnect on invalid characters.
fn is_text(c: char) -> bool {
    let is_noncharacter = matches!(c, '\u{FDD0}'..='\u{FDEF}') || u32::from(c) & 0xFFFE == 0xFFFE;
    !c.is_control() && !is_noncharacter
}

/// Percent-encodes a whole property value if it contains a character that MQTT forbids.
pub(super) fn property(value: String) -> String {
    if value.chars().all(is_text) { value } else { header_value(&value) }
}

/// Validates a topic for publishing.
pub(super) fn check(topic: &str) -> Result<(), String> {
    if topic.len() > BYTES_MAX {
        return Err(format!("is {} bytes long; the maximum is {BYTES_MAX}", topic.len()));
    }
    let problem = match topic {
        _ if topic.starts_with('$') => "begins with $, which is reserved for the broker",
        _ if topic.contains(['+', '#']) => {
            "contains a wildcard, which is not allowed when publishing"
        }
        _ if !topic.chars().all(is_text) => "contains a control character",
        _ if topic.split('/').any(str::is_empty) => "has an empty level",
        _ => return Ok(()),
    };
    Err(problem.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_topics_are_rejected() {
        for (topic, expected) in [
            ("a/#", "wildcard"),
            ("a/+/b", "wildcard"),
            ("$SYS/a", "begins with $"),
            ("a//b", "empty level"),
            ("/a", "empty level"),
            ("", "empty level"),
            ("a\0b", "control character"),
        ] {
            let refused = check(topic).expect_err(topic);
            assert!(refused.contains(expected), "{topic}: {refused}");
        }
        assert!(check(&"a".repeat(65_536)).is_err());
        assert_eq!(check("events/acme/order.placed/%23"), Ok(()));
        assert_eq!(property("Zoë".to_owned()), "Zoë");
        assert_eq!(property("a\u{FFFF}".to_owned()), "a%EF%BF%BF");
    }
}
