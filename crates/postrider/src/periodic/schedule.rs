//! Computes the ticks of a schedule. Pure: the caller supplies the time.
//!
//! Ticks strictly increase. A schedule that lists its times of day ticks exactly once for each of
//! them on a matching local day.

use std::collections::VecDeque;

use croner::parser::CronParser;
use croner::{Cron, Weekday};
use jiff::civil::DateTime;
use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{Timestamp, Zoned};
use postrider_core::Invalid;
use time::{Duration, OffsetDateTime, UtcOffset};

use super::month_end::{LENGTHS, MonthEnd};
use super::{CatchUp, dialect};

/// A tick that is overdue by more than this counts as missed.
const LATE: Duration = Duration::minutes(1);
/// Widening windows in which to search for missed ticks, so that a frequent schedule that has not
/// run for a year need not be iterated in full.
const WINDOWS: [Duration; 4] =
    [Duration::hours(1), Duration::days(1), Duration::days(32), Duration::days(400)];
/// How many matches are passed over in search of a tick: days that suit only months of another
/// length, and the times of a repeated hour that have had their tick.
const PASSED_OVER_MAX: usize = 10_000;

/// A cron expression in a time zone.
#[derive(Debug)]
pub(crate) struct Schedule {
    cron: Cron,
    /// If the days depend on the month's length, those for each length. `cron` then has them all.
    by_length: Vec<(i8, Cron)>,
    zone: TimeZone,
    /// Whether each time of day ticks once, even if the clocks skip or repeat it.
    has_fixed_times: bool,
}

/// The jobs to enqueue for a schedule that is due.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Plan {
    /// The ticks that get a job, in order.
    pub(crate) ticks: Vec<OffsetDateTime>,
    /// The next tick, if there is one.
    pub(crate) next: Option<OffsetDateTime>,
}

impl Schedule {
    /// Parses an expression and the IANA name of a time zone.
    pub(crate) fn parse(cron: &str, zone: &str) -> Result<Self, Invalid> {
        let canonical = dialect::canonical(cron);
        if canonical.len() > 255 {
            return Err(Invalid::new("cron", "is over 255 bytes long"));
        }

        let invalid = |problem: &str| {
            let problem = dialect::advice(cron).unwrap_or(problem);
            Invalid::new(
                "cron",
                format!("`{cron}` is not a cron expression such as `30 2 * * *`: {problem}"),
            )
        };
        let parse =
            |text: &str| CronParser::new().parse(text).map_err(|error| invalid(&error.to_string()));

        let mut by_length = Vec::new();
        let parsed = match MonthEnd::find(&canonical).map_err(invalid)? {
            None => parse(&canonical)?,
            Some(month_end) => {
                for length in LENGTHS {
                    by_length.push((length, parse(&month_end.in_months_of(length..=length))?));
                }
                parse(&month_end.in_months_of(LENGTHS))?
            }
        };

        let zone = TimeZone::get(zone).map_err(|_| {
            let problem = format!("`{zone}` is not a time zone such as Europe/Berlin or UTC");
            Invalid::new("time_zone", problem)
        })?;
        Ok(Self { cron: parsed, by_length, zone, has_fixed_times: lists_its_times(&canonical) })
    }

    /// Returns the first tick after `at`.
    pub(crate) fn next_after(&self, at: OffsetDateTime) -> Option<OffsetDateTime> {
        let after = self.local(at)?;

        // Fixed times are searched on a clock that never changes, and then placed in the zone.
        let mut from = if self.has_fixed_times {
            after.datetime().to_zoned(TimeZone::UTC).ok()?
        } else {
            after.clone()
        };

        for _ in 0..PASSED_OVER_MAX {
            let next = self.cron.find_next_occurrence(&from, false).ok()?;
            if !self.suits_its_month(&next) {
                from = next.end_of_day().ok()?;
                continue;
            }

            let tick = if self.has_fixed_times {
                self.first_at(next.datetime())?
            } else {
                next.timestamp()
            };
            if tick > after.timestamp() {
                return OffsetDateTime::from_unix_timestamp_nanos(tick.as_nanosecond()).ok();
            }
            from = next;
        }
        None
    }

