package io.github.postrider;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

/** The fields of each class that are meant to arrive. */
final class ClassFields {

	private final ClassValue<List<Member>> members;

	ClassFields(JsonCodec codec) {
		this.members = new ClassValue<>() {
			@Override
			protected List<Member> computeValue(Class<?> type) {
				return find(type, codec.omittedFields(type));
			}
		};
	}

	List<Member> of(Class<?> type) {
		return members.get(type);
	}

	/** Returns the state that a class declares or inherits from the application's. */
	static List<Field> declaredBy(Class<?> type) {
		List<Field> fields = new ArrayList<>();
		for (Class<?> each = type; each != null && !PlatformValues.isPlatform(each); each = each.getSuperclass()) {
			Arrays.stream(each.getDeclaredFields()).filter(ClassFields::isState).forEach(fields::add);
		}
		return fields;
	}

	/** Returns what all naming strategies leave of a name. */
	static String plain(String name) {
		return name.replaceAll("[-_]", "").toLowerCase(Locale.ROOT);
	}

	private static List<Member> find(Class<?> type, Set<String> omitted) {
		List<Member> found = new ArrayList<>();
		for (Field field : declaredBy(type)) {
			if (!omitted.contains(field.getName()) && field.trySetAccessible()) {
				String prefix = field.getName() + ".";
				Set<String> inside = omitted.stream()
					.filter((name) -> name.startsWith(prefix))
					.map((name) -> plain(name.substring(prefix.length())))
					.collect(Collectors.toUnmodifiableSet());
				found.add(new Member(field, plain(field.getName()), inside));
			}
		}
		return List.copyOf(found);
	}

	/** Compilers and agents put a dollar sign into the names of their own fields. */
	private static boolean isState(Field field) {
		boolean isMarkedTransient = Arrays.stream(field.getAnnotations())
			.anyMatch((annotation) -> annotation.annotationType().getSimpleName().equals("Transient"));
		return !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers())
				&& !isMarkedTransient && !field.isSynthetic() && !field.getName().contains("$");
	}

	/** A field, its plain name, and those of the fields that its value leaves out. */
	record Member(Field field, String name, Set<String> omittedInside) {

		@Nullable Object read(Object owner) {
			try {
				return field.get(owner);
			}
			catch (IllegalAccessException error) {
				throw new IllegalStateException("the field was made accessible", error);
			}
		}

	}

}
