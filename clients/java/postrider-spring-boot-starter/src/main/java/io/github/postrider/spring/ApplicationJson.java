package io.github.postrider.spring;

import java.lang.reflect.Type;
import java.util.Set;
import java.util.function.Supplier;

import io.github.postrider.Jackson2Codec;
import io.github.postrider.Jackson3Codec;
import io.github.postrider.JsonCodec;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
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
			return new Jackson3Codec((tools.jackson.databind.ObjectMapper) mapper);
		}

		mapper = uniqueBean(beans, "com.fasterxml.jackson.databind.ObjectMapper");
		if (mapper != null) {
			return new Jackson2Codec((com.fasterxml.jackson.databind.ObjectMapper) mapper);
		}

		throw new SetupException("Postrider found no single Jackson mapper for payloads.",
				"Mark one as @Primary, or define a JsonCodec bean.");
	}

	private static @Nullable Object uniqueBean(BeanFactory beans, String className) {
		ClassLoader loader = ApplicationJson.class.getClassLoader();
		if (!ClassUtils.isPresent(className, loader)) {
			return null;
		}
		return beans.getBeanProvider(ClassUtils.resolveClassName(className, loader)).getIfUnique();
	}

}