    /// Returns when the zone's clocks first show a time, or when they skip it.
    fn first_at(&self, time: DateTime) -> Option<Timestamp> {
        let candidates = self.zone.to_ambiguous_timestamp(time);
        let is_skipped = matches!(candidates.offset(), AmbiguousOffset::Gap { .. });
        let earlier = candidates.earlier().ok()?;

        if is_skipped {
            self.zone.following(earlier).next().map(|change| change.timestamp())
        } else {
            Some(earlier)
        }
    }

    /// Returns whether a tick's day is one of those for the length of its month.
    fn suits_its_month(&self, tick: &Zoned) -> bool {
        let own = self.by_length.iter().find(|(length, _)| *length == tick.days_in_month());
        let Some((_, cron)) = own else { return true };

        let [month, day, weekday] =
            [tick.month(), tick.day(), tick.weekday().to_sunday_zero_offset()]
                .map(|number| u32::from(number.unsigned_abs()));
        let weekday = Weekday::from_days_from_sunday(weekday);
        cron.pattern.day_match(tick.year().into(), month, day, weekday).unwrap_or(false)
    }

    /// Returns the ticks after `at`, each with the time zone's offset at that moment.
    pub(crate) fn upcoming(&self, at: OffsetDateTime) -> impl Iterator<Item = OffsetDateTime> {
        std::iter::successors(self.next_after(at), |tick| self.next_after(*tick)).map_while(
            |tick| {
                let seconds = self.local(tick)?.offset().seconds();
                tick.checked_to_offset(UtcOffset::from_whole_seconds(seconds).ok()?)
            },
        )
    }

    /// Decides which ticks from `due` to `now` get a job, and finds the next tick.
    pub(crate) fn plan(
        &self,
        due: OffsetDateTime,
        now: OffsetDateTime,
        catch_up: CatchUp,
        limit: usize,
    ) -> Plan {
        let limit = if catch_up == CatchUp::All { limit.max(1) } else { 1 };
        let mut ticks: Vec<OffsetDateTime> = self.latest(due, now, limit).into();
        if catch_up == CatchUp::Skip {
            ticks.retain(|tick| now - *tick <= LATE);
        }

        Plan { ticks, next: self.next_after(now) }
    }

    /// Returns up to `limit` of the latest ticks from `due` to `now`, searching recent ones first.
    fn latest(
        &self,
        due: OffsetDateTime,
        now: OffsetDateTime,
        limit: usize,
    ) -> VecDeque<OffsetDateTime> {
        for window in WINDOWS {
            let from = now - window;
            if from <= due {
                break;
            }
            let found = self.last_of(self.next_after(from), now, limit);
            if found.len() >= limit {
                return found;
            }
        }
        self.last_of(Some(due), now, limit)
    }

    /// Iterates over the ticks from `first` to `now` and returns the last `limit`.
    fn last_of(
        &self,
        first: Option<OffsetDateTime>,
        now: OffsetDateTime,
        limit: usize,
    ) -> VecDeque<OffsetDateTime> {
        let mut found = VecDeque::new();
        let mut tick = first;
        while let Some(at) = tick.filter(|at| *at <= now) {
            if found.len() == limit {
                found.pop_front();
            }
            found.push_back(at);
            tick = self.next_after(at);
        }
        found
    }

    fn local(&self, at: OffsetDateTime) -> Option<Zoned> {
        let timestamp = Timestamp::from_nanosecond(at.unix_timestamp_nanos()).ok()?;
        Some(timestamp.to_zoned(self.zone.clone()))
    }
}

