//! Validates NATS subjects and escapes event values, so that they cannot add tokens or wildcards.

use postrider_core::Escape;

/// The maximum subject length in bytes. The protocol line, with the reply subject, allows 4,096.
const BYTES_MAX: usize = 2_048;

/// Escapes separators and wildcards, so that each value is one subject token.
pub(super) const ESCAPE: Escape =
    Escape { allows: |c| c.is_ascii_graphic() && !".*>$".contains(c), mark: '%' };

/// Validates a subject for publishing.
pub(super) fn check(subject: &str) -> Result<(), String> {
    let problem_in = |part: &str| match part {
        "" => Some("has an empty part"),
        _ if part.contains(['*', '>']) => {
            Some("contains a wildcard, which is not allowed when publishing")
        }
        _ if part.chars().any(|c| c.is_whitespace() || c.is_control()) => Some("has a space"),
        _ => None,
    };
    if subject.len() > BYTES_MAX {
        return Err(format!("is {} bytes long; the maximum is {BYTES_MAX}", subject.len()));
    }
    if subject.starts_with('$') || subject.starts_with("_INBOX.") {
        return Err("begins with $ or _INBOX., which are reserved".to_owned());
    }
    subject.split('.').find_map(problem_in).map_or(Ok(()), |problem| Err(problem.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_subjects_are_rejected() {
        for (subject, expected) in [
            ("a..b", "empty part"),
            (".a", "empty part"),
            ("a.*", "wildcard"),
            ("a.>", "wildcard"),
            ("a b", "space"),
            ("$JS.API.x", "reserved"),
        ] {
            let refused = check(subject).expect_err(subject);
            assert!(refused.contains(expected), "{subject}: {refused}");
        }
        assert!(check(&"a".repeat(2_049)).is_err());
        assert_eq!(check("events.acme.order.placed.%2E"), Ok(()));
    }
}
