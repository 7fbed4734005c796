//! The text form of a delivery: its attempts, and the latest request and response in full.

use postrider::Payload;
use postrider::admin::{JobDetail, JobView};
use postrider::webhook::{AttemptReport, Endpoints};

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::jobs::WithWait;
use crate::cli::output::{Output, Table, error_line, error_lines, safe, short, span, time_or_none};

/// The number of characters shown from a payload or response body.
const BODY_SHOWN: usize = 2_000;

pub(super) async fn run(id: i64, endpoints: &Endpoints, context: &Context) -> Result<(), Failure> {
    let detail = endpoints.delivery(id).await?;
    let endpoint = detail.key.as_deref().and_then(|key| key.parse().ok()).unwrap_or_default();
    let url = match endpoints.get(endpoint).await {
        Ok(endpoint) => endpoint.url,
        Err(error) if error.kind() == postrider::ErrorKind::NotFound => "(deleted)".to_owned(),
        Err(error) => return Err(error.into()),
    };

    let shown = WithWait { job: detail, waiting: endpoints.waiting(&[id]).await?.remove(&id) };
    let output = context.output;
    output.print(&shown, |WithWait { job, waiting }| {
        let next = waiting.as_ref().map_or("", |waiting| &waiting.sentence);
        fields(job, &url, next, output) + &attempts(job, output)
    })?;
    Ok(())
}

fn fields(detail: &JobDetail, url: &str, next: &str, output: Output) -> String {
    let job = &detail.summary;
    let text = |value: &Option<String>| safe(value.as_deref().unwrap_or_default());
    let data = detail.event.as_ref().map(|event| match &event.payload {
        Payload::Json(json) => short(json.get(), BODY_SHOWN),
        Payload::Bytes { content_type, body } => format!("{} bytes of {content_type}", body.len()),
    });

    output.fields(&[
        ("delivery", job.id.to_string()),
        ("state", output.word(job.state.as_str())),
        (
            "error",
            if job.state == JobView::Completed {
                String::new()
            } else {
                error_lines(job.last_error.as_deref())
            },
        ),
        ("waiting", safe(next)),
        ("endpoint", text(&detail.key)),
        ("url", safe(url)),
        ("tenant", safe(&job.tenant)),
        ("event", job.event_id.map_or_else(|| "(expired)".to_owned(), |id| id.to_string())),
        ("type", text(&job.event_type)),
        ("subject", text(&job.subject)),
        ("data", text(&data)),
        ("origin", job.origin.clone()),
        ("attempts", format!("{} of {}", job.attempt, job.attempts_max)),
        ("finished", time_or_none(job.finished_at)),
    ])
}

fn attempts(detail: &JobDetail, output: Output) -> String {
    let mut table =
        Table::new(output, &["ATTEMPT", "OUTCOME", "STATUS", "TOOK", "STARTED", "ERROR"]);

    let mut latest = None;
    for attempt in &detail.attempts {
        let report = AttemptReport::of(attempt);
        let status = report.as_ref().and_then(|report| report.status);
        table.row([
            attempt.attempt.to_string(),
            attempt.outcome.clone(),
            status.map(|status| status.to_string()).unwrap_or_default(),
            report.as_ref().map(|report| span(report.took_ms)).unwrap_or_default(),
            time_or_none(attempt.started_at),
            error_line(attempt.error.as_deref().unwrap_or_default(), 200),
        ]);
        latest = report.or(latest);
    }

    let exchange = latest.as_ref().map(exchange).unwrap_or_default();
    format!("\n{}{exchange}", table.render("no attempts"))
}

/// Renders a request and its response. Every line is prefixed, so a response cannot imitate other
/// output.
fn exchange(report: &AttemptReport) -> String {
    let mut lines = vec![String::new(), format!("> POST {}", report.url)];
    lines.extend(report.request.iter().map(|(name, value)| format!("> {name}: {value}")));

    lines.push(String::new());

    lines.push(match report.status {
        Some(status) => format!("< {status}"),
        None => format!("no response: {}", report.failure.as_deref().unwrap_or("cause unknown")),
    });
    lines.extend(report.response.iter().map(|(name, value)| format!("< {name}: {value}")));

    let body = short(&report.body, BODY_SHOWN);
    if !body.is_empty() {
        lines.push("<".to_owned());
        lines.extend(body.lines().map(|line| format!("< {line}")));
    }
    if report.body_is_cut || body != report.body {
        lines.push("the body is truncated".to_owned());
    }

    lines.iter().map(|line| safe(line) + "\n").collect()
}
