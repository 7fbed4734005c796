package io.github.postrider;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/** An immutable object for the engine or the database. Its string is its JSON. */
final class JsonObject {

	static final JsonObject EMPTY = new JsonObject(Map.of());

	private final Map<String, String> values;

	private JsonObject(Map<String, String> values) {
		this.values = values;
	}

	/** Begins a line of the protocol. */
	static JsonObject line(String type) {
		return EMPTY.with("type", type);
	}

	/** Sets a field to a string, number, flag, constant, object, map or collection. */
	JsonObject with(String name, Object value) {
		return withJson(name, write(Objects.requireNonNull(value, name)));
	}

	JsonObject withJson(String name, String json) {
		Map<String, String> copy = new LinkedHashMap<>(values);
		copy.put(name, json);
		return new JsonObject(copy);
	}

	JsonObject withAll(JsonObject other) {
		Map<String, String> copy = new LinkedHashMap<>(values);
		copy.putAll(other.values);
		return new JsonObject(copy);
	}

	String text(String name) {
		return JsonText.unquote(Objects.requireNonNull(values.get(name)));
	}

	boolean has(String name) {
		return values.containsKey(name);
	}

	static String write(Object value) {
		return switch (value) {
			case String text -> JsonText.quote(text);
			case Enum<?> constant -> JsonText.quote(constant.name().toLowerCase(Locale.ROOT));
			case Collection<?> elements ->
				elements.stream().map(JsonObject::write).collect(Collectors.joining(",", "[", "]"));
			case Map<?, ?> map -> {
				StringJoiner json = new StringJoiner(",", "{", "}");
				map.forEach((name, member) -> json.add(write(name) + ":" + write(member)));
				yield json.toString();
			}
			default -> value.toString();
		};
	}

	@Override
	public String toString() {
		StringJoiner json = new StringJoiner(",", "{", "}");
		values.forEach((name, value) -> json.add(JsonText.quote(name) + ":" + value));
		return json.toString();
	}

}
