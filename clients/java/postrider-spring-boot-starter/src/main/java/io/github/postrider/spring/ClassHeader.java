package io.github.postrider.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringTokenizer;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.core.ResolvableTypeProvider;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The header that names an event's class where its type does not: for a subclass that
 * inherits {@link RecordedEvent}, and for type arguments, as in
 * {@code a.Deleted<a.Order>}. An event without it may be of any subclass and argument.
 */
final class ClassHeader {

	static final String NAME = "java-class";

	/**
	 * Says that an event is of the annotated class and of no subclass. Without a name,
	 * that class can be renamed, and another service can have its own.
	 */
	static final String ANNOTATED_CLASS = "this";

	private static final String UNKNOWN = "?";

	private static final int DEPTH_MAX = 8;

	private ClassHeader() {
	}

	/** Returns an event's class, with the type arguments that it states or holds. */
	static ResolvableType typeOf(Object event) {
		try {
			ResolvableType stated = (event instanceof ResolvableTypeProvider provider) ? provider.getResolvableType()
					: null;
			return (stated != null && stated.toClass().equals(event.getClass())) ? normalized(stated, 0)
					: inferred(event, 0);
		}
		catch (RuntimeException ex) {
			// An ignored collection of a detached entity cannot be looked into.
			return withUnknownArguments(event.getClass());
		}
	}

	/** Spring would take the bound of a type variable for its argument. */
	static ResolvableType withUnknownArguments(Class<?> type) {
		return normalized(ResolvableType.forClass(type), 0);
	}

	static String write(ResolvableType type) {
		if (type.toClass().equals(Object.class)) {
			return UNKNOWN;
		}
		if (!type.hasGenerics()) {
			return type.toClass().getName();
		}
		return Arrays.stream(type.getGenerics())
			.map(ClassHeader::write)
			.collect(Collectors.joining(",", type.toClass().getName() + "<", ">"));
	}

	/** Returns null unless the text names classes that exist. It initializes none. */
	static @Nullable ResolvableType read(String text, @Nullable ClassLoader loader) {
		try {
			return read(new StringTokenizer(text, "<,>"), loader, 0);
		}
		catch (ClassNotFoundException | LinkageError | RuntimeException ex) {
			return null;
		}
	}

	private static ResolvableType read(StringTokenizer names, @Nullable ClassLoader loader, int depth)
			throws ClassNotFoundException {
		String name = names.nextToken();
		Class<?> raw = (name.equals(UNKNOWN) || depth > DEPTH_MAX) ? Object.class : Class.forName(name, false, loader);

		ResolvableType[] arguments = new ResolvableType[raw.getTypeParameters().length];
		for (int index = 0; index < arguments.length; index++) {
			arguments[index] = read(names, loader, depth + 1);
		}
		return with(raw, arguments);
	}

	static ResolvableType with(Class<?> raw, ResolvableType... arguments) {
		return (arguments.length == 0) ? ResolvableType.forClass(raw)
				: ResolvableType.forClassWithGenerics(raw, arguments);
	}

	private static ResolvableType normalized(ResolvableType type, int depth) {
		if (type.resolve() == null || type.getType() instanceof TypeVariable<?> || depth == DEPTH_MAX) {
			return ResolvableType.forClass(Object.class);
		}

		Class<?> raw = declarable(type.toClass());
		ResolvableType[] arguments = raw.equals(type.toClass()) ? type.getGenerics()
				: ResolvableType.forClass(raw).getGenerics();
		return with(raw,
				Arrays.stream(arguments).map((each) -> normalized(each, depth + 1)).toArray(ResolvableType[]::new));
	}

	/** Java erases type arguments, but a field of such a type shows what it was. */
	private static ResolvableType inferred(Object value, int depth) {
		Class<?> raw = declarable(value.getClass());
		TypeVariable<?>[] variables = raw.getTypeParameters();

		ResolvableType[] arguments = new ResolvableType[variables.length];
		for (int index = 0; index < arguments.length; index++) {
			List<Object> held = (depth + 1 < DEPTH_MAX) ? held(value, variables[index]) : List.of();
			arguments[index] = common(held, depth + 1);
		}
		return with(raw, arguments);
	}

	private static List<Object> held(Object owner, TypeVariable<?> variable) {
		if (owner instanceof Collection<?> || owner instanceof Optional<?>) {
			return contents(owner);
		}

		List<Object> held = new ArrayList<>();
		ReflectionUtils.doWithFields(owner.getClass(), (field) -> {
			ResolvableType type = ResolvableType.forField(field, owner.getClass());
			if (isVariable(field, type, variable, owner)) {
				held.addAll(contents(Optional.ofNullable(field.get(owner))));
			}
			else if (isContainer(type) && type.getGeneric(0).getType().equals(variable)) {
				held.addAll(contents(field.get(owner)));
			}
		}, ClassHeader::isSent);
		return held;
	}

	private static boolean isVariable(Field field, ResolvableType type, TypeVariable<?> variable, Object owner) {
		// A superclass's field has that class's own variable, which the subclass binds.
		int index = List.of(field.getDeclaringClass().getTypeParameters()).indexOf(field.getGenericType());
		ResolvableType declaring = ResolvableType.forClass(owner.getClass()).as(field.getDeclaringClass());
		return type.getType().equals(variable)
				|| (index >= 0 && declaring.getGeneric(index).getType().equals(variable));
	}

	private static boolean isContainer(ResolvableType type) {
		return Collection.class.isAssignableFrom(type.toClass()) || type.toClass().equals(Optional.class);
	}

	private static boolean isSent(Field field) {
		return !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers())
				&& field.trySetAccessible();
	}

	private static List<Object> contents(@Nullable Object container) {
		return switch (container) {
			case Optional<?> optional -> optional.<List<Object>>map(List::of).orElse(List.of());
			case Collection<?> elements -> elements.stream().filter(Objects::nonNull).map(Object.class::cast).toList();
			case null, default -> List.of();
		};
	}

	private static ResolvableType common(List<Object> values, int depth) {
		if (values.size() == 1) {
			return inferred(values.getFirst(), depth);
		}

		// Several classes may have been sent as any of the supertypes that they share.
		Set<Class<?>> classes = values.stream()
			.map((value) -> declarable(value.getClass()))
			.collect(Collectors.toSet());
		return withUnknownArguments((classes.size() == 1) ? classes.iterator().next() : Object.class);
	}

	/**
	 * Returns the class that code would declare: none of a proxy or of {@code List.of}.
	 */
	private static Class<?> declarable(Class<?> type) {
		for (Class<?> platform : List.of(List.class, Set.class, Map.class)) {
			if (platform.isAssignableFrom(type) && type.getName().matches("(java|kotlin|org\\.hibernate)\\..*")) {
				return platform;
			}
		}

		boolean isGenerated = type.isAnonymousClass() || type.getName().contains("$HibernateProxy");
		return isGenerated ? Objects.requireNonNull(type.getSuperclass()) : ClassUtils.getUserClass(type);
	}

}
