//! Decides when a token that a receiver refuses is replaced.
//!
//! Providers ration and bill tokens, and a receiver may refuse some requests whatever their token.
//! A revoked token must still be replaced soon. So replacements are separated by a growing pause,
//! and a 403, which is usually about the request, counts for less than a 401. A token that has
//! worked and then gets only 401s has ended early; a new one will help, so the pause starts anew.

use std::time::Duration;

use tokio::time::Instant;

/// The pause after a replacement, which doubles with each further one.
const PAUSE_MIN: Duration = Duration::from_secs(10);
const PAUSE_MAX: Duration = Duration::from_mins(5);
/// After this long without a replacement, earlier ones no longer count.
const FORGOTTEN_AFTER: Duration = Duration::from_hours(1);
/// How long a receiver must refuse every request for a 403 to suggest a revoked token.
const FORBIDDEN_MIN: Duration = Duration::from_mins(1);

/// What receivers have answered to the tokens of one client.
#[derive(Default)]
pub(super) struct Refusals {
    /// The time of the last replacement, and the pause that follows it.
    replaced: Option<(Instant, Duration)>,
    /// The first refusal since the last replacement or accepted request.
    refused_since: Option<Instant>,
    /// Whether a request was accepted since the last replacement.
    has_worked: bool,
    /// Whether a request got a 401 since the last replacement.
    was_unauthorized: bool,
    /// Whether a request was accepted after a 401, which shows that the token was not the cause.
    has_recovered: bool,
}

impl Refusals {
    /// Notes the status that the current token got, and returns whether to replace the token.
    pub(super) fn replaces(&mut self, status: u16, now: Instant) -> bool {
        if !matches!(status, 401 | 403) {
            if status < 300 {
                self.refused_since = None;
                self.has_worked = true;
                self.has_recovered = self.was_unauthorized;
            }
            return false;
        }

        self.was_unauthorized |= status == 401;
        let refused_for = now - *self.refused_since.get_or_insert(now);
        let seems_revoked = status == 401 || refused_for >= FORBIDDEN_MIN;
        let has_ended =
            status == 401 && self.has_worked && (!self.has_recovered || refused_for >= PAUSE_MIN);

        let pause = match self.replaced.filter(|(at, _)| now - *at < FORGOTTEN_AFTER) {
            // The first refusal replaces the token even if it is a single 403, because the provider
            // may have granted more rights, which only a new token carries.
            None => PAUSE_MIN,
            Some((at, _)) if has_ended && now - at >= PAUSE_MIN => PAUSE_MIN,
            Some((at, pause)) if seems_revoked && now - at >= pause => (pause * 2).min(PAUSE_MAX),
            Some(_) => return false,
        };
        *self = Self { replaced: Some((now, pause)), ..Self::default() };
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds at which a token is replaced, with one request a second for two hours.
    fn replacements(status_at: impl Fn(u64) -> u16) -> Vec<u64> {
        let start = Instant::now();
        let mut refusals = Refusals::default();
        let replaces = |second: &u64| {
            refusals.replaces(status_at(*second), start + Duration::from_secs(*second))
        };
        (0..7200).filter(replaces).collect()
    }

    fn every_fourth_forbidden(second: u64) -> u16 {
        if second.is_multiple_of(4) { 403 } else { 200 }
    }

    #[test]
    fn a_token_that_works_between_403s_is_replaced_once_an_hour() {
        assert_eq!(replacements(every_fourth_forbidden), [0, 3600]);
    }

    #[test]
    fn constant_refusals_replace_a_token_ever_more_rarely() {
        assert_eq!(replacements(|_| 401)[..8], [0, 10, 30, 70, 150, 310, 610, 910]);
        assert_eq!(replacements(|_| 403)[..7], [0, 61, 122, 183, 263, 423, 723]);
    }

    #[test]
    fn a_token_that_is_revoked_amid_403s_is_replaced_soon() {
        for (status, replaced_at) in [(401, 102), (403, 162)] {
            let status_at = |at| if at < 102 { every_fourth_forbidden(at) } else { status };
            assert_eq!(replacements(status_at)[..2], [0, replaced_at]);
        }
    }

    #[test]
    fn tokens_that_work_and_end_early_are_replaced_at_once() {
        let status_at = |second: u64| if second.is_multiple_of(60) { 401 } else { 200 };
        assert_eq!(replacements(status_at), Vec::from_iter((0..7200).step_by(60)));
    }

    #[test]
    fn a_token_that_works_between_401s_is_replaced_ever_more_rarely() {
        let status_at = |second: u64| if second.is_multiple_of(2) { 401 } else { 200 };
        assert_eq!(replacements(status_at)[..8], [0, 10, 30, 70, 150, 310, 610, 910]);
    }
}
