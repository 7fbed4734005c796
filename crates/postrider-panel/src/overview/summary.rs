//! The answer to "is everything arriving?", and the four figures behind it.

use maud::{Markup, html};
use postrider::admin::{Attention, Count, JobTotals, Overview, Rate, SubscriptionInfo};

use super::flow::{Flow, Tone, missing_relay};
use crate::attention::LATE_MS;
use crate::parts::prose;
use crate::{attention, display};

/// The state of the whole instance.
pub(super) struct Summary<'a> {
    pub(super) overview: &'a Overview,
    pub(super) attention: &'a Attention,
    pub(super) subscriptions: &'a [SubscriptionInfo],
    pub(super) flows: &'a [Flow<'a>],
    pub(super) totals: &'a JobTotals,
    /// The rates of the last minute.
    pub(super) recent: &'a [Rate],
}

impl Summary<'_> {
    pub(super) fn render(&self) -> Markup {
        let (tone, answer, reason) = self.verdict();
        let sign = match tone {
            Tone::Idle => "M3 8h10",
            Tone::Good => "m3 8.5 3.5 3.5L13 4.5",
            Tone::Busy | Tone::Bad => "M8 2.5V9m0 4v.1",
        };
        html! {
            div #verdict class=(tone.class()) data-live {
                svg viewBox="0 0 16 16" aria-hidden="true" { path d=(sign) {} }
                h2 { (answer) }
                p { (prose(&reason)) }
            }
            section #numbers data-live aria-label="Summary" { dl .tiles {
                (self.flowing()) (self.due()) (self.running()) (self.failing())
            } }
        }
    }

    /// Returns the worst thing that is true, and the reason.
    fn verdict(&self) -> (Tone, &'static str, String) {
        const STOPPED: &str = "Not everything is arriving";
        const DELAYED: &str = "Some work is delayed";
        let Self { overview, totals, .. } = self;
        if let Some(answer) = missing_relay(overview) {
            let reason = "Events are not being delivered. Start one: `postrider serve`";
            return (Tone::Bad, answer, reason.to_owned());
        }

        let concerns = &self.attention.items;
        if let Some(tone) = concerns.iter().map(|concern| Tone::of(concern.kind)).max() {
            let problems = counted(attention::count(concerns), "problem", "problems");
            let reason = match attention::by_cause(concerns).count() {
                1 => format!("{}: {problems}.", attention::title(concerns[0].kind)),
                causes => format!("{problems} with {causes} causes."),
            };
            let answer = if tone == Tone::Bad { STOPPED } else { "Something needs attention" };
            return (tone, answer, reason);
        }

        if let Some(flow) = self.flows.iter().find(|flow| flow.tone > Tone::Good) {
            return (flow.tone, DELAYED, format!("{}: {}.", flow.info.declared.name, flow.trouble));
        }

        if let Some(ms) = overview.owed_age_ms.filter(|ms| *ms >= LATE_MS) {
            return (Tone::Busy, DELAYED, format!("An event has waited {}.", display::span(ms)));
        }
        if totals.retryable.at_least + overview.failing.at_least > 0 {
            return (Tone::Busy, DELAYED, "It has failed, and will be retried.".to_owned());
        }

        if totals.discarded.at_least > 0 {
            let jobs = counted(totals.discarded, "job was", "jobs were");
            return (Tone::Good, "New work is arriving", format!("{jobs} discarded earlier."));
        }
        if !totals.retryable.exact {
            let reason = "Too many jobs are scheduled to tell whether some wait for a retry.";
            return (Tone::Good, "New work is arriving", reason.to_owned());
        }

        if self.flows.is_empty() {
            let reason = "There is no subscription, endpoint or job kind.";
            return (Tone::Idle, "Nothing to deliver yet", reason.to_owned());
        }
        (Tone::Good, "Everything is arriving", "Nothing is late, paused or failing.".to_owned())
    }

    fn flowing(&self) -> Markup {
        let mean = |value: fn(&Rate) -> Option<f64>| {
            let known: Vec<f64> = self.recent.iter().filter_map(value).collect();
            (!known.is_empty())
                .then(|| display::rate(known.iter().sum::<f64>() / known.len() as f64))
        };
        let note = html! { @if let Some(events) = mean(|rate| rate.recorded_per_s) {
            a href="/events" { (events) " events/s" } " recorded"
        } @else { "not measured yet" } };

        let jobs = mean(|rate| rate.completed_per_s).unwrap_or_else(|| "–".to_owned());
        tile(
            "Flowing",
            Tone::Idle,
            "/jobs?state=completed",
            &Figure { number: jobs, unit: "jobs/s" },
            &note,
        )
    }

    fn due(&self) -> Markup {
        let lags = self.subscriptions.iter().map(|info| info.lag);
        let oldest = lags.filter_map(|lag| lag.oldest_age_ms).max();
        let oldest = oldest.max(self.overview.owed_age_ms);
        let note = html! {
            @if let Some(ms) = oldest { "longest wait " (display::span(ms)) }
            @else { "none is due" }
            (events(self.overview.owed, "owed", "new"))
        };
        let tone = if oldest >= Some(LATE_MS) { Tone::Busy } else { Tone::Idle };

        tile("Due", tone, "/jobs?state=pending", &jobs(self.totals.due), &note)
    }

    fn running(&self) -> Markup {
        let note = html! { a href="/workers" { "see the workers" } };
        tile("Running", Tone::Idle, "/jobs?state=running", &jobs(self.totals.running), &note)
    }

    fn failing(&self) -> Markup {
        const RETRYABLE: &str = "/jobs?state=retryable";
        const DISCARDED: &str = "/jobs?state=discarded";
        let JobTotals { retryable, discarded, .. } = *self.totals;
        let note = html! {
            a href=(RETRYABLE) { (display::count(retryable)) "\u{a0}to\u{a0}retry" } ", "
            a href=(DISCARDED) { (display::count(discarded)) "\u{a0}discarded" }
            (events(self.overview.failing, "failing", "failing"))
            (events(self.overview.poisoned, "poisoned", "poisoned"))
        };

        let (tone, path) = match (retryable.at_least, discarded.at_least) {
            (0, 0) => (Tone::Idle, RETRYABLE),
            (_, 0) => (Tone::Busy, RETRYABLE),
            _ => (Tone::Bad, DISCARDED),
        };
        let tone =
            tone.max(match (self.overview.failing.at_least, self.overview.poisoned.at_least) {
                (0, 0) => Tone::Idle,
                (_, 0) => Tone::Busy,
                _ => Tone::Bad,
            });

        tile("Failing", tone, path, &jobs([retryable, discarded].into_iter().sum()), &note)
    }
}

fn noun<'a>(count: Count, one: &'a str, more: &'a str) -> &'a str {
    if count.exact && count.at_least == 1 { one } else { more }
}

fn counted(count: Count, one: &str, more: &str) -> String {
    format!("{} {}", display::count(count), noun(count, one, more))
}

/// The large number of a tile.
struct Figure {
    number: String,
    unit: &'static str,
}

fn jobs(count: Count) -> Figure {
    Figure { number: display::count(count), unit: noun(count, "job", "jobs") }
}

/// Continues a note with the events in `state`, which have no jobs yet, if there are any.
fn events(count: Count, state: &str, adjective: &str) -> Markup {
    html! { @if count.at_least > 0 { "; " a href={ "/events?state=" (state) } {
        (display::count(count)) "\u{a0}" (adjective) "\u{a0}" (noun(count, "event", "events"))
    } } }
}

fn tile(name: &str, tone: Tone, path: &str, figure: &Figure, note: &Markup) -> Markup {
    let Figure { number, unit } = figure;
    html! { div .paper .(tone.class()) {
        dt { (name) }
        dd { span .big { a href=(path) { (number) } } " " span .unit { (unit) }
            div .small { (note) } }
    } }
}
