package io.github.postrider;

import java.io.IOException;
import java.lang.reflect.Type;

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import org.jspecify.annotations.Nullable;

/**
 * JSON by Jackson 2. Whatever the mapper's settings, an untyped fraction is read as a
 * {@code BigDecimal}, and NaN does not become a string.
 */
public final class Jackson2Codec implements JsonCodec {

	private final ObjectWriter writer;

	private final ObjectReader reader;

	/** Uses the modules on the class path, and ignores unknown properties. */
	public Jackson2Codec() {
		this(new ObjectMapper().findAndRegisterModules()
			.disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
			.disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
			.enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
			.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
			.disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS));
	}

	/** Uses the application's mapper, without changing it. */
	public Jackson2Codec(ObjectMapper mapper) {
		this.writer = mapper.writer().without(JsonWriteFeature.WRITE_NAN_AS_STRINGS);
		this.reader = mapper.reader(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
	}

	@Override
	public String write(@Nullable Object value) throws IOException {
		return writer.writeValueAsString(value);
	}

	@Override
	public @Nullable Object read(String json, Type type) throws IOException {
		return reader.forType(reader.getTypeFactory().constructType(type)).readValue(json);
	}

}
