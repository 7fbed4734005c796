//! What an answer of a receiver means, and when to come back.
//!
//! How it fails: it does not; whatever comes has a meaning. Invariants: 2xx alone is success;
//! `Retry-After` only ever delays, and never for longer than [`RETRY_AFTER_MAX`]; nothing brings a
//! receiver to be called sooner than the schedule says.

use std::time::{Duration, SystemTime};

use postrider_http_client::{Answer, Failure, FailureKind, HeaderMap};

use super::health::SLOW_DOWN;

/// The longest wait that a receiver may ask for.
pub(crate) const RETRY_AFTER_MAX: Duration = Duration::from_secs(10 * 60 * 60);

/// What to do with a delivery after an attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The receiver has it.
    Delivered,
    /// Again, when the schedule says.
    Again(String),
    /// The same for a receiver that has too much to do: what else is for it waits a little too.
    Slower(String),
    /// It reached nobody, which uses no attempt: again when the schedule says, and after this time
    /// at the earliest. What else is for the receiver waits as long.
    Unreached(Duration, String),
    /// Again after the time that the receiver asked for, and no sooner than the schedule says; uses
    /// no attempt, unless that has gone on for too long.
    After(Duration, String),
    /// Never again. `gone` says that the receiver wants nothing more at all.
    Never { error: String, gone: bool },
}

/// Judges what came of a call. `permanent` are the statuses after which the endpoint wants no other
/// attempt; `scheduled` is the longest wait that the schedule may have for this attempt.
pub(crate) fn judge(
    called: &Result<Answer, Failure>,
    permanent: &[i16],
    scheduled: Duration,
    now: SystemTime,
) -> Verdict {
    let answer = match called {
        Ok(answer) => answer,
        Err(failure) if failure.kind() == FailureKind::Blocked => {
            return Verdict::Never { error: failure.to_string(), gone: false };
        }
        Err(failure) => {
            let error = failure.to_string();
            return match failure.kind() {
                FailureKind::Unresolved | FailureKind::Unreachable | FailureKind::Tls => {
                    Verdict::Unreached(Duration::ZERO, error)
                }
                _ => Verdict::Again(error),
            };
        }
    };
    let error = || format!("the receiver answered {}", answer.status);
    match answer.status {
        200..=299 => Verdict::Delivered,
        410 => Verdict::Never { error: error(), gone: true },
        status if permanent.iter().any(|one| u16::try_from(*one) == Ok(status)) => {
            Verdict::Never { error: error(), gone: false }
        }
        300..=399 => Verdict::Again(format!("{}: redirects are not followed", error())),
        // Whoever answers so has the event from nobody: a proxy in front of it, or one that starts.
        503 => Verdict::Unreached(retry_after(&answer.headers, now).unwrap_or(SLOW_DOWN), error()),
        429 => match retry_after(&answer.headers, now) {
            Some(wait) => Verdict::After(wait.max(scheduled).min(RETRY_AFTER_MAX), error()),
            None => Verdict::Slower(error()),
        },
        502 | 504 => Verdict::Slower(error()),
        _ => Verdict::Again(error()),
    }
}

/// Whether the answer has a `Retry-After` that [`judge`] follows.
pub(crate) fn has_retry_after(called: &Result<Answer, Failure>, now: SystemTime) -> bool {
    called.as_ref().is_ok_and(|answer| {
        matches!(answer.status, 429 | 503) && retry_after(&answer.headers, now).is_some()
    })
}

