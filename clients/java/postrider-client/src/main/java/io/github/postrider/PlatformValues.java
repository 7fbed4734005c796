package io.github.postrider;

import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.net.URL;
import java.sql.Timestamp;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/** Compares the values that have no fields to look at, such as numbers and times. */
final class PlatformValues {

	private static final ClassValue<Boolean> HAS_EQUALS = new ClassValue<>() {
		@Override
		protected Boolean computeValue(Class<?> type) {
			try {
				return !type.getMethod("equals", Object.class).getDeclaringClass().equals(Object.class);
			}
			catch (NoSuchMethodException impossible) {
				throw new IllegalStateException(impossible);
			}
		}
	};

	private PlatformValues() {
	}

	static boolean isPlatform(Class<?> type) {
		ClassLoader loader = type.getClassLoader();
		return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
	}

	static boolean isScalar(Object value) {
		boolean hasParts = value instanceof Collection<?> || value instanceof Map<?, ?>
				|| value instanceof Map.Entry<?, ?> || value instanceof Optional<?>
				|| value instanceof AtomicReference<?> || value.getClass().isArray();
		return !hasParts && (value instanceof Enum<?> || isPlatform(value.getClass()) || isTree(value));
	}

	/** Says whether a value is what a mapper reads where no class is declared. */
	static boolean isPlainJson(Object value) {
		return value instanceof String || value instanceof Number || value instanceof Boolean
				|| value instanceof Collection<?> || value instanceof Map<?, ?> || isTree(value);
	}

	/** Says whether a class adds to a collection such as {@code ArrayList}. */
	static boolean extendsCollection(Class<?> type) {
		Class<?> base = type;
		while (!isPlatform(base) && base.getSuperclass() != null) {
			base = base.getSuperclass();
		}
		return !base.equals(type) && !Modifier.isAbstract(base.getModifiers())
				&& (Collection.class.isAssignableFrom(base) || Map.class.isAssignableFrom(base));
	}

	static boolean isNullOfTree(Object value) {
		return isTree(value) && value.toString().equals("null");
	}

	/**
	 * Says whether a value has become plain JSON, as a UUID in an untyped map does, or
	 * the reverse.
	 */
	static boolean isConverted(Object sent, Object arrived) {
		boolean areComparable = sent.getClass().equals(arrived.getClass())
				|| (sent instanceof Number && arrived instanceof Number);
		return isTree(sent) || (!areComparable && (isPlainJson(sent) || isPlainJson(arrived)));
	}

	@SuppressWarnings("JavaUtilDate")
	static boolean isSame(Object sent, Object arrived) {
		if (sent instanceof Date time && arrived instanceof Date copy) {
			// JPA fills a Date with a Timestamp, and those are never equal.
			return time.getTime() == copy.getTime() && belowMillis(time) == belowMillis(copy);
		}
		if (sent instanceof URL && arrived instanceof URL) {
			return comparable(sent).equals(comparable(arrived));
		}
		if (sent.equals(arrived)) {
			return true;
		}

		if (sent instanceof Number && arrived instanceof Number) {
			return new BigDecimal(sent.toString()).compareTo(new BigDecimal(arrived.toString())) == 0;
		}
		if (sent instanceof ZonedDateTime time && arrived instanceof ZonedDateTime copy) {
			return time.isEqual(copy) && time.getZone().normalized().equals(copy.getZone().normalized());
		}
		if (sent instanceof Calendar time && arrived instanceof Calendar copy) {
			return time.compareTo(copy) == 0 && time.getTimeZone().hasSameRules(copy.getTimeZone());
		}
		if (sent instanceof CharSequence || sent instanceof AtomicBoolean) {
			return sent.toString().equals(arrived.toString());
		}

		// Objects that are equal only to themselves, such as locks, cannot be compared.
		return !HAS_EQUALS.get(sent.getClass());
	}

	/**
	 * A URL's {@code equals} and {@code hashCode} resolve its host, so its text serves.
	 */
	static Object comparable(Object value) {
		return (value instanceof URL url) ? url.toExternalForm() : value;
	}

	/** Explains a difference that has a cure of its own. */
	@SuppressWarnings("JavaUtilDate")
	static Optional<String> describeChange(Object sent, Object arrived) {
		if (sent instanceof ZonedDateTime time && arrived instanceof ZonedDateTime copy && time.isEqual(copy)) {
			return Optional.of("would arrive in another time zone; send an Instant or an OffsetDateTime, "
					+ "or let the mapper write the zone's id");
		}
		if (sent instanceof OffsetDateTime time && arrived instanceof OffsetDateTime copy && time.isEqual(copy)) {
			return Optional.of("would arrive with the mapper's offset; send an Instant, or give the mapper no zone");
		}
		if (sent instanceof Calendar time && arrived instanceof Calendar copy && time.compareTo(copy) == 0) {
			return Optional.of("would arrive in another time zone; send an Instant or an OffsetDateTime");
		}
		if (sent instanceof Date time && arrived instanceof Date copy && time.getTime() == copy.getTime()) {
			return Optional.of("would arrive in whole milliseconds; send an Instant");
		}
		return Optional.empty();
	}

	private static int belowMillis(Date time) {
		return (time instanceof Timestamp exact) ? exact.getNanos() % 1_000_000 : 0;
	}

	/** Jackson's trees are JSON already. Either version of Jackson may be absent. */
	private static boolean isTree(Object value) {
		String name = value.getClass().getName();
		return name.startsWith("tools.jackson.databind.node.")
				|| name.startsWith("com.fasterxml.jackson.databind.node.");
	}

}
