//! The handler of the guilty jobs of the load `neighbours`.

use std::time::Duration;

use postrider::Job;
use serde_json::json;

use super::report;

/// How long `block` stalls its thread: longer than the timeout of healthy jobs, and shorter than a
/// lease.
const BLOCK: Duration = Duration::from_secs(12);

/// Commits the misdeed that the job names, and then hangs.
pub(super) async fn misbehave(job: Job<String>) {
    report(json!({ "misdeed": job.arguments }));
    match job.arguments.as_str() {
        // `resume_unwind` logs no panic message, which the driver would take for a crash.
        "throw" => std::panic::resume_unwind(Box::new("thrown on purpose")),
        "block" => std::thread::sleep(BLOCK),
        "abort" => std::process::abort(),
        "exit" => std::process::exit(3),
        _ => {}
    }
    std::future::pending::<()>().await;
}
