//! The steps and near misses in `postrider jobs show`.

use postrider::Payload;
use postrider::admin::{JobStep, NearMiss, StepChildren, StepKind};

use crate::cli::output::{
    Output, Table, counted, error_line, error_lines, safe, short, span, time, time_or_none,
};

/// The number of characters shown from a result. `--step` has the rest.
const RESULT_SHOWN: usize = 200;

pub(super) fn render(steps: &[JobStep], output: Output) -> String {
    let mut table =
        Table::new(output, &["STEP", "STATE", "STARTED", "TOOK", "DEADLINE", "DETAILS"]);
    for step in steps {
        table.row([
            step.name.clone(),
            step.state.as_str().to_owned(),
            time(step.started_at),
            step.duration_ms.map(span).unwrap_or_default(),
            time_or_none(step.deadline),
            details(step),
        ]);
    }
    table.fit_terminal().render("")
}

/// Renders one step with its whole result and error.
pub(super) fn render_one(step: &JobStep, output: Output) -> String {
    let event = step.event.as_ref();
    let payload = event.map(|event| match &event.payload {
        Payload::Json(data) => safe(data.get()),
        Payload::Bytes { content_type, body } => {
            format!("{} bytes of {}; --json has them", body.len(), safe(content_type))
        }
    });
    let result = step.result.as_ref().map(|result| safe(result.get()));

    output.fields(&[
        ("step", safe(&step.name)),
        ("state", output.word(step.state.as_str())),
        ("started", time(step.started_at)),
        ("took", step.duration_ms.map(span).unwrap_or_default()),
        ("deadline", time_or_none(step.deadline)),
        ("details", safe(&Vec::from_iter(circumstances(step)).join(", "))),
        ("error", error_lines(step.error.as_deref())),
        ("event", event.map(|it| format!("{}: {}", it.seq, it.event_type)).unwrap_or_default()),
        ("result", payload.or(result).unwrap_or_default()),
    ])
}

pub(super) fn near_misses(misses: &[NearMiss]) -> String {
    let line = |miss: &NearMiss| {
        safe(&format!("step {}, event {}: {}", miss.step, miss.event_seq, miss.sentence))
    };
    Vec::from_iter(misses.iter().map(line)).join("\n")
}

fn details(step: &JobStep) -> String {
    let error = step.error.as_deref().map(|error| error_line(error, RESULT_SHOWN));
    Vec::from_iter(circumstances(step).chain(error).chain(result(step))).join(", ")
}

/// Describes all of a step but its error and its result.
fn circumstances(step: &JobStep) -> impl Iterator<Item = String> {
    let lead = if step.kind == StepKind::Condition { "condition, checked after " } else { "" };
    let awaited = step.event_type.as_ref().zip(step.subject.as_ref());

    let sequel = if step.has_lost() { "lost a race" } else { "the handler went on" };

    let details = [
        awaited.map(|(types, subject)| {
            format!("{lead}{} about {subject}", types.replace(", ", " or "))
        }),
        step.without_tenant.then(|| "also without a tenant".to_owned()),
        step.filter.as_ref().map(|filter| format!("filter {}", short(filter, RESULT_SHOWN))),
        step.since.map(|since| format!("since {}", time(since))),
        step.checked_at.map(|at| format!("last checked {}", time(at))),
        step.children.as_ref().map(children),
        (step.failures > 0).then(|| counted(step.failures, "failed attempt")),
        step.is_handled.then(|| sequel.to_owned()),
    ];
    details.into_iter().flatten()
}

fn children(children: &StepChildren) -> String {
    let noun = if children.total == 1 { "child" } else { "children" };
    let mut parts = vec![format!("{} {noun}", children.total)];

    for (state, count, ids) in children.by_state() {
        let mut named = Vec::from_iter(ids.iter().map(ToString::to_string));
        if usize::try_from(count.at_least) != Ok(ids.len()) {
            named.push("…".to_owned());
        }
        parts.push(format!("{count} {state} (job {})", named.join(",")));
    }
    parts.join(", ")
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
