//! Validates Kafka topic names and escapes event values, so that each stays within its segment.

use postrider_core::Escape;

/// The maximum length of a topic name in bytes.
const BYTES_MAX: usize = 249;

/// Escapes dots, which separate segments, and the characters that Kafka does not allow.
pub(super) const ESCAPE: Escape =
    Escape { allows: |c| c.is_ascii_alphanumeric() || c == '-', mark: '_' };

/// Validates a topic name.
pub(super) fn check(topic: &str) -> Result<(), String> {
    if topic.len() > BYTES_MAX {
        return Err(format!("is {} bytes long; the maximum is {BYTES_MAX}", topic.len()));
    }
    if matches!(topic, "" | "." | "..") {
        return Err("is not a valid topic name".to_owned());
    }
    let is_known = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    match topic.chars().find(|c| !is_known(*c)) {
        Some(c) => Err(format!("contains {c:?}; use only letters, digits, dots, - and _")),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_topic_names_are_rejected() {
        for (topic, expected) in [
            ("", "not a valid"),
            ("..", "not a valid"),
            ("a b", "' '"),
            ("a/b", "'/'"),
            ("é", "'é'"),
            (&"a".repeat(250), "250 bytes"),
        ] {
            let refused = check(topic).expect_err(topic);
            assert!(refused.contains(expected), "{topic}: {refused}");
        }
        assert_eq!(check("events.acme-1.order.placed_2E"), Ok(()));
    }
}
