package io.github.postrider;

import java.util.Arrays;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * Looks behind Hibernate's proxies and collections, without loading them. It uses
 * reflection, so that any version of Hibernate serves, or none.
 */
final class LazyEntities {

	private static final String PROXY = "org.hibernate.proxy.HibernateProxy";

	private static final String INITIALIZER = "org.hibernate.proxy.LazyInitializer";

	private static final String COLLECTION = "org.hibernate.collection.spi.PersistentCollection";

	private static final ClassValue<Kind> KINDS = new ClassValue<>() {
		@Override
		protected Kind computeValue(Class<?> type) {
			if (supertype(type, PROXY) != null) {
				return Kind.PROXY;
			}
			return (supertype(type, COLLECTION) != null) ? Kind.COLLECTION : Kind.OTHER;
		}
	};

	private LazyEntities() {
	}

	static boolean isUnloaded(Object value) {
		return switch (KINDS.get(value.getClass())) {
			case PROXY -> (Boolean) call(initializer(value), INITIALIZER, "isUninitialized");
			case COLLECTION -> !(Boolean) call(value, COLLECTION, "wasInitialized");
			case OTHER -> false;
		};
	}

	/** Returns the entity of a loaded proxy, whose own fields are empty. */
	static Object unproxied(Object value) {
		boolean hasEntity = KINDS.get(value.getClass()) == Kind.PROXY && !isUnloaded(value);
		return hasEntity ? call(initializer(value), INITIALIZER, "getImplementation") : value;
	}

	private static Object initializer(Object proxy) {
		return call(proxy, PROXY, "getHibernateLazyInitializer");
	}

	private static Object call(Object target, String owner, String method) {
		try {
			return Objects.requireNonNull(supertype(target.getClass(), owner)).getMethod(method).invoke(target);
		}
		catch (ReflectiveOperationException error) {
			throw new IllegalStateException("Hibernate's " + method + " has failed", error);
		}
	}

	private static @Nullable Class<?> supertype(@Nullable Class<?> type, String name) {
		if (type == null || type.getName().equals(name)) {
			return type;
		}
		return Arrays.stream(type.getInterfaces())
			.<Class<?>>map((each) -> supertype(each, name))
			.filter(Objects::nonNull)
			.findFirst()
			.orElseGet(() -> supertype(type.getSuperclass(), name));
	}

	private enum Kind {

		PROXY, COLLECTION, OTHER

	}

}
