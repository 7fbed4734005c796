package io.github.postrider;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/** A type with its arguments, as in {@code new TypeRef<List<Ticket>>() {}}. */
public abstract class TypeRef<T extends @Nullable Object> {

	private final Type type;

	protected TypeRef() {
		if (!(getClass().getGenericSuperclass() instanceof ParameterizedType parent)) {
			throw PostriderException.invalid("TypeRef", "needs a type argument");
		}
		this.type = parent.getActualTypeArguments()[0];
	}

	private TypeRef(Type type) {
		this.type = Objects.requireNonNull(type, "type");
	}

	public static <T> TypeRef<T> of(Class<T> type) {
		return new TypeRef<T>(type) {
		};
	}

	/** Wraps a type that a framework has found by reflection. */
	public static TypeRef<Object> ofType(Type type) {
		return new TypeRef<Object>(type) {
		};
	}

	public final Type type() {
		return type;
	}

}
