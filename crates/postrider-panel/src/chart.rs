//! Charts rendered on the server as SVG, with a text alternative.
//!
//! Positions are percentages, so a chart fits any width without distorting its text. Each point
//! has a hidden label with its values, which the style sheet shows under the pointer.
//!
//! Invariant: an unknown value is drawn as a gap, not as zero.

use std::fmt::Write as _;
use std::time::Duration;

use maud::{Markup, html};
use serde::Deserialize;
use time::OffsetDateTime;

use super::display;

/// The seconds between two labels of the time axis. The first that gives few enough is used.
const TICKS: [i64; 10] = [60, 120, 300, 900, 1_800, 3_600, 7_200, 21_600, 43_200, DAY];
const DAY: i64 = 86_400;

/// The units of a duration, with their milliseconds.
const UNITS: [(&str, f64); 5] = [("d", 864e5), ("h", 36e5), ("min", 6e4), ("s", 1e3), ("ms", 1.0)];

/// How far back the charts go.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Span {
    #[default]
    Hour,
    Day,
    Week,
}

impl Span {
    /// Returns the span and a step that yields about 120 points.
    pub(super) fn times(self) -> (Duration, Duration) {
        match self {
            Self::Hour => (Duration::from_hours(1), Duration::from_secs(30)),
            Self::Day => (Duration::from_hours(24), Duration::from_mins(15)),
            Self::Week => (Duration::from_hours(7 * 24), Duration::from_mins(90)),
        }
    }

    /// Renders the switch between the spans of the page at `path`.
    pub(super) fn links(self, path: &str) -> Markup {
        let all = [
            (Self::Hour, "", "Hour"),
            (Self::Day, "?span=day", "Day"),
            (Self::Week, "?span=week", "Week"),
        ];
        html! { nav .spans aria-label="Time span" { @for (span, query, name) in all {
            a href={ (path) (query) } aria-current=[(span == self).then_some("true")] { (name) }
        } } }
    }
}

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

/// What a chart's values are, which decides how they are drawn and written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    /// Lines of plain numbers, the second in the colour of failures.
    Numbers,
    /// Lines of milliseconds.
    Durations,
    /// Bars of failures, with totals in the legend. The second series is a part of the first.
    Failures,
}

impl Style {
    fn classes(self) -> [&'static str; 2] {
        match self {
            Self::Numbers => ["accent", "red"],
            Self::Durations => ["accent", "faint"],
            Self::Failures => ["amber", "red"],
        }
    }

    /// Names the values in the legend.
    fn summary(self) -> &'static str {
        if self == Self::Failures { "total" } else { "latest" }
    }

    /// Formats a value, or a dash if it is unknown.
    pub(super) fn format(self, value: Option<f64>) -> String {
        let Some(value) = value else { return "–".to_owned() };
        match self {
            Self::Durations if value > 0.0 => {
                let (name, ms) = unit_of(value);
                format!("{}\u{a0}{name}", short(value / ms))
            }
            Self::Failures if value < 1e5 => display::number(value as i64),
            _ => short(value),
        }
    }

    /// Returns the end of a scale that holds `peak`, and whose half is a round value too.
    fn top(self, peak: f64) -> f64 {
        let half = peak / 2.0;
        2.0 * match self {
            Self::Numbers if peak > 0.0 => round_up(half),
            Self::Durations if peak > 0.0 => round_up(half / unit_of(half).1) * unit_of(half).1,
            Self::Numbers => 0.5,
            Self::Durations => 500.0,
            Self::Failures => round_up(half.max(1.0)).ceil(),
        }
    }
}

/// Returns the unit in which a duration reads best.
fn unit_of(ms: f64) -> (&'static str, f64) {
    let fits = |(_, unit): &(&str, f64)| ms >= if *unit > 1e3 { 2.0 * unit } else { *unit };
    UNITS.into_iter().find(fits).unwrap_or(("ms", 1.0))
}

