//! Cron expressions that other schedulers read differently.
//!
//! An ambiguous expression gets a warning and keeps its meaning: Spring writes Quartz's syntax with
//! cron's weekday numbers, and services declare their stored schedules again at every start.

/// The highest value of each field, from the seconds to the year.
const HIGHEST: [u16; 7] = [59, 59, 23, 31, 12, 7, 5000];

/// Rewrites `@midnight`, and steps such as `0/5`, in a form that the parser and earlier releases
/// know.
pub(super) fn canonical(cron: &str) -> String {
    if cron.trim().eq_ignore_ascii_case("@midnight") {
        return "@daily".to_owned();
    }

    let fields: Vec<&str> = cron.split_whitespace().collect();
    let highest = &HIGHEST[usize::from(fields.len() == 5)..];
    let closed = fields.iter().zip(highest).map(|(field, highest)| {
        Vec::from_iter(field.split(',').map(|item| with_range(item, *highest))).join(",")
    });
    let closed = Vec::from_iter(closed);

    // Any other expression keeps its spaces, or it would differ from its stored declaration.
    if closed == fields || fields.len() > HIGHEST.len() {
        cron.to_owned()
    } else {
        closed.join(" ")
    }
}

/// Ends the range of a step that names only its start: `0/5` becomes `0-59/5`.
fn with_range(item: &str, highest: u16) -> String {
    let is_value = |start: &str| {
        let start = start.trim_start_matches('+');
        !start.is_empty() && start.chars().all(|c| c.is_ascii_alphanumeric())
    };

    match item.split_once('/') {
        Some((start, step)) if is_value(start) => format!("{start}-{highest}/{step}"),
        _ => item.to_owned(),
    }
}

/// Returns advice for an expression that cannot be parsed, if it is in a known dialect.
pub(super) fn advice(cron: &str) -> Option<&'static str> {
    let fields: Vec<&str> = cron.split_whitespace().collect();
    match fields[..] {
        [first, ..] if first.starts_with('@') => {
            Some("the names are @hourly, @daily, @midnight, @weekly, @monthly, @yearly, @annually")
        }
        [first, ..] if first.contains("TZ=") => Some("set the time zone separately"),
        [_, _, "?", _, _, _] | [_, _, _, _, "?", _] => Some(
            "six fields start with seconds here, but end with the year in AWS EventBridge; leave \
             the year out and write weekdays as names",
        ),
        _ => None,
    }
}

/// Explains how a valid expression is read, wherever another scheduler would differ.
pub(super) fn warnings(cron: &str) -> Vec<String> {
    let fields: Vec<&str> = cron.split_whitespace().collect();
    let ([_, _, day, _, weekday] | [_, _, _, day, _, weekday, ..]) = fields[..] else {
        return Vec::new();
    };

    let mut warnings = large_steps(&fields);
    // A number after `#` or `/` is a count, not a weekday.
    let mut weekdays = weekday.split(',').filter_map(|item| item.split(['#', '/']).next());
    let has_numbers = weekdays.any(|days| days.contains(|c: char| c.is_ascii_digit()));
    if has_numbers && (day == "?" || fields.len() == 7) {
        warnings.push(format!(
            "the day of week `{weekday}` is read as in cron, where 1 is Monday and 0 and 7 are \
             Sunday; in Quartz 1 is Sunday and 7 is Saturday. Write names such as MON or SAT"
        ));
    }

    let is_restricted = |field| !matches!(field, "*" | "?");
    if is_restricted(day) && is_restricted(weekday) && !weekday.starts_with('+') {
        warnings.push(format!(
            "the schedule ticks when either the day of month `{day}` or the day of week \
             `{weekday}` matches. To require both, write `+{weekday}`"
        ));
    }

    warnings
}

/// Warns of steps that exceed their field. Cron starts over in each minute, hour, day and so on.
fn large_steps(fields: &[&str]) -> Vec<String> {
    const RANGES: [(u32, &str); 6] =
        [(60, "minute"), (60, "hour"), (24, "day"), (31, "month"), (12, "year"), (7, "week")];
    let ranges = &RANGES[usize::from(fields.len() == 5)..];

    let items = fields
        .iter()
        .zip(ranges)
        .flat_map(|(field, range)| field.split(',').map(move |item| (item, range)));
    items
        .filter_map(|(item, (size, unit))| {
            let step: u32 = item.split_once('/')?.1.parse().ok()?;
            (step > *size).then(|| {
                format!("`{item}` matches once in each {unit}, because a step starts over in each")
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;
    use crate::periodic::schedule::Schedule;

    #[test]
    fn ambiguous_expressions_keep_their_ticks_and_get_a_warning() {
        // The days are those of January 2027, which starts on a Friday.
        for (cron, days, warning) in [
            ("0 0 12 ? * 7 *", [3, 10], Some("Quartz")),
            ("0 0 12 ? * 2-6", [2, 5], Some("Quartz")),
            ("0 0 12 ? * SAT *", [2, 9], None),
            ("0 0 12 ? * MON#2,FRI#3", [11, 15], None),
            ("0 12 * * 7", [3, 10], None),
            ("0 0 */2 * 1", [3, 4], Some("either")),
            ("0 0 */2 * +1", [11, 25], None),
            ("0 */36 * * *", [2, 3], Some("once in each day")),
            ("*/90 0 * * *", [2, 3], Some("once in each hour")),
            ("0 */24 * * *", [2, 3], None),
            ("@Midnight", [2, 3], None),
            ("0 0 12 2/10 * ?", [2, 12], None),
            ("0 12 * JAN/3 MON/3", [3, 4], None),
            ("0 0 12 L-3 * ?", [28, 25], None),
            ("0 12 5,L-1 * *", [5, 30], None),
            ("0 12 L-3 * +THU", [28, 25], None),
            ("0 12 L,LW * *", [29, 31], None),
        ] {
            let schedule = Schedule::parse(cron, "UTC").expect(cron);
            let ticks = schedule.upcoming(datetime!(2027-01-01 13:00 UTC));
            assert_eq!(ticks.take(2).map(time::OffsetDateTime::day).collect::<Vec<_>>(), days);
            let found = warnings(cron).concat();
            assert!(warning.map_or(found.is_empty(), |word| found.contains(word)), "{cron}");
        }
    }

    #[test]
    fn an_open_step_is_stored_as_a_range() {
        assert_eq!(canonical("0  0/5,7 1/2 * * ?"), "0 0-59/5,7 1-23/2 * * ?");
        assert_eq!(canonical(" */5  1-9/2 * * *"), " */5  1-9/2 * * *");
    }

    #[test]
    fn other_dialects_are_refused_with_advice() {
        for (cron, advice) in [
            ("@reboot", "@hourly"),
            ("CRON_TZ=UTC 0 0 * * *", "time zone"),
            ("0 12 * * ? *", "EventBridge"),
            ("0/5 * * * ? *", "EventBridge"),
            ("0 0 L-28 * *", "L-27"),
        ] {
            let message = Schedule::parse(cron, "UTC").unwrap_err().to_string();
            assert!(message.contains(advice), "{message}");
        }
    }
}
