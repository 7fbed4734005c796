//! The table of steps in `postrider jobs show`.

use postrider::Payload;
use postrider::admin::JobStep;

use crate::cli::output::{Output, Table, short, span, time, time_or_none};

/// The number of characters shown from a result. `--json` has the rest.
const RESULT_SHOWN: usize = 200;

pub(super) fn render(steps: &[JobStep], output: Output) -> String {
    let mut table =
        Table::new(output, &["STEP", "STATE", "STARTED", "TOOK", "DEADLINE", "DETAILS"]);
    for step in steps {
        let awaited = step.event_type.as_ref().zip(step.subject.as_ref());
        let awaited = awaited.map(|(name, subject)| format!("{name} about {subject}"));
        let since = step.since.map(|since| format!("since {}", time(since)));
        let details = Vec::from_iter([awaited, since, result(step)].into_iter().flatten());
        table.row([
            step.name.clone(),
            step.state.as_str().to_owned(),
            time(step.started_at),
            step.duration_ms.map(span).unwrap_or_default(),
            time_or_none(step.deadline),
            details.join(", "),
        ]);
    }
    table.fit_terminal().render("")
}

fn result(step: &JobStep) -> Option<String> {
    if let Some(bytes) = step.omitted_bytes {
        return Some(format!("({bytes} bytes, not shown)"));
    }

    let Some(event) = &step.event else {
        return step.result.as_ref().map(|result| short(result.get(), RESULT_SHOWN));
    };
    let payload = match &event.payload {
        Payload::Json(data) => short(data.get(), RESULT_SHOWN),
        Payload::Bytes { content_type, body } => format!("{} bytes of {content_type}", body.len()),
    };
    Some(format!("event {}: {payload}", event.seq))
}
