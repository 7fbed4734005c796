package io.github.postrider;

import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedClassResolver;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import io.github.postrider.JacksonOmissions.Accessor;
import io.github.postrider.MissingPrimitives.Property;
import org.jspecify.annotations.Nullable;

/**
 * JSON by Jackson 2 ({@code com.fasterxml.jackson}). It is the default if only that
 * version is on the class path.
 * <p>
 * Whatever the mapper's settings, a fraction without a declared type is read as a
 * {@code BigDecimal}, and NaN is refused instead of becoming a string. A time keeps its
 * offset, unless the mapper was given a time zone.
 */
public final class Jackson2Codec implements JsonCodec {

	private final ObjectWriter writer;

	private final ObjectReader reader;

	private final MissingPrimitives missing = new MissingPrimitives(this::propertiesOf);

	/**
	 * Creates a mapper with the modules on the class path. It ignores unknown properties,
	 * writes times as text, and refuses a fraction or null for an {@code int}. For
	 * {@code java.time}, add {@code jackson-datatype-jsr310}.
	 */
	public Jackson2Codec() {
		this(new ObjectMapper().findAndRegisterModules()
			.disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
			.enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
			.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
			.disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS));
	}

	/** Uses the application's mapper, without changing it. */
	public Jackson2Codec(ObjectMapper mapper) {
		this(mapper, !mapper.getSerializationConfig().hasExplicitTimeZone());
	}

	/**
	 * Uses the application's mapper, and sets what happens to the offset of a time.
	 * @param keepsOffsets if true, a time is read with the offset that it was written
	 * with. If false, the mapper's {@code ADJUST_DATES_TO_CONTEXT_TIME_ZONE} applies.
	 * Jackson enables that feature by default, so the codec cannot tell whether you chose
	 * it
	 */
	public Jackson2Codec(ObjectMapper mapper, boolean keepsOffsets) {
		this.writer = mapper.writer().without(JsonWriteFeature.WRITE_NAN_AS_STRINGS);

		ObjectReader exact = mapper.reader(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
		this.reader = keepsOffsets ? exact.without(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE) : exact;
	}

	@Override
	public String write(@Nullable Object value) throws IOException {
		return writer.writeValueAsString(value);
	}

	@Override
	public @Nullable Object read(String json, Type type) throws IOException {
		Object value = reader.forType(reader.getTypeFactory().constructType(type)).readValue(json);
		missing.check(value, json);
		return value;
	}

	@Override
	public Set<String> omittedFields(Class<?> type) {
		AnnotatedClass annotated = annotated(type);

		List<Accessor> accessors = new ArrayList<>();
		annotated.fields().forEach((field) -> accessors.add(new Accessor(field.getName(), field::getAnnotation)));
		annotated.memberMethods()
			.forEach((method) -> accessors.add(new Accessor(method.getName(), method::getAnnotation)));
		return JacksonOmissions.find(type, annotated::getAnnotation, accessors,
				(other) -> annotated(other)::getAnnotation);
	}

	private List<Property> propertiesOf(Class<?> type) {
		DeserializationConfig config = reader.getConfig();
		BeanDescription record = config.introspect(config.constructType(type));
		Set<String> omitted = omittedFields(type);

		List<Property> properties = new ArrayList<>();
		for (BeanPropertyDefinition property : record.findProperties()) {
			if (!property.hasConstructorParameter() || omitted.contains(property.getInternalName())) {
				continue;
			}

			List<String> names = new ArrayList<>(List.of(property.getName()));
			List<PropertyName> aliases = config.getAnnotationIntrospector()
				.findPropertyAliases(property.getConstructorParameter());
			if (aliases != null) {
				aliases.forEach((alias) -> names.add(alias.getSimpleName()));
			}
			properties.add(new Property(property.getInternalName(), names, property.getMetadata().hasDefaultValue()));
		}
		return properties;
	}

	private AnnotatedClass annotated(Class<?> type) {
		SerializationConfig config = writer.getConfig();
		return AnnotatedClassResolver.resolve(config, config.constructType(type), config);
	}

}
