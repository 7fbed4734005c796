//! Charts rendered on the server as SVG, with a text alternative.
//!
//! Invariant: an unknown value is drawn as a gap, not as zero.

use std::fmt::Write as _;

use maud::{Markup, html};
use time::OffsetDateTime;

use super::display;

/// The size of the view box, which is stretched to fit its container.
const WIDTH: f64 = 600.0;
const HEIGHT: f64 = 92.0;

/// One line of a chart.
pub(super) struct Line {
    /// The label in the legend.
    pub(super) name: &'static str,
    /// Its values, one for each time.
    pub(super) values: Vec<Option<f64>>,
}

/// A chart over time.
pub(super) struct Chart<'a> {
    pub(super) title: &'static str,
    /// The suffix for values, such as ` per second`.
    pub(super) unit: &'static str,
    pub(super) times: &'a [OffsetDateTime],
    pub(super) lines: Vec<Line>,
}

/// Rounds up to a number that makes a readable scale.
fn round_up(value: f64) -> f64 {
    if value <= 0.0 {
        return 1.0;
    }
    let power = 10_f64.powf(value.log10().floor());
    let steps = [1.0, 2.0, 5.0, 10.0];
    steps.into_iter().map(|step| step * power).find(|top| *top >= value).unwrap_or(value)
}

impl Chart<'_> {
    /// Renders the chart with its title and axes.
    pub(super) fn render(&self) -> Markup {
        let peak = self.lines.iter().flat_map(|line| &line.values).flatten().copied();
        let top = round_up(peak.fold(0.0, f64::max));
        let classes = ["a", "b"];
        html! {
            figure .paper {
                figcaption {
                    h3 .unseen { (self.title) }
                    strong aria-hidden="true" { (self.title) }
                    span .key { @for (line, class) in self.lines.iter().zip(classes) {
                        span class=(class) { (line.name) " " (display::rate(last(line))) }
                    } }
                }
                div .plot {
                    svg viewBox=(format!("0 0 {WIDTH} {HEIGHT}")) preserveAspectRatio="none"
                        role="img" aria-label=(self.describe()) {
                        @for part in [0.0, 0.5, 1.0] {
                            @let y = 1.0 + (HEIGHT - 2.0) * part;
                            line .grid x1="0" x2=(WIDTH) y1=(y) y2=(y) {}
                        }
                        @for (line, class) in self.lines.iter().zip(classes) {
                            @let (stroke, area) = self.paths(line, top);
                            path class=(format!("area {class}")) d=(area) {}
                            path class=(format!("line {class}")) d=(stroke) {}
                        }
                    }
                    div .scale aria-hidden="true" {
                        span { (display::rate(top)) }
                        span { (display::rate(top / 2.0)) }
                        span { "0" }
                    }
                    div .times aria-hidden="true" {
                        @for at in [self.times.first(), self.times.last()] {
                        span { @if let Some(at) = at { (self.time(*at)) } }
                    } }
                }
            }
        }
    }

    fn time(&self, at: OffsetDateTime) -> String {
        let all = self.times.first().zip(self.times.last());
        let is_long = all.is_some_and(|(first, last)| *last - *first > time::Duration::hours(23));
        if is_long { display::day(at) } else { display::clock(at) }
    }

    /// Describes the chart for screen readers.
    fn describe(&self) -> String {
        let mut text = format!("{}.", self.title);
        for line in &self.lines {
            let peak = line.values.iter().flatten().copied().fold(0.0, f64::max);
            let (last, peak) = (display::rate(last(line)), display::rate(peak));
            let (name, unit) = (line.name, self.unit);
            // Writing to a `String` cannot fail.
            let _ = write!(text, " {name}: latest {last}{unit}, peak {peak}{unit}.");
        }
        text
    }

    /// Builds the SVG paths of a line and the area below it, with gaps for unknown values.
    fn paths(&self, line: &Line, top: f64) -> (String, String) {
        let (mut stroke, mut area) = (String::new(), String::new());
        let points: Vec<Option<(f64, f64)>> = self
            .times
            .iter()
            .zip(&line.values)
            .map(|(at, value)| {
                let y = HEIGHT - 1.0 - (HEIGHT - 2.0) * (*value)? / top;
                Some((self.position(*at) * WIDTH, y))
            })
            .collect();
        for run in points.split(Option::is_none) {
            let run: Vec<(f64, f64)> = run.iter().flatten().copied().collect();
            let (Some(first), Some(end)) = (run.first(), run.last()) else { continue };
            let mut steps = String::new();
            for (x, y) in &run {
                let _ = write!(steps, "L{x:.0} {y:.1}");
            }
            let _ = write!(stroke, "M{:.0} {:.1}{steps}", first.0, first.1);
            let _ = write!(area, "M{:.0} {HEIGHT}{steps}L{:.0} {HEIGHT}Z", first.0, end.0);
        }
        (stroke, area)
    }

    /// Returns a time's position on the x axis, from 0 to 1.
    fn position(&self, at: OffsetDateTime) -> f64 {
        let (Some(first), Some(last)) = (self.times.first(), self.times.last()) else { return 0.0 };
        let whole = (*last - *first).as_seconds_f64();
        if whole > 0.0 { (at - *first).as_seconds_f64() / whole } else { 0.0 }
    }
}

/// Returns the last known value.
fn last(line: &Line) -> f64 {
    line.values.iter().rev().flatten().next().copied().unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scale_ends_at_a_round_number() {
        assert_eq!([0.0, 0.3, 1.0, 7.0, 130.0].map(round_up), [1.0, 0.5, 1.0, 10.0, 200.0]);
    }

    #[test]
    fn an_unknown_value_is_a_gap_and_the_description_matches_the_data() {
        let times: Vec<_> =
            (0..4).map(|s| OffsetDateTime::UNIX_EPOCH + time::Duration::seconds(s)).collect();
        let line = Line { name: "recorded", values: vec![Some(1.0), None, Some(10.0), Some(5.0)] };
        let chart = Chart { title: "Events", unit: " a second", times: &times, lines: vec![line] };
        let (stroke, _) = chart.paths(&chart.lines[0], 10.0);
        assert_eq!(stroke.matches('M').count(), 2, "{stroke}");
        assert_eq!(chart.describe(), "Events. recorded: latest 5.0 a second, peak 10 a second.");
    }
}
