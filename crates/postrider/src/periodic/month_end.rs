//! Days that count back from the end of the month, such as `L-3`, which the parser does not know.
//!
//! In a month of a given length such a day is a plain number. So there is one expression for each
//! length, and one that has the days of them all.

use std::ops::RangeInclusive;

/// The lengths that a month can have.
pub(super) const LENGTHS: RangeInclusive<i8> = 28..=31;
/// The most days that every month can count back.
const OFFSET_MAX: i8 = 27;

/// An expression with days that depend on the month's length.
pub(super) struct MonthEnd<'a> {
    fields: Vec<&'a str>,
    /// Which of the fields is the day of the month.
    day_index: usize,
    other_days: Vec<&'a str>,
    offsets: Vec<i8>,
}

impl<'a> MonthEnd<'a> {
    /// Returns `None` if the parser can read the expression as it is.
    pub(super) fn find(cron: &'a str) -> Result<Option<Self>, &'static str> {
        let fields: Vec<&str> = cron.split_whitespace().collect();
        let day_index = if fields.len() == 5 { 2 } else { 3 };
        let days = fields.get(day_index).copied().unwrap_or_default().split(',');
        // The parser ignores `L` beside `LW`.
        let has_last_weekday = days.clone().any(|day| day.eq_ignore_ascii_case("LW"));

        let mut other_days = Vec::new();
        let mut offsets = Vec::new();
        for day in days {
            match day.strip_prefix(['L', 'l']) {
                Some("") if has_last_weekday => offsets.push(0),
                Some(rest) if rest.starts_with('-') => {
                    let offset = rest[1..].parse().ok().filter(|n| (1..=OFFSET_MAX).contains(n));
                    offsets.push(offset.ok_or("days before the last go from L-1 to L-27")?);
                }
                _ => other_days.push(day),
            }
        }

        Ok((!offsets.is_empty()).then_some(Self { fields, day_index, other_days, offsets }))
    }

    /// Returns the expression with the days of months that have these lengths.
    pub(super) fn in_months_of(&self, lengths: RangeInclusive<i8>) -> String {
        let counted = lengths.flat_map(|length| self.offsets.iter().map(move |back| length - back));
        let others = self.other_days.iter().map(|day| (*day).to_owned());
        let days = Vec::from_iter(counted.map(|day| day.to_string()).chain(others)).join(",");

        let mut fields = self.fields.clone();
        fields[self.day_index] = &days;
        fields.join(" ")
    }
}
