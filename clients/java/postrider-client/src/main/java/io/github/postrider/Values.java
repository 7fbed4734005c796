package io.github.postrider;

import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/** Passes the application's values through its codec, and names the place of a fault. */
final class Values {

	static final TypeRef<Object> ANY = TypeRef.of(Object.class);

	/** Leaves room for the rest of a line, which may have 16 MiB. */
	private static final int BYTES_MAX = 15 * 1024 * 1024;

	private static final int OUTPUT_BYTES_MAX = 256 * 1024;

	/** A mapper's message about a cycle repeats it hundreds of times. */
	private static final int REASON_BYTES_MAX = 500;

	final Strictness strictness;

	private final JsonCodec codec;

	private final ClassFields fields;

	/** The classes that workers have declared, for senders that give only a name. */
	private final Map<String, TypeRef<?>> declared;

	Values(JsonCodec codec, boolean isStrict) {
		this(codec, new Strictness(isStrict), new ClassFields(codec), new ConcurrentHashMap<>());
	}

	private Values(JsonCodec codec, Strictness strictness, ClassFields fields, Map<String, TypeRef<?>> declared) {
		this.codec = codec;
		this.strictness = strictness;
		this.fields = fields;
		this.declared = declared;
	}

	Values withStrict(boolean isStrict) {
		return new Values(codec, strictness.with(isStrict), fields, declared);
	}

	/** Notes the class of an event type's data, or of a job kind's arguments. */
	void declare(String payloadField, String name, TypeRef<?> type) {
		declared.put(placeOf(payloadField, name), type);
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
			String reason = Failures.cut(String.valueOf(error.getMessage()), REASON_BYTES_MAX);
			throw new PostriderException(Kind.INVALID,
					place + ": cannot be written as JSON: " + reason + adviceFor(reason), error);
		}

		if (JsonText.bytes(json) > BYTES_MAX) {
			throw new PostriderException(Kind.TOO_LARGE, place + ": is too large; store a reference instead");
		}
		return json;
	}

	private static String adviceFor(String reason) {
		if (reason.contains("FAIL_ON_EMPTY_BEANS") && !reason.contains("org.hibernate")) {
			return "\n  Disabling that feature would lose the fields. Mark them with @JsonProperty, or send a record.";
		}

		boolean isAboutEntities = reason.matches("(?s).*(org\\.hibernate|nesting depth|recursion|self-reference).*");
		return isAboutEntities ? "\n  For entities with lazy references or cycles, send a record with their values."
				: "";
	}

	/**
	 * Refuses a payload that no handler could read, while its sender can still act.
	 * {@code name} is its event type or job kind.
	 */
	String writePayload(String payloadField, String name, @Nullable Object value, TypeRef<?> type) {
		String place = placeOf(payloadField, name);
		String json = (value != null) ? writeJsonb(place, value) : "{}";

		TypeRef<?> wanted = declared.get(place);
		if (isUntyped(type) && wanted != null && value != null) {
			checkAsDeclared(place, value, json, wanted);
		}
		else {
			checkArrival(place, value, json, type);
		}
		return json;
	}

	/**
	 * Refuses a value that cannot be read back from its JSON as this type, and under
	 * {@code strict} one that would lose a part.
	 */
	void checkArrival(String place, @Nullable Object value, String json, TypeRef<?> type) {
		if (isUntyped(type)) {
			checkUntyped(place, value, json);
			return;
		}

		Object arrived = readPayload(place, json, type);
		if (value == null || arrived == null) {
			return;
		}

		Object sent = LazyEntities.unproxied(value);
		if (losesSubtype(sent.getClass(), arrived.getClass())) {
			throw PostriderException.invalid(place, Arrival.otherClass(sent, arrived));
		}
		refuseLosses(place, value, arrived);
	}

	/** The sender has named no class, so any fault here is only one under strict. */
	private void checkAsDeclared(String place, Object value, String json, TypeRef<?> type) {
		Object arrived;
		try {
			arrived = readPayload(place, json, type);
		}
		catch (PostriderException unreadable) {
			// The mapper's message may quote a value, which must not reach the log.
			strictness.refuse(place + value.getClass(), strictness.isOn ? String.valueOf(unreadable.getMessage())
					: place + ": a " + value.getClass().getName() + " cannot be read as " + type.type().getTypeName());
			return;
		}

		if (arrived != null) {
			refuseLosses(place, value, arrived);
		}
	}

	private void checkUntyped(String place, @Nullable Object value, String json) {
		if (value == null || PlatformValues.isScalar(value)) {
			return;
		}

		Object arrived;
		try {
			arrived = read(place, json, ANY);
		}
		catch (PostriderException unjudged) {
			// A codec that only writes is enough for a sender.
			return;
		}
		refuseLosses(place, value, arrived);
	}

	private void refuseLosses(String place, Object sent, @Nullable Object arrived) {
		for (Arrival.Loss loss : Arrival.losses(place, sent, arrived, codec, fields)) {
			strictness.refuse(loss.key(), loss.toString());
		}
	}

	private static boolean isUntyped(TypeRef<?> type) {
		return Object.class.equals(type.type());
	}

	private static String placeOf(String payloadField, String name) {
		return payloadField + " of `" + name + "`";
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
			checkArrival(place, value, json, ANY);
			return json;
		}
		catch (PostriderException error) {
			String reason = Failures.cut(String.valueOf(error.getMessage()), REASON_BYTES_MAX);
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
		if (json.equals("null") && !isUntyped(type) && !Void.class.equals(type.type())) {
			throw PostriderException.invalid(place, "is null, and not a " + type.type().getTypeName());
		}
		return read(place, json, type);
	}

}
