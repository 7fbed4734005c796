package io.github.postrider.spring;

import java.lang.reflect.Type;
import java.util.Set;
import java.util.function.Supplier;

import io.github.postrider.Jackson2Codec;
import io.github.postrider.Jackson3Codec;
import io.github.postrider.JsonCodec;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * The application's Jackson mapper. It is looked up at its first use, because its modules
 * may need beans that wait for Postrider's schema.
 */
final class ApplicationJson implements JsonCodec {

	private final Supplier<JsonCodec> codec;

	ApplicationJson(BeanFactory beans) {
		this.codec = SingletonSupplier.of(() -> find(beans));
	}

	@Override
	public String write(@Nullable Object value) throws Exception {
		return this.codec.get().write(value);
	}

	@Override
	public @Nullable Object read(String json, Type type) throws Exception {
		return this.codec.get().read(json, type);
	}

	@Override
	public Set<String> omittedFields(Class<?> type) {
		return this.codec.get().omittedFields(type);
	}

	private static JsonCodec find(BeanFactory beans) {
		Object mapper = uniqueBean(beans, "tools.jackson.databind.json.JsonMapper");
		if (mapper != null) {
			var jackson3 = (tools.jackson.databind.ObjectMapper) mapper;
			return adjustsTimes(beans, "jackson.datatype.datetime") ? new Jackson3Codec(jackson3, false)
					: new Jackson3Codec(jackson3);
		}

		mapper = uniqueBean(beans, "com.fasterxml.jackson.databind.ObjectMapper");
		if (mapper != null) {
			var jackson2 = (com.fasterxml.jackson.databind.ObjectMapper) mapper;
			boolean adjustsTimes = adjustsTimes(beans, "jackson.deserialization")
					|| adjustsTimes(beans, "jackson2.deserialization");
			return adjustsTimes ? new Jackson2Codec(jackson2, false) : new Jackson2Codec(jackson2);
		}

		throw new SetupException("Postrider found no single Jackson mapper for payloads.",
				"Mark one as @Primary, or define a JsonCodec bean.");
	}

	/** Only the property tells an application's choice from Jackson's default. */
	private static boolean adjustsTimes(BeanFactory beans, String features) {
		return Binder.get(beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class))
			.bind("spring." + features + ".adjust-dates-to-context-time-zone", Boolean.class)
			.orElseGet(() -> false);
	}

	private static @Nullable Object uniqueBean(BeanFactory beans, String className) {
		ClassLoader loader = ApplicationJson.class.getClassLoader();
		if (!ClassUtils.isPresent(className, loader)) {
			return null;
		}
		return beans.getBeanProvider(ClassUtils.resolveClassName(className, loader)).getIfUnique();
	}

}
