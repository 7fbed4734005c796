//! Draws the results as SVG: a bar chart for each metric, with lines for the ranges.

use crate::metric::Metric;
use crate::results::Results;
use crate::systems::Role;

const CHART_WIDTH: usize = 440;
const NAME_WIDTH: f64 = 140.0;
const BAR_WIDTH: f64 = 230.0;
const LINE: usize = 18;
const HEADING: usize = 36;

pub fn svg(results: &Results) -> String {
    let metrics = results.metrics();
    let systems = metrics.iter().map(|metric| results.ranking(*metric).len()).max().unwrap_or(0);
    let chart_height = (systems + 2) * LINE;
    let width = 2 * CHART_WIDTH;
    let height = HEADING + metrics.len().div_ceil(2) * chart_height;
    let mut svg = format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {width} {height}' \
         font-family='sans-serif' font-size='12' fill='#1f2328'>\n\
         <rect width='100%' height='100%' fill='white'/>\n\
         <text x='10' y='20'>PostgreSQL {}. Bars are medians, lines are ranges. An asterisk \
         marks a run that was cut short, and a dagger one that fell behind.</text>\n",
        results.postgres
    );
    for (number, metric) in metrics.into_iter().enumerate() {
        let x = number % 2 * CHART_WIDTH;
        let y = HEADING + number / 2 * chart_height;
        svg += &format!("<g transform='translate({x} {y})'>\n{}</g>\n", chart(results, metric));
    }
    svg + "</svg>\n"
}

fn chart(results: &Results, metric: Metric) -> String {
    let ranking = results.ranking(metric);
    let largest = ranking.iter().map(|(_, summary)| summary.max).fold(f64::MIN_POSITIVE, f64::max);
    // Latencies differ a hundredfold.
    let length = |value: f64| match metric.is_latency() {
        true => BAR_WIDTH * value.ln_1p() / largest.ln_1p(),
        false => BAR_WIDTH * value / largest,
    };
    let note = if metric.is_latency() {
        " (log scale, lower is better)"
    } else if metric.is_cost() {
        " (lower is better)"
    } else {
        ""
    };
    let title = metric.title();
    let mut svg = format!("<text x='10' y='12' font-weight='bold'>{title}{note}</text>\n");
    for (line, (system, summary)) in (1..).zip(&ranking) {
        let colour = match system.role {
            Role::Postrider => "#2f81f7",
            Role::Peer => "#afb8c1",
            Role::Baseline => "#e1e4e8",
        };
        let bar = length(summary.median);
        let min = length(summary.min);
        let max = length(summary.max);
        svg += &format!(
            "<g transform='translate({NAME_WIDTH} {})'>\
             <text x='-6' y='11' text-anchor='end'>{}</text>\
             <rect width='{bar:.0}' height='14' fill='{colour}'/>\
             <path d='M{min:.0} 7H{max:.0}' stroke='#1f2328'/>\
             <text x='{:.0}' y='11'>{}</text></g>\n",
            line * LINE,
            system.name,
            max + 6.0,
            summary.label(),
        );
    }
    svg
}
