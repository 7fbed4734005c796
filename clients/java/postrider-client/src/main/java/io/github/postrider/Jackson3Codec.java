package io.github.postrider;

import java.lang.reflect.Type;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * JSON by Jackson 3. Whatever the mapper's settings, an untyped fraction is read as a
 * {@code BigDecimal}, and NaN does not become a string.
 */
public final class Jackson3Codec implements JsonCodec {

	private final ObjectWriter writer;

	private final ObjectReader reader;

	/** Uses the modules on the class path, and ignores unknown properties. */
	public Jackson3Codec() {
		this(JsonMapper.builder()
			.findAndAddModules()
			.disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
			.disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
			.enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
			.build());
	}

	/** Uses the application's mapper, without changing it. */
	public Jackson3Codec(ObjectMapper mapper) {
		this.writer = mapper.writer().without(JsonWriteFeature.WRITE_NAN_AS_STRINGS);
		this.reader = mapper.reader(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
	}

	@Override
	public String write(@Nullable Object value) {
		return writer.writeValueAsString(value);
	}

	@Override
	public @Nullable Object read(String json, Type type) {
		return reader.forType(reader.typeFactory().constructType(type)).readValue(json);
	}

}
