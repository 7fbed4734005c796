package io.github.postrider;

import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import io.github.postrider.JacksonOmissions.Accessor;
import io.github.postrider.MissingPrimitives.Property;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedClassResolver;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.json.JsonMapper;

/**
 * JSON by Jackson 3 ({@code tools.jackson}). It is the default if that version is on the
 * class path.
 * <p>
 * Whatever the mapper's settings, a fraction without a declared type is read as a
 * {@code BigDecimal}, and NaN is refused instead of becoming a string. A time keeps its
 * offset, unless the mapper was given a time zone.
 */
public final class Jackson3Codec implements JsonCodec {

	private final ObjectWriter writer;

	private final ObjectReader reader;

	private final MissingPrimitives missing = new MissingPrimitives(this::propertiesOf);

	/**
	 * Creates a mapper with the modules on the class path. It ignores unknown properties,
	 * and refuses a fraction or null for an {@code int}.
	 */
	public Jackson3Codec() {
		this(JsonMapper.builder()
			.findAndAddModules()
			.disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
			.enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
			.build());
	}

	/** Uses the application's mapper, without changing it. */
	public Jackson3Codec(ObjectMapper mapper) {
		this(mapper, !mapper.serializationConfig().hasExplicitTimeZone());
	}

	/**
	 * Uses the application's mapper, and sets what happens to the offset of a time.
	 * @param keepsOffsets if true, a time is read with the offset that it was written
	 * with. If false, the mapper's {@code ADJUST_DATES_TO_CONTEXT_TIME_ZONE} applies.
	 * Jackson enables that feature by default, so the codec cannot tell whether you chose
	 * it
	 */
	public Jackson3Codec(ObjectMapper mapper, boolean keepsOffsets) {
		this.writer = mapper.writer().without(JsonWriteFeature.WRITE_NAN_AS_STRINGS);

		ObjectReader exact = mapper.reader(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
		this.reader = keepsOffsets ? exact.without(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE) : exact;
	}

	@Override
	public String write(@Nullable Object value) {
		return writer.writeValueAsString(value);
	}

	@Override
	public @Nullable Object read(String json, Type type) {
		Object value = reader.forType(reader.typeFactory().constructType(type)).readValue(json);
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
		ClassIntrospector introspector = config.classIntrospectorInstance();
		JavaType resolved = config.constructType(type);
		BeanDescription record = introspector.introspectForDeserialization(resolved,
				introspector.introspectClassAnnotations(resolved));
		Set<String> omitted = omittedFields(type);

		List<Property> properties = new ArrayList<>();
		for (BeanPropertyDefinition property : record.findProperties()) {
			if (!property.hasConstructorParameter() || omitted.contains(property.getInternalName())) {
				continue;
			}

			List<String> names = new ArrayList<>(List.of(property.getName()));
			List<PropertyName> aliases = config.getAnnotationIntrospector()
				.findPropertyAliases(config, property.getConstructorParameter());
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
