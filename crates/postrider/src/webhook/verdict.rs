//! Classifies a receiver's response, and decides when to retry.
//!
//! Only 2xx is a success. `Retry-After` can delay a retry by up to [`RETRY_AFTER_MAX`], but nothing
//! makes a retry happen earlier than scheduled.

use std::time::{Duration, SystemTime};

use postrider_http_client::{Answer, Failure, FailureKind, HeaderMap};

use super::health::SLOW_DOWN;

/// The longest wait that a receiver may ask for.
pub(crate) const RETRY_AFTER_MAX: Duration = Duration::from_secs(10 * 60 * 60);

/// What to do with a delivery after an attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The receiver accepted the delivery.
    Delivered,
    /// Retry on schedule.
    Retry(String),
    /// The receiver is overloaded: retry on schedule, and briefly delay its other deliveries.
    Overloaded(String),
    /// The receiver is unreachable, which uses no attempt: retry on schedule, but not before this
    /// delay. Its other deliveries wait just as long.
    Unreachable(Duration, String),
    /// Retry after the delay that the receiver requested, but no earlier than scheduled. Uses no
    /// attempt, unless this has gone on for too long.
    After(Duration, String),
    /// Do not retry. `gone` means that the receiver wants no more webhooks at all.
    Never { error: String, gone: bool },
}

/// Classifies the result of a request. `permanent` lists the statuses that must not be retried;
/// `scheduled` is the longest delay that the retry schedule allows for this attempt.
pub(crate) fn judge(
    result: &Result<Answer, Failure>,
    permanent: &[i16],
    scheduled: Duration,
    now: SystemTime,
) -> Verdict {
    let response = match result {
        Ok(response) => response,
        Err(failure) if failure.kind() == FailureKind::Blocked => {
            return Verdict::Never { error: failure.to_string(), gone: false };
        }
        Err(failure) => {
            let error = failure.to_string();
            return match failure.kind() {
                FailureKind::Unresolved | FailureKind::Unreachable | FailureKind::Tls => {
                    Verdict::Unreachable(Duration::ZERO, error)
                }
                _ => Verdict::Retry(error),
            };
        }
    };

    let error = || format!("the receiver returned {}", response.status);
    match response.status {
        200..=299 => Verdict::Delivered,
        410 => Verdict::Never { error: error(), gone: true },
        status if permanent.iter().any(|code| u16::try_from(*code) == Ok(status)) => {
            Verdict::Never { error: error(), gone: false }
        }
        300..=399 => Verdict::Retry(format!("{}: redirects are not followed", error())),
        // The application never saw the event: a 503 comes from a proxy or a server starting up.
        503 => {
            Verdict::Unreachable(retry_after(&response.headers, now).unwrap_or(SLOW_DOWN), error())
        }
        429 => match retry_after(&response.headers, now) {
            Some(wait) => Verdict::After(wait.max(scheduled).min(RETRY_AFTER_MAX), error()),
            None => Verdict::Overloaded(error()),
        },
        502 | 504 => Verdict::Overloaded(error()),
        _ => Verdict::Retry(error()),
    }
}

/// Returns whether the response has a `Retry-After` that [`judge`] honours.
pub(crate) fn has_retry_after(result: &Result<Answer, Failure>, now: SystemTime) -> bool {
    result.as_ref().is_ok_and(|response| {
        matches!(response.status, 429 | 503) && retry_after(&response.headers, now).is_some()
    })
}

/// Parses `Retry-After`, capped at [`RETRY_AFTER_MAX`]. A date is compared with the response's
/// `Date` header, if present. Returns `None` for a malformed value, a time in the past, or
/// conflicting headers.
fn retry_after(headers: &HeaderMap, now: SystemTime) -> Option<Duration> {
    let mut values = headers.get_all("retry-after").iter();
    let text = values.next()?.to_str().ok()?.trim();
    if values.any(|other| other.as_bytes().trim_ascii() != text.as_bytes()) {
        return None;
    }

    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let wait = if is_number {
        // Treat overflow as a very long delay.
        Duration::from_secs(text.parse().unwrap_or(u64::MAX))
    } else {
        let until = httpdate::parse_http_date(text).ok()?;
        let date = headers.get("date").and_then(|date| date.to_str().ok());
        let receiver_now = date.and_then(|date| httpdate::parse_http_date(date).ok());
        until.duration_since(receiver_now.unwrap_or(now)).ok()?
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

    fn response(status: u16, headers: &[(&'static str, &str)]) -> Result<Answer, Failure> {
        let headers = headers.iter().map(|(name, value)| {
            (name.parse().expect("a name"), value.as_bytes().try_into().expect("a value"))
        });
        // Collecting would keep only the last value of each header.
        let mut map = HeaderMap::new();
        headers.for_each(|(name, value): (postrider_http_client::HeaderName, _)| {
            map.append(name, value);
        });
        Ok(Answer { status, headers: map, body: Vec::new(), is_cut: false })
    }

    fn wait(values: &[&str]) -> Option<u64> {
        let headers: Vec<_> = values.iter().map(|value| ("retry-after", *value)).collect();
        match judge(&response(429, &headers), &[], FIVE, now()) {
            Verdict::After(wait, _) => Some(wait.as_secs()),
            Verdict::Overloaded(_) => None,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn statuses_mean_what_the_standard_says() {
        for status in [200, 201, 202, 204, 299] {
            assert_eq!(judge(&response(status, &[]), &[], FIVE, now()), Verdict::Delivered);
        }
        for status in [101, 300, 301, 302, 303, 307, 308, 400, 401, 404, 500, 999] {
            let verdict = judge(&response(status, &[]), &[], FIVE, now());
            assert!(matches!(verdict, Verdict::Retry(_)), "{status}: {verdict:?}");
        }
        for status in [429, 502, 504] {
            let verdict = judge(&response(status, &[]), &[], FIVE, now());
            assert!(matches!(verdict, Verdict::Overloaded(_)), "{status}: {verdict:?}");
        }
        let unavailable = judge(&response(503, &[("retry-after", "7")]), &[], FIVE, now());
        assert!(matches!(unavailable, Verdict::Unreachable(wait, _) if wait.as_secs() == 7));
        let gone = judge(&response(410, &[]), &[], FIVE, now());
        assert!(matches!(gone, Verdict::Never { gone: true, .. }));
        let permanent = judge(&response(404, &[]), &[401, 404], FIVE, now());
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
            judge(&response(500, &[("retry-after", "120")]), &[], FIVE, now()),
            Verdict::Retry(_)
        ));
    }

    #[test]
    fn a_date_is_compared_with_the_receivers_clock() {
        let headers = [
            ("date", "Sun, 06 Nov 1994 09:49:37 GMT"),
            ("retry-after", "Sun, 06 Nov 1994 09:50:37 GMT"),
        ];
        let verdict = judge(&response(429, &headers), &[], FIVE, now());
        assert!(matches!(verdict, Verdict::After(wait, _) if wait.as_secs() == 60), "{verdict:?}");
    }

    #[test]
    fn fuzzed_retry_after_headers_give_a_bounded_delay() {
        let examples = ["120", "Sun, 06 Nov 1994 08:51:37 GMT", "Sunday, 06-Nov-94 08:51:37 GMT"];
        postrider_fuzz::text(&examples, &|text| {
            if !text.contains(char::is_control) {
                assert!(wait(&[text]).is_none_or(|seconds| (5..=36_000).contains(&seconds)));
            }
        });
    }
}
