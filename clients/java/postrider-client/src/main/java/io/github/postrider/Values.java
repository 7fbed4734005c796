package io.github.postrider;

import java.lang.System.Logger.Level;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/** Passes the application's values through its codec, and names the place of a fault. */
final class Values {

	static final TypeRef<Object> ANY = TypeRef.of(Object.class);

	/** Leaves room for the rest of a line, which may have 16 MiB. */
	private static final int BYTES_MAX = 15 * 1024 * 1024;

	private static final int OUTPUT_BYTES_MAX = 256 * 1024;

	private final JsonCodec codec;

	Values(JsonCodec codec) {
		this.codec = codec;
	}

	String write(String place, @Nullable Object value) {
		if (value != null && value.getClass().getName().equals("kotlin.Unit")) {
			// The result of a Kotlin lambda that has none, which a mapper may refuse.
			return "{}";
		}

		String json;
		try {
			json = JsonCheck.compact(codec.write(value));
		}
		catch (Exception | StackOverflowError error) {
			throw new PostriderException(Kind.INVALID, place + ": cannot be written as JSON: " + error.getMessage(),
					error);
		}

		if (JsonText.bytes(json) > BYTES_MAX) {
			throw new PostriderException(Kind.TOO_LARGE, place + ": is too large; store a reference instead");
		}
		return json;
	}

	/** Refuses a payload that no handler could read, while its sender can still act. */
	String writePayload(String place, @Nullable Object value, TypeRef<?> type) {
		String json = (value != null) ? writeJsonb(place, value) : "{}";
		checkReadable(place, value, json, type);
		return json;
	}

	/** Refuses a value that cannot be read back from its JSON as this type. */
	void checkReadable(String place, @Nullable Object value, String json, TypeRef<?> type) {
		if (Object.class.equals(type.type())) {
			return;
		}

		Object arrived = readPayload(place, json, type);
		if (value != null && arrived != null && losesSubtype(value.getClass(), arrived.getClass())) {
			throw PostriderException.invalid(place, "a " + value.getClass().getName() + " would arrive as a "
					+ arrived.getClass().getName() + "; send that class, or let the mapper write the subtype");
		}
	}

	/** The classes of the platform, such as its maps, may stand in for each other. */
	private static boolean losesSubtype(Class<?> sent, Class<?> arrived) {
		return !sent.equals(arrived) && arrived.isAssignableFrom(sent) && !arrived.getName().startsWith("java.");
	}

	/**
	 * Returns an output or progress, or a note on why it is not stored: the work must not
	 * be repeated for it.
	 */
	String writeOrNote(String place, @Nullable Object value) {
		try {
			String json = writeJsonb(place, value);
			if (JsonText.bytes(json) > OUTPUT_BYTES_MAX) {
				throw PostriderException.invalid(place, "is longer than " + OUTPUT_BYTES_MAX + " bytes");
			}
			return json;
		}
		catch (PostriderException error) {
			String reason = Failures.cut(String.valueOf(error.getMessage()), 500);
			Failures.LOG.log(Level.WARNING, "a job stores a note in place of its " + reason);
			return JsonObject.EMPTY.with(place + "_not_stored", reason).toString();
		}
	}

	private String writeJsonb(String place, @Nullable Object value) {
		String json = write(place, value);
		if (JsonText.hasNul(json)) {
			throw PostriderException.invalid(place, "contains NUL, which PostgreSQL cannot store");
		}
		return json;
	}

	/** Returns null only for JSON's null, which a value of the same type has written. */
	@SuppressWarnings({ "unchecked", "NullAway" })
	<T extends @Nullable Object> T read(String place, String json, TypeRef<T> type) {
		if (json.equals("null") || Void.class.equals(type.type())) {
			return null;
		}

		try {
			return (T) codec.read(json, type.type());
		}
		catch (Exception | StackOverflowError error) {
			throw new PostriderException(Kind.INVALID,
					place + ": cannot be read as " + type.type().getTypeName() + ": " + error.getMessage(), error);
		}
	}

	/** Another program may have sent null, which a typed handler does not expect. */
	<T> T readPayload(String place, String json, TypeRef<T> type) {
		if (json.equals("null") && !Object.class.equals(type.type()) && !Void.class.equals(type.type())) {
			throw PostriderException.invalid(place, "is null, and not a " + type.type().getTypeName());
		}
		return read(place, json, type);
	}

}