/// How long the receiver asks to wait, at most [`RETRY_AFTER_MAX`]. A date is held against the
/// receiver's own clock where it tells that. Nothing for what is no number of seconds and no date,
/// is over already, or is said twice in different ways.
fn retry_after(headers: &HeaderMap, now: SystemTime) -> Option<Duration> {
    let mut said = headers.get_all("retry-after").iter();
    let text = said.next()?.to_str().ok()?.trim();
    if said.any(|other| other.as_bytes().trim_ascii() != text.as_bytes()) {
        return None;
    }
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let wait = if is_number {
        // Too many digits are a long time.
        Duration::from_secs(text.parse().unwrap_or(u64::MAX))
    } else {
        let until = httpdate::parse_http_date(text).ok()?;
        let date = headers.get("date").and_then(|date| date.to_str().ok());
        let there = date.and_then(|date| httpdate::parse_http_date(date).ok());
        until.duration_since(there.unwrap_or(now)).ok()?
    };
    Some(wait.min(RETRY_AFTER_MAX)).filter(|wait| !wait.is_zero())
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIVE: Duration = Duration::from_secs(5);

    fn now() -> SystemTime {
        httpdate::parse_http_date("Sun, 06 Nov 1994 08:49:37 GMT").expect("a date")
    }

    fn answer(status: u16, headers: &[(&'static str, &str)]) -> Result<Answer, Failure> {
        let headers = headers
            .iter()
            .map(|(name, value)| (name.parse().expect("a name"), value.parse().expect("a value")));
        // Collecting keeps only the last of a name.
        let mut map = HeaderMap::new();
        headers.for_each(|(name, value): (postrider_http_client::HeaderName, _)| {
            map.append(name, value);
        });
        Ok(Answer { status, headers: map, body: Vec::new(), is_cut: false })
    }

    fn wait(values: &[&str]) -> Option<u64> {
        let headers: Vec<_> = values.iter().map(|value| ("retry-after", *value)).collect();
        match judge(&answer(429, &headers), &[], FIVE, now()) {
            Verdict::After(wait, _) => Some(wait.as_secs()),
            Verdict::Slower(_) => None,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn statuses_mean_what_the_standard_says() {
        for status in [200, 201, 202, 204, 299] {
            assert_eq!(judge(&answer(status, &[]), &[], FIVE, now()), Verdict::Delivered);
        }
        for status in [101, 300, 301, 302, 303, 307, 308, 400, 401, 404, 500, 999] {
            let verdict = judge(&answer(status, &[]), &[], FIVE, now());
            assert!(matches!(verdict, Verdict::Again(_)), "{status}: {verdict:?}");
        }
        for status in [429, 502, 504] {
            let verdict = judge(&answer(status, &[]), &[], FIVE, now());
            assert!(matches!(verdict, Verdict::Slower(_)), "{status}: {verdict:?}");
        }
        let unavailable = judge(&answer(503, &[("retry-after", "7")]), &[], FIVE, now());
        assert!(matches!(unavailable, Verdict::Unreached(wait, _) if wait.as_secs() == 7));
        let gone = judge(&answer(410, &[]), &[], FIVE, now());
        assert!(matches!(gone, Verdict::Never { gone: true, .. }));
        let permanent = judge(&answer(404, &[]), &[401, 404], FIVE, now());
        assert!(matches!(permanent, Verdict::Never { gone: false, .. }));
    }

    #[test]
    fn retry_after_is_read_in_each_form_and_only_delays() {
        assert_eq!(wait(&["120"]), Some(120));
        assert_eq!(wait(&["Sun, 06 Nov 1994 08:51:37 GMT"]), Some(120));
        assert_eq!(wait(&["Sunday, 06-Nov-94 08:51:37 GMT"]), Some(120));
        assert_eq!(wait(&["Sun Nov  6 08:51:37 1994"]), Some(120));
        assert_eq!(wait(&["9999999999"]), Some(36_000));
        assert_eq!(wait(&["99999999999999999999999999"]), Some(36_000));
        assert_eq!(wait(&["Fri, 31 Dec 9999 23:59:59 GMT"]), Some(36_000));
        assert_eq!(wait(&["120", "120"]), Some(120));
        assert_eq!(wait(&["3"]), Some(5), "no sooner than the schedule, and no attempt either");
        for nonsense in
            ["0", "-5", "1.5", "soon", "", " ", "+7", "1e9", "Sun, 06 Nov 1994 08:40:37 GMT"]
        {
            assert_eq!(wait(&[nonsense]), None, "{nonsense}");
        }
        assert_eq!(wait(&["120", "60"]), None, "two that differ");
        assert!(matches!(
            judge(&answer(500, &[("retry-after", "120")]), &[], FIVE, now()),
            Verdict::Again(_)
        ));
    }

    #[test]
    fn a_date_is_held_against_the_clock_of_the_receiver() {
        let headers = [
            ("date", "Sun, 06 Nov 1994 09:49:37 GMT"),
            ("retry-after", "Sun, 06 Nov 1994 09:50:37 GMT"),
        ];
        let verdict = judge(&answer(429, &headers), &[], FIVE, now());
        assert!(matches!(verdict, Verdict::After(wait, _) if wait.as_secs() == 60), "{verdict:?}");
    }
}
