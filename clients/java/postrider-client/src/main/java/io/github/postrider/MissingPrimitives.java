package io.github.postrider;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

/**
 * Warns if a record got 0 or false for a property that its JSON lacks. Jackson reads such
 * JSON without an error, and a stored payload may well be older than its class.
 */
final class MissingPrimitives {

	private static final Set<Object> ZEROS = Set.of(0, 0L, 0.0, 0.0f, false, (short) 0, (byte) 0, (char) 0);

	/** Each level scans its part of the text again. */
	private static final int DEPTH_MAX = 8;

	/** Each delivery pays for the scan, so a longer text is not examined. */
	private static final int LENGTH_MAX = 4_096;

	private final Strictness warnings = new Strictness(false);

	private final Function<Class<?>, List<Property>> introspection;

	private final Map<Class<?>, List<Component>> components = new ConcurrentHashMap<>();

	/** {@code introspection} lists the properties that the mapper reads for a record. */
	MissingPrimitives(Function<Class<?>, List<Property>> introspection) {
		this.introspection = introspection;
	}

	/**
	 * Examines a value that was read from this JSON, with its records and their lists.
	 */
	void check(@Nullable Object value, String json) {
		if (json.length() > LENGTH_MAX) {
			return;
		}

		try {
			check(value, json.strip(), 0);
		}
		catch (ReflectiveOperationException | RuntimeException unjudged) {
			// The value was read, so the search for a warning must not fail it.
		}
	}

	private void check(@Nullable Object value, String json, int depth) throws ReflectiveOperationException {
		if (depth == DEPTH_MAX || !hasRecords(value)) {
			return;
		}

		if (value instanceof Record record && json.startsWith("{")) {
			checkRecord(record, json, depth);
		}
		else if (value instanceof List<?> items && json.startsWith("[")) {
			List<String> elements = JsonFields.elements(json);
			int index = 0;
			for (Object item : (items.size() == elements.size()) ? items : List.of()) {
				check(item, elements.get(index++), depth + 1);
			}
		}
	}

	private void checkRecord(Record record, String json, int depth) throws ReflectiveOperationException {
		JsonFields fields = null;
		for (Component component : components.computeIfAbsent(record.getClass(), this::componentsOf)) {
			Object part = component.accessor().invoke(record);
			boolean isZero = component.accessor().getReturnType().isPrimitive() && ZEROS.contains(part);
			if (!isZero && !hasRecords(part)) {
				continue;
			}

			fields = (fields != null) ? fields : new JsonFields(json);
			String name = component.property().nameIn(fields);
			if (name != null) {
				check(part, fields.json(name), depth + 1);
			}
			else if (isZero && !component.property().hasDefault() && !isWrapper(record, fields)) {
				warn(record, component.property(), part);
			}
		}
	}

	private static boolean hasRecords(@Nullable Object value) {
		return value instanceof Record
				|| (value instanceof List<?> items && !items.isEmpty() && items.getFirst() instanceof Record);
	}

	/** Recognizes an object that holds the record under the name of its type. */
	private boolean isWrapper(Record record, JsonFields fields) {
		return fields.names().size() == 1 && fields.json(fields.names().iterator().next()).startsWith("{")
				&& Objects.requireNonNull(components.get(record.getClass()))
					.stream()
					.allMatch((each) -> each.property().nameIn(fields) == null);
	}

	private void warn(Record record, Property property, Object zero) {
		String warning = ("the JSON of a %s has no `%s`, so that is read as %s. If it may be missing, "
				+ "declare it with a class such as Integer, or with @JsonProperty(defaultValue = \"%3$s\")")
			.formatted(record.getClass().getName(), property.names().getFirst(), (zero instanceof Boolean) ? zero : 0);
		warnings.warn(warning, warning);
	}

	private List<Component> componentsOf(Class<?> type) {
		List<Property> properties = introspection.apply(type);

		List<Component> found = new ArrayList<>();
		for (RecordComponent component : type.getRecordComponents()) {
			Method accessor = component.getAccessor();
			for (Property property : properties) {
				if (property.component().equals(component.getName()) && accessor.trySetAccessible()) {
					found.add(new Component(accessor, property));
				}
			}
		}
		return found;
	}

	/**
	 * A component of a record, as the mapper reads it.
	 *
	 * @param component its name in Java
	 * @param names its name in JSON, and then its aliases
	 * @param hasDefault whether its annotation says that it may be missing
	 */
	record Property(String component, List<String> names, boolean hasDefault) {

		/** Ignores case, as a mapper may. */
		@Nullable String nameIn(JsonFields fields) {
			for (String given : fields.names()) {
				if (names.stream().anyMatch(given::equalsIgnoreCase)) {
					return given;
				}
			}
			return null;
		}

	}

	private record Component(Method accessor, Property property) {
	}

}