/// Formats a number without trailing zeros. A small one keeps two digits, and so is never "0".
fn short(value: f64) -> String {
    if value <= 0.0 || value >= 1.0 {
        return display::rate(value).replace(".0", "");
    }
    let decimals = (1.0 - value.log10().floor()) as usize;
    format!("{value:.decimals$}").trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Rounds a positive number up to one that makes a readable scale.
fn round_up(value: f64) -> f64 {
    let power = 10_f64.powf(value.log10().floor());
    let steps = [1.0, 1.5, 2.0, 3.0, 4.0, 5.0, 6.0, 8.0, 10.0];
    steps.into_iter().map(|step| step * power).find(|top| *top >= value).unwrap_or(value)
}

impl Line {
    fn known(&self) -> impl DoubleEndedIterator<Item = f64> {
        self.values.iter().flatten().copied()
    }

    /// Returns the value for the legend.
    fn summary(&self, style: Style) -> Option<f64> {
        match style {
            Style::Failures => self.known().reduce(|sum, value| sum + value),
            // The latest value is one of the last two: the current interval may have none yet, and
            // an older value would mislead.
            _ => self.values.iter().rev().take(2).find_map(|value| *value),
        }
    }
}

impl Chart<'_> {
    /// Renders a chart of plain numbers.
    pub(super) fn render(&self) -> Markup {
        self.render_as(Style::Numbers)
    }

    /// Renders the chart with its title, legend and axes.
    pub(super) fn render_as(&self, style: Style) -> Markup {
        let peak = self.lines.iter().flat_map(Line::known).reduce(f64::max);
        let top = style.top(peak.unwrap_or(0.0));

        let lines = || self.lines.iter().zip(style.classes());
        html! { figure .paper .chart {
            figcaption {
                h3 { (self.title) }
                span .key { (style.summary()) ":" @for (line, class) in lines() {
                    span class=(class) { (line.name) " " b { (style.format(line.summary(style))) } }
                } }
            }
            svg role="img" aria-label=(self.describe(style)) {
                @for (y, value) in [("0", top), ("50%", top / 2.0), ("100%", 0.0)] {
                    line .grid x2="100%" y1=(y) y2=(y) {}
                    @if peak.is_some() {
                        text .scale x="-8" y=(y) dy="4" { (style.format(Some(value))) }
                    }
                }
                @for (x, label) in self.ticks() {
                    text x=(format!("{x:.1}%")) y="100%" dy="18" { (label) }
                }
                @if peak.is_none() { text x="50%" y="30%" { "No data for this time" } }
                svg viewBox="0 0 100 100" preserveAspectRatio="none" {
                    @for (line, class) in lines() { g class=(class) {
                        (self.draw(line, style, top))
                    } }
                }
                g .points { (self.labels(style)) }
            }
        } }
    }

    fn draw(&self, line: &Line, style: Style, top: f64) -> Markup {
        let point = |(at, value): (&OffsetDateTime, &Option<f64>)| {
            Some((self.position(*at), 100.0 - 100.0 * (*value)? / top))
        };
        let points: Vec<_> = self.times.iter().zip(&line.values).map(point).collect();

        if style == Style::Failures { draw_bars(&points, self.band()) } else { draw_line(&points) }
    }

    /// Renders each point's column, followed by the label that it reveals.
    fn labels(&self, style: Style) -> Markup {
        let band = self.band();
        let is_long = self.seconds() > DAY / 2;
        let width = format!("{:.2}%", band + 0.01);
        html! { @for (index, at) in self.times.iter().enumerate() {
            @let x = (self.position(*at) - band / 2.0).abs();
            rect x=(format!("{x:.2}%")) width=(width) {}
            text {
                (if is_long { display::day(*at) } else { display::clock(*at) })
                @for line in &self.lines {
                    " · " @if self.lines.len() > 1 { (line.name) " " }
                    (style.format(line.values.get(index).copied().flatten()))
                }
            }
        } }
    }

    /// Returns the labels of the time axis, which stand at round times.
    fn ticks(&self) -> Vec<(f64, String)> {
        let Some(first) = self.times.first() else { return vec![] };
        let seconds = self.seconds();

        let every = TICKS.into_iter().find(|every| seconds < every * 6).unwrap_or(DAY);
        let offsets = (0..8).map(|n| (-first.unix_timestamp()).rem_euclid(every) + n * every);

        let tick = |offset| {
            let at = (*first + time::Duration::seconds(offset)).to_offset(time::UtcOffset::UTC);
            let label = match at.unix_timestamp() % DAY {
                0 => at.weekday().to_string().chars().take(3).collect(),
                _ => display::clock(at),
            };
            (self.position(at), label)
        };

        offsets.filter(|offset| *offset <= seconds).map(tick).collect()
    }

    /// Describes the chart for screen readers.
    fn describe(&self, style: Style) -> String {
        let say = |value: Option<f64>| match value {
            Some(_) => style.format(value) + self.unit,
            None => "unknown".to_owned(),
        };

        let mut text = format!("{}.", self.title);
        let what = style.summary();
        for line in &self.lines {
            let value = line.summary(style);
            let peak = line.known().reduce(f64::max);
            let _ = write!(text, " {}: {what} {}, peak {}.", line.name, say(value), say(peak));
        }
        text
    }

    /// Returns the time from the first point to the last.
    fn seconds(&self) -> i64 {
        let ends = self.times.first().zip(self.times.last());
        ends.map_or(0, |(first, last)| (*last - *first).whole_seconds())
    }

    /// Returns the width that belongs to one point.
    fn band(&self) -> f64 {
        100.0 / self.times.len().max(1) as f64
    }

    /// Returns a time's position on the x axis.
    fn position(&self, at: OffsetDateTime) -> f64 {
        let since = self.times.first().map_or(0.0, |first| (at - *first).as_seconds_f64());
        self.band() / 2.0 + (100.0 - self.band()) * since / self.seconds().max(1) as f64
    }
}

