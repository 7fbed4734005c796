package io.github.postrider;

import java.time.Duration;
import java.time.Instant;

/** Checks options where they are given, because an invalid line would end the engine. */
final class Limits {

	static final Duration DAY = Duration.ofDays(1);
	static final Duration YEAR = Duration.ofDays(365);

	private static final int TEXT_MAX = 4096;

	private Limits() {
	}

	static int between(String field, int value, int min, int max) {
		if (value < min || value > max) {
			throw PostriderException.invalid(field, "must be between " + min + " and " + max + ", got " + value);
		}
		return value;
	}

	static int attempts(int value) {
		return between("maxAttempts", value, 1, 1000);
	}

	static long millis(String field, Duration value, long minMillis, Duration max) {
		if (value.compareTo(Duration.ofMillis(minMillis)) < 0 || value.compareTo(max) > 0) {
			throw PostriderException.invalid(field,
					"must be between " + minMillis + " ms and " + max.toDays() + " d, got " + value);
		}
		return value.toMillis();
	}

	static long delay(String field, Duration value) {
		return millis(field, value, 0, YEAR);
	}

	/** For a sleep or wait. The time until a date is negative in each run after it. */
	static long timeLeft(String field, Duration value) {
		return value.isNegative() ? 0 : delay(field, value);
	}

	static long timeout(Duration value) {
		return millis("timeout", value, 1, DAY);
	}

	static String text(String field, String value) {
		if (value.length() > TEXT_MAX) {
			throw PostriderException.invalid(field, "is too long, with " + value.length() + " characters");
		}
		return value;
	}

	static String time(String field, Instant value) {
		String text = value.toString();
		if (!Character.isDigit(text.charAt(0)) || text.startsWith("0000")) {
			throw PostriderException.invalid(field, "must be in the years 1 to 9999, got " + text);
		}
		return text;
	}

}
