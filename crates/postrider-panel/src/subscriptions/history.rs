//! The charts of a subscription or job kind.

use maud::{Markup, html};
use postrider::admin::SubscriptionRate;

use crate::chart::{Chart, Line, Span, Style};
use crate::display;

/// Renders the four charts, with the switch between the spans of the page at `path`.
pub(super) fn view(path: &str, span: Span, rates: &[SubscriptionRate]) -> Markup {
    let times: Vec<_> = rates.iter().map(|rate| rate.at).collect();
    let line = |name, value: fn(&SubscriptionRate) -> Option<f64>| Line {
        name,
        values: rates.iter().map(value).collect(),
    };
    let chart =
        |title, style, lines| Chart { title, unit: "", times: &times, lines }.render_as(style);

    html! { section {
        div .head {
            h2 { "Over time" }
            @if let [first, second, ..] = times[..] { span .note {
                "in steps of "
                (display::many((second - first).whole_minutes(), "minute", "minutes"))
                ", UTC"
            } }
            (span.links(path))
        }
        div #charts .charts data-live {
            (chart("Jobs per second", Style::Numbers,
                vec![line("completed", |rate| rate.completed_per_s)]))
            (chart("Lag", Style::Durations,
                vec![line("longest wait", |rate| Some(rate.lag_ms? as f64))]))
            (chart("Duration of attempts", Style::Durations, vec![
                line("mean", |rate| rate.mean_ms),
                line("longest", |rate| rate.longest_ms)]))
            (chart("Errors", Style::Failures, vec![
                line("failed attempts", |rate| Some(rate.failed? as f64)),
                line("discarded", |rate| Some(rate.discarded? as f64))]))
        }
    } }
}

/// Renders the tile with the jobs that were completed in the span. That is a lower bound, because
/// a killed process loses its last counts.
pub(super) fn completed(span: Span, rates: &[SubscriptionRate]) -> Markup {
    let jobs = rates.iter().filter_map(|rate| rate.completed).reduce(i64::saturating_add);

    let name = match span {
        Span::Hour => "hour",
        Span::Day => "day",
        Span::Week => "week",
    };
    let text = match jobs {
        Some(jobs @ ..1_000_000) => display::number(jobs),
        _ => Style::Numbers.format(jobs.map(|jobs| jobs as f64)),
    };
    html! { div .paper { dt { "Completed, last " (name) } dd {
        @if jobs > Some(0) { span .small { "at least " } }
        span .big { (text) }
    } } }
}