/// Returns whether the second, minute and hour are all numbers or lists of numbers. A list of all
/// hours means `*`.
fn lists_its_times(cron: &str) -> bool {
    let fields: Vec<&str> = cron.split_whitespace().collect();
    let times = fields.get(..if fields.len() == 5 { 2 } else { 3 });
    let Some(times @ [.., hours]) = times else { return false };

    let is_list = |field: &&str| field.bytes().all(|byte| byte.is_ascii_digit() || byte == b',');
    times.iter().all(is_list) && hours.split(',').count() < 24
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    fn schedule(cron: &str, zone: &str) -> Schedule {
        Schedule::parse(cron, zone).expect("valid")
    }

    /// Returns the ticks after `from` and up to `to`.
    fn ticks(
        cron: &str,
        zone: &str,
        from: OffsetDateTime,
        to: OffsetDateTime,
    ) -> Vec<OffsetDateTime> {
        let schedule = schedule(cron, zone);
        schedule.last_of(schedule.next_after(from), to, usize::MAX >> 8).into()
    }

    #[test]
    fn parse_errors_name_the_field() {
        for (cron, zone, field) in [
            ("", "UTC", "cron"),
            ("61 * * * *", "UTC", "cron"),
            ("* * * *", "UTC", "cron"),
            ("* * * * *", "Mars/Olympus", "time_zone"),
        ] {
            assert_eq!(Schedule::parse(cron, zone).expect_err(cron).field(), field);
        }
    }

    #[test]
    fn a_daily_time_that_is_skipped_in_spring_fires_at_the_end_of_the_gap_and_once() {
        // New York skips 02:00 to 03:00 on 8 March 2026.
        let from = datetime!(2026-03-07 00:00 UTC);
        let to = datetime!(2026-03-10 00:00 UTC);
        let found = ticks("30 2 * * *", "America/New_York", from, to);
        let expected = [
            datetime!(2026-03-07 07:30 UTC),
            datetime!(2026-03-08 07:00 UTC),
            datetime!(2026-03-09 06:30 UTC),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn a_daily_time_that_is_repeated_in_autumn_fires_once() {
        // New York has 01:00 to 02:00 twice on 1 November 2026.
        let from = datetime!(2026-10-31 00:00 UTC);
        let to = datetime!(2026-11-03 00:00 UTC);
        let found = ticks("30 1 * * *", "America/New_York", from, to);
        let expected = [
            datetime!(2026-10-31 05:30 UTC),
            datetime!(2026-11-01 05:30 UTC),
            datetime!(2026-11-02 06:30 UTC),
        ];
        assert_eq!(found, expected);
        // Starting between the two occurrences finds the next day's tick.
        let between = datetime!(2026-11-01 06:10 UTC);
        let next = schedule("30 1 * * *", "America/New_York").next_after(between);
        assert_eq!(next, Some(datetime!(2026-11-02 06:30 UTC)));
    }

    #[test]
    fn every_local_day_of_ten_years_has_one_tick_whatever_the_clocks_do() {
        for zone in ["America/New_York", "Europe/Berlin", "Australia/Lord_Howe", "Asia/Gaza"] {
            for cron in ["30 2 * * *", "30 1 * * *", "0 0 * * *", "15 3 * * *"] {
                let from = datetime!(2020-06-01 12:00 UTC);
                let to = datetime!(2030-06-01 12:00 UTC);
                let found = ticks(cron, zone, from, to);
                let zone = TimeZone::get(zone).expect("known");
                let days: Vec<_> = found
                    .iter()
                    .map(|at| {
                        let seconds = at.unix_timestamp();
                        let at = Timestamp::from_second(seconds).expect("in range");
                        at.to_zoned(zone.clone()).date()
                    })
                    .collect();
                let are_consecutive =
                    days.windows(2).all(|two| two[0].tomorrow().ok() == Some(two[1]));
                assert!(are_consecutive, "{cron} in {zone:?}");
            }
        }
    }

    #[test]
    fn a_list_of_times_has_the_ticks_of_its_single_times() {
        let from = datetime!(2026-01-01 12:00 UTC);
        let to = datetime!(2027-01-01 12:00 UTC);
        for zone in ["America/New_York", "Europe/Berlin", "Australia/Lord_Howe", "America/Havana"] {
            // The parser treats a range of one hour as a fixed time, so it is the reference.
            let single = |hour| ticks(&format!("15 {hour}-{hour} * * *"), zone, from, to);
            let mut expected = [0, 1, 2, 14].map(single).concat();
            expected.sort();
            expected.dedup();
            assert_eq!(ticks("15 0,1,2,14 * * *", zone, from, to), expected, "{zone}");
        }
    }

    #[test]
    fn a_quarter_hourly_schedule_keeps_its_spacing_through_both_changes() {
        for day in [datetime!(2026-03-08 00:00 UTC), datetime!(2026-11-01 00:00 UTC)] {
            let found = ticks("*/15 * * * *", "America/New_York", day, day + Duration::days(1));
            let even = found.windows(2).all(|two| two[1] - two[0] == Duration::minutes(15));
            assert!(even && found.len() == 96, "{} ticks from {day}", found.len());
        }
    }

    #[test]
    fn missed_ticks_follow_the_catch_up_policy() {
        let hourly = schedule("0 * * * *", "UTC");
        let due = datetime!(2026-01-01 01:00 UTC);
        let now = datetime!(2026-01-01 05:30 UTC);
        let next = Some(datetime!(2026-01-01 06:00 UTC));
        let plan = |catch_up, limit| hourly.plan(due, now, catch_up, limit);
        let hour = |hour| due.replace_hour(hour).expect("an hour");
        assert_eq!(plan(CatchUp::Skip, 9), Plan { ticks: vec![], next });
        assert_eq!(plan(CatchUp::Once, 9), Plan { ticks: vec![hour(5)], next });
        let all = (1..=5).map(hour).collect();
        assert_eq!(plan(CatchUp::All, 9), Plan { ticks: all, next });
        assert_eq!(plan(CatchUp::All, 2), Plan { ticks: vec![hour(4), hour(5)], next });
        // A tick that is on time gets its job under every policy.
        for catch_up in [CatchUp::Skip, CatchUp::Once, CatchUp::All] {
            let plan = hourly.plan(due, due + Duration::seconds(3), catch_up, 9);
            assert_eq!(plan, Plan { ticks: vec![due], next: Some(hour(2)) });
        }
    }

    #[test]
    fn years_of_missed_ticks_are_not_iterated_in_full() {
        let due = datetime!(1970-01-01 00:00 UTC);
        let now = datetime!(2026-01-01 00:00:00.5 UTC);
        let plan = schedule("* * * * * *", "UTC").plan(due, now, CatchUp::All, 1000);
        assert_eq!(plan.ticks.len(), 1000);
        assert_eq!(plan.ticks.last(), Some(&datetime!(2026-01-01 00:00 UTC)));
        let yearly = schedule("0 0 29 2 *", "UTC").plan(due, now, CatchUp::Once, 1);
        assert_eq!(yearly.ticks, [datetime!(2024-02-29 00:00 UTC)]);
    }

    #[test]
    fn fuzzed_schedules_only_move_forward() {
        let examples = [
            "30 2 * * *",
            "*/15 1-5 1,L * MON-FRI",
            "0 0 12 ? JAN 5#2",
            "0 0 15W * 5L",
            "@daily",
            "0 0/5 * L-3 * ?",
        ];
        postrider_fuzz::text(&examples, &|text| {
            if let Ok(schedule) = Schedule::parse(text, "Europe/Berlin") {
                // Just before the clocks go forward, and in the hour that repeats.
                for at in [datetime!(2027-03-28 00:59 UTC), datetime!(2027-10-31 01:10 UTC)] {
                    assert!(schedule.next_after(at).is_none_or(|next| next > at), "{at}");
                }
            }
        });
    }
}
