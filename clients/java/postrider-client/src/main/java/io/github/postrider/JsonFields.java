package io.github.postrider;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * An object from the engine or the database. Its values stay text until they are asked
 * for, so a payload keeps its digits, and can fail only its own job.
 */
final class JsonFields {

	private final Map<String, String> values = new HashMap<>(32);

	JsonFields(String json) {
		List<String> parts = elements(json);
		for (int index = 0; index < parts.size(); index += 2) {
			values.put(JsonText.unquote(parts.get(index)), parts.get(index + 1));
		}
	}

	/** Splits an array into its elements, or an object into its keys and values. */
	static List<String> elements(String json) {
		List<String> parts = new ArrayList<>();
		int start = 1;
		int depth = 0;

		for (int index = 1; index < json.length(); index++) {
			char next = json.charAt(index);
			boolean closes = next == '}' || next == ']';

			if (next == '"') {
				index = JsonText.endOfString(json, index) - 1;
			}
			else if (next == '{' || next == '[') {
				depth++;
			}
			else if (closes && depth > 0) {
				depth--;
			}
			else if (depth == 0 && (closes || next == ',' || next == ':')) {
				String part = json.substring(start, index).trim();
				if (!part.isEmpty()) {
					parts.add(part);
				}
				if (closes) {
					return parts;
				}
				start = index + 1;
			}
		}
		throw new IllegalArgumentException("the JSON does not end");
	}

	static List<JsonFields> objects(String array) {
		return elements(array).stream().map(JsonFields::new).toList();
	}

	/** Returns the text of a value. That of a missing one is {@code null} in JSON. */
	String json(String name) {
		return values.getOrDefault(name, "null");
	}

	Set<String> names() {
		return values.keySet();
	}

	boolean has(String name) {
		return !json(name).equals("null");
	}

	String text(String name) {
		return Objects.requireNonNull(textOrNull(name), name);
	}

	@Nullable String textOrNull(String name) {
		String json = json(name);
		if (json.startsWith("\"")) {
			return JsonText.unquote(json);
		}
		return has(name) ? json : null;
	}

	long number(String name) {
		return Long.parseLong(text(name));
	}

	boolean flag(String name) {
		return json(name).equals("true");
	}

	Instant time(String name) {
		return OffsetDateTime.parse(text(name)).toInstant();
	}

	@Nullable Instant timeOrNull(String name) {
		return has(name) ? time(name) : null;
	}

	<E extends Enum<E>> E constant(String name, Class<E> type) {
		return Enum.valueOf(type, text(name).toUpperCase(Locale.ROOT));
	}

	JsonFields object(String name) {
		return new JsonFields(json(name));
	}

	Map<String, String> headers() {
		if (!has("headers")) {
			return Map.of();
		}

		Map<String, String> headers = object("headers").values;
		headers.replaceAll((_, json) -> JsonText.unquote(json));
		return Collections.unmodifiableMap(headers);
	}

}
