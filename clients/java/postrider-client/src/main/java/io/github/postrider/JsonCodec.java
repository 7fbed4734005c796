package io.github.postrider;

import java.lang.reflect.Type;

import org.jspecify.annotations.Nullable;

/** Converts payloads, arguments and results to JSON and back. Any thread may call it. */
public interface JsonCodec {

	/** Returns the JSON of a value. */
	String write(@Nullable Object value) throws Exception;

	/** Reads JSON as a type, and throws if it does not fit. */
	@Nullable Object read(String json, Type type) throws Exception;

}
