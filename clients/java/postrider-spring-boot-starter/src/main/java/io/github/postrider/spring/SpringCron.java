package io.github.postrider.spring;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TimeZone;
import java.util.stream.Stream;

import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;

/**
 * Rewrites an expression of {@code @Scheduled} so that the engine gives it the same
 * ticks. What both read alike keeps its text, and so matches its stored declaration.
 */
final class SpringCron {

	private static final int DAY_OF_MONTH = 3;

	private static final int DAY_OF_WEEK = 5;

	/** A Monday that begins a month of 31 days. */
	private static final LocalDateTime FIRST_DAY = LocalDate.of(2024, 1, 1).atStartOfDay();

	private SpringCron() {
	}

	/** Reads a zone, also in the forms that only {@link TimeZone} has, as GMT+8:00. */
	static ZoneId zoneOf(String id) {
		try {
			return ZoneId.of(id);
		}
		catch (DateTimeException error) {
			// GMT is the answer for every id that TimeZone does not know.
			TimeZone zone = TimeZone.getTimeZone(id);
			if (zone.getID().equals("GMT")) {
				throw error;
			}
			return zone.toZoneId();
		}
	}

	/** Returns whether Spring would give an expression other ticks in this zone. */
	static boolean differsFromUtc(String cron, ZoneId zone) {
		if (!CronExpression.isValidExpression(cron)) {
			return false;
		}

		// A whole year, because a zone may equal UTC in winter.
		CronExpression expression = CronExpression.parse(cron);
		return Stream.iterate(FIRST_DAY.atZone(ZoneOffset.UTC), (day) -> day.plusDays(1)).limit(366).anyMatch((day) -> {
			ZonedDateTime inUtc = expression.next(day);
			ZonedDateTime inZone = expression.next(day.withZoneSameInstant(zone));
			return inUtc != null && inZone != null && !inUtc.isEqual(inZone);
		});
	}

	/**
	 * Returns the engine's expression. One that Spring refuses is in the engine's dialect
	 * already.
	 * @param isStrict whether two restricted day fields must both match, as in Spring.
	 * Otherwise either may, as version 0.2 promised, and the engine warns.
	 */
	static String forEngine(String cron, boolean isStrict) {
		String[] fields = StringUtils.tokenizeToStringArray(cron, " ");
		if (fields.length != 6 || !CronExpression.isValidExpression(cron)) {
			return cron;
		}

		String days = fields[DAY_OF_MONTH];
		String weekdays = fields[DAY_OF_WEEK];
		List<String> items = Stream.of(weekdays.split(",")).map(SpringCron::weekdayItem).toList();
		fields[DAY_OF_WEEK] = String.join(",", items);

		// To the engine, `1/1` and `MON-SUN` are restrictions too.
		boolean isEitherWhole = matching(days + " * *", 31).size() == 31
				|| matching("* * " + weekdays, 31).size() == 31;
		if (isRestricted(days) && isRestricted(weekdays) && (isStrict || isEitherWhole)) {
			fields[DAY_OF_WEEK] = "+" + fields[DAY_OF_WEEK];
		}
		return fields[DAY_OF_WEEK].equals(weekdays) ? cron : String.join(" ", fields);
	}

	/**
	 * Returns a warning if a step of weekdays begins at an asterisk. Spring counts that
	 * from Monday, while the engine and version 0.2 count from Sunday.
	 */
	static Optional<String> warningOfWeekdays(String cron) {
		String[] fields = StringUtils.tokenizeToStringArray(cron, " ");
		if (fields.length != 6 || !CronExpression.isValidExpression(cron)) {
			return Optional.empty();
		}

		return Stream.of(fields[DAY_OF_WEEK].split(","))
			.filter((item) -> item.matches("\\*/[2-7]"))
			.findFirst()
			.map((item) -> ("the weekdays %s are %s, as in @Scheduled, but were %s in version 0.2. "
					+ "Write the days that you mean instead")
				.formatted(item, weekdayItem(item), weekdayItem("0-6" + item.substring(1))));
	}

	/**
	 * Spells out the steps and ranges of weekdays, since Spring's week ends on Sunday.
	 */
	private static String weekdayItem(String item) {
		if (!item.contains("/") && !item.startsWith("7-") && !isRangeOfSundayAlone(item)) {
			return item;
		}

		List<String> names = new ArrayList<>();
		for (LocalDateTime day : matching("* * " + item, 7)) {
			names.add(day.getDayOfWeek().name().substring(0, 3));
		}
		return String.join(",", names);
	}

	/** {@code SUN-SUN} is Sunday in Spring 7.1, but the whole week in the engine. */
	private static boolean isRangeOfSundayAlone(String item) {
		return StringUtils.startsWithIgnoreCase(item, "SUN-") && matching("* * " + item, 7).size() == 1;
	}

	/** Asks Spring which of the first days of a month match the last three fields. */
	private static List<LocalDateTime> matching(String dayFields, int days) {
		CronExpression daily = CronExpression.parse("0 0 0 " + dayFields);
		return Stream.iterate(FIRST_DAY, (day) -> day.plusDays(1))
			.limit(days)
			.filter((day) -> day.equals(daily.next(day.minusSeconds(1))))
			.toList();
	}

	private static boolean isRestricted(String field) {
		return !field.equals("*") && !field.equals("?");
	}

}
