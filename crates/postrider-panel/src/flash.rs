//! Flash messages: an action redirects with a code, and the next page shows its message.
//!
//! Unknown codes are ignored. Invariant: text from the URL is never displayed, so a crafted link
//! cannot inject a message.

use axum::http::StatusCode;
use axum::http::header::LOCATION;
use axum::response::{IntoResponse as _, Response};

/// The codes and their messages.
const MESSAGES: &[(&str, &str)] = &[
    ("requeued", "The event was requeued with its attempts reset."),
    ("skipped", "The event was skipped and will not be delivered."),
    ("not-poisoned", "Nothing was changed: the event is no longer failing or poisoned."),
    ("due-now", "The job is due now."),
    ("was-due", "Nothing was changed: the job was already due."),
    ("revived", "The job is pending again, with a full set of attempts."),
    ("from-step", "The job is due now. The chosen step and all later ones will run again."),
    ("conflict", "Nothing was changed: the job is running or completed."),
    ("event-gone", "Nothing was changed: the payload has expired or was erased."),
    ("subscription-deleted", "Nothing was changed: the job's subscription was deleted."),
    ("cancelled", "The job was cancelled and will not run."),
    (
        "asked-to-stop",
        "The job is running. Its worker was asked to stop it, which takes a few seconds.",
    ),
    ("already-finished", "Nothing was changed: the job has already finished."),
    ("allowed", "The job may go on, and is due now."),
    ("not-held", "Nothing was changed: the job is not held."),
    ("group-cancelled", "The group was cancelled. Its running jobs were asked to stop."),
    ("group-finished", "Nothing was changed: the group has already finished."),
    ("jobs-retried", "The selected jobs are due now."),
    ("jobs-cancelled", "The selected jobs were cancelled, or asked to stop."),
    ("jobs-deleted", "The selected jobs were deleted."),
    ("some-jobs", "Only some selected jobs were changed: the rest are in use or not eligible."),
    ("no-jobs", "Nothing was changed: the selected jobs are in use or not eligible."),
    ("none-selected", "Nothing was changed: select some jobs first."),
    ("trying", "The waiting deliveries are being tried now."),
    ("none-waiting", "No delivery is waiting. Send a test to check the receiver."),
    ("run", "A job was enqueued outside the schedule."),
    ("kind-gone", "Nothing was enqueued: the job kind was deleted."),
    ("declared", "The settings were saved."),
    ("retention", "The rules were changed. Engines apply them within minutes."),
    ("paused", "Paused."),
    ("resumed", "Resumed."),
    ("schedule-deleted", "The schedule was deleted. The jobs that it has enqueued stay."),
    ("limited", "The limit was set. Workers apply it within a few seconds."),
    ("unlimited", "The limit was removed. Each worker still keeps its own."),
    ("released", "The key was released."),
    ("skipped-late", "The key was released, but its job had started again and may complete."),
    ("enabled", "The endpoint was enabled. Missed events are not resent automatically."),
    ("disabled", "The endpoint was disabled, and its waiting deliveries were discarded."),
    ("changed", "The endpoint was updated. Waiting deliveries use the new settings."),
    ("deleted", "The endpoint was deleted."),
    ("source-deleted", "The source was deleted."),
    ("sent-now", "The delivery is due now."),
    ("sent-again", "The event will be sent again as a new delivery."),
    (
        "not-wanted",
        "Nothing was sent: the endpoint is disabled or no longer matches, or the event was erased.",
    ),
    ("delivery-kind-gone", "Nothing was sent: the job kind of this delivery was deleted."),
    ("is-running", "Nothing was changed: the delivery is running."),
    ("subscribed", "The subscription was created. Events fanned out earlier do not reach it."),
    ("backfilling", "The subscription was created. It receives past events first, then live ones."),
    ("replay-started", "The replay was started."),
    ("replay-paused", "The replay was paused. The jobs that it has created still run."),
    ("replay-cancelled", "The replay was cancelled."),
    ("replay-finished", "Nothing was changed: the replay has already ended."),
    ("signed-out", "The person's sessions were ended."),
    ("limits", "The thresholds were saved and apply to every process."),
];

/// Returns the message for a code.
pub(super) fn message(code: &str) -> Option<&'static str> {
    MESSAGES.iter().find(|(known, _)| *known == code).map(|(_, message)| *message)
}

/// Redirects to `path`, which then shows the message for `code`.
pub(super) fn redirect(path: &str, code: &'static str) -> Response {
    debug_assert!(message(code).is_some(), "`{code}` has no message");
    let separator = if path.contains('?') { '&' } else { '?' };
    let next = format!("{path}{separator}did={code}");
    (StatusCode::SEE_OTHER, [(LOCATION, next.into_bytes())]).into_response()
}
