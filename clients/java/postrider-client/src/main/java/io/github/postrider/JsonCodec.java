package io.github.postrider;

import java.lang.reflect.Type;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/** Converts payloads, arguments and results to JSON and back. Any thread may call it. */
public interface JsonCodec {

	/** Returns the JSON of a value. */
	String write(@Nullable Object value) throws Exception;

	/** Reads JSON as a type, and throws if it does not fit. */
	@Nullable Object read(String json, Type type) throws Exception;

	/**
	 * Names the fields of a class that are left out on purpose, and so are no loss. A
	 * name such as {@code owner.pets} means a field of a field's value or elements.
	 */
	default Set<String> omittedFields(Class<?> type) {
		return Set.of();
	}

}