/// Draws a bar for each point, on a baseline that is interrupted where the values are unknown.
/// `band` is the width that belongs to one point.
fn draw_bars(points: &[Option<(f64, f64)>], band: f64) -> Markup {
    let half = band * 0.36;
    let mut baseline = String::new();
    let mut bars = String::new();

    // Writing to a `String` cannot fail.
    for run in points.split(Option::is_none) {
        let (Some(Some(first)), Some(Some(last))) = (run.first(), run.last()) else { continue };
        let _ = write!(baseline, "M{:.1} 100H{:.1}", first.0 - half, last.0 + half);
        for (x, y) in run.iter().flatten().filter(|(_, y)| *y < 100.0) {
            // A bar has a minimum height, so that one failure is visible beside thousands.
            let y = y.min(98.0);
            let _ = write!(bars, "M{:.2} 100V{y:.1}H{:.2}V100Z", x - half, x + half);
        }
    }

    html! { path .known d=(baseline) {} path .bars d=(bars) {} }
}

/// Draws a line through each stretch of known points, and a dot for a point that stands alone.
fn draw_line(points: &[Option<(f64, f64)>]) -> Markup {
    let mut stroke = String::new();
    let mut area = String::new();
    let mut dots = String::new();

    // Writing to a `String` cannot fail.
    for run in points.split(Option::is_none) {
        let Some(Some(first)) = run.first() else { continue };
        if run.len() == 1 {
            let _ = write!(dots, "M{:.1} {:.1}h.01", first.0, first.1);
        } else {
            let steps = run.iter().flatten().map(|(x, y)| format!("{x:.1} {y:.1}"));
            let steps = steps.collect::<Vec<_>>().join(" ");
            let _ = write!(stroke, "M{steps}");
            let _ = write!(area, "M{:.1} 100 {steps}V100Z", first.0);
        }
    }

    html! { path .area d=(area) {} path .line d=(stroke) {} path .line .dots d=(dots) {} }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scale_ends_at_a_round_value_of_its_unit() {
        let end = |style: Style, peak| style.format(Some(style.top(peak))).replace('\u{a0}', " ");
        let numbers = [0.0, 0.0007, 7.0, 130.0, 39e3].map(|peak| end(Style::Numbers, peak));
        assert_eq!(numbers, ["1", "0.0008", "8", "160", "40k"]);
        let durations = [0.0, 0.7, 70e3, 17e5, 2e7].map(|peak| end(Style::Durations, peak));
        assert_eq!(durations, ["1 s", "0.8 ms", "80 s", "30 min", "6 h"]);
        assert_eq!([0.0, 3.0].map(|peak| end(Style::Failures, peak)), ["2", "4"]);
    }

    #[test]
    fn an_unknown_value_is_a_gap_and_the_description_matches_the_data() {
        let times: Vec<_> =
            (0..4).map(|s| OffsetDateTime::UNIX_EPOCH + time::Duration::seconds(s)).collect();
        let lines = vec![
            Line { name: "new", values: vec![Some(1.0), None, Some(10.0), Some(5.0)] },
            Line { name: "old", values: vec![Some(2.0), None, None, None] },
        ];
        let svg = Chart { title: "Events", unit: "/s", times: &times, lines }.render().0;
        for part in [
            r#"d="M12.5 90.0h.01""#,
            r#"d="M62.5 0.0 87.5 50.0""#,
            "00:00 · new 10 · old –",
            "Events. new: latest 5/s, peak 10/s. old: latest unknown, peak 2/s.",
        ] {
            assert!(svg.contains(part), "{part}: {svg}");
        }
    }
}
