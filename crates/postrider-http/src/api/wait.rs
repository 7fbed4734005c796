//! The `wait` parameter, with which a request waits for an outcome.

use std::time::Duration;

use postrider::{Awaited, Error};

use crate::Problem;

/// The log target, which log filters refer to.
const LOG: &str = "postrider::api::events";

/// The longest wait, in seconds. It is shorter than the request timeout.
pub(super) const MAX_S: u64 = 30;

/// Checks the parameter. A request without it does not wait.
pub(super) fn timeout(seconds: Option<u64>) -> Result<Duration, Problem> {
    match seconds.unwrap_or(0) {
        seconds @ ..=MAX_S => Ok(Duration::from_secs(seconds)),
        _ => Err(Problem::invalid("wait", format!("wait: at most {MAX_S} seconds"))),
    }
}

/// Returns the result of a wait, and only logs a failure. The event or job already exists, so
/// failing the request would make a retrying client create a duplicate.
pub(super) fn result<T>(ended: Result<Awaited<T>, Error>) -> Option<Awaited<T>> {
    let log = |error: &Error| {
        postrider::log_rarely!(
            warn, cause = error,
            target: LOG, %error, "waiting failed; responding without the result"
        );
    };
    ended.inspect_err(log).ok()
}
