package io.github.postrider;

import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fields that Jackson's annotations leave out. Both versions of Jackson have
 * the same annotations, and each codec supplies them with its mapper's mix-ins.
 */
final class JacksonOmissions {

	private JacksonOmissions() {
	}

	/** Implements {@link JsonCodec#omittedFields}. */
	static Set<String> find(Class<?> type, Annotations ofClass, List<Accessor> accessors,
			Function<Class<?>, Annotations> ofOtherClass) {
		Set<String> omitted = new HashSet<>();
		for (Field field : ClassFields.declaredBy(type)) {
			List<Annotations> own = accessors.stream()
				.filter((accessor) -> accessor.belongsTo(field))
				.map(Accessor::annotations)
				.toList();

			boolean hasIgnoredType = !PlatformValues.isPlatform(field.getType())
					&& ofOtherClass.apply(field.getType()).get(JsonIgnoreType.class) != null;
			if (hasIgnoredType || own.stream().anyMatch(JacksonOmissions::omits) || omits(ofClass, names(field, own))) {
				omitted.add(field.getName());
			}

			for (Annotations each : own) {
				ignored(each).forEach((inner) -> omitted.add(field.getName() + "." + inner));
			}
		}
		return omitted;
	}

	private static boolean omits(Annotations member) {
		boolean isOneWay = member.get(JsonProperty.class) instanceof JsonProperty property
				&& (property.access() == JsonProperty.Access.READ_ONLY
						|| property.access() == JsonProperty.Access.WRITE_ONLY);

		return isOneWay || (member.get(JsonIgnore.class) instanceof JsonIgnore ignore && ignore.value())
				|| member.get(JsonBackReference.class) != null || member.get(JsonIncludeProperties.class) != null;
	}

	private static boolean omits(Annotations owner, List<String> names) {
		if (owner.get(JsonIncludeProperties.class) instanceof JsonIncludeProperties only
				&& Stream.of(only.value()).map(ClassFields::plain).noneMatch(names::contains)) {
			return true;
		}
		return ignored(owner).map(ClassFields::plain).anyMatch(names::contains);
	}

	private static Stream<String> ignored(Annotations place) {
		return (place.get(JsonIgnoreProperties.class) instanceof JsonIgnoreProperties ignored)
				? Stream.of(ignored.value()) : Stream.of();
	}

	/** Returns the names by which an annotation of the class may mean this field. */
	private static List<String> names(Field field, List<Annotations> own) {
		List<String> names = new ArrayList<>(
				List.of(ClassFields.plain(field.getName()), Accessor.property(field.getName())));
		for (Annotations each : own) {
			if (each.get(JsonProperty.class) instanceof JsonProperty property) {
				names.add(ClassFields.plain(property.value()));
			}
		}
		return names;
	}

	/** The annotations of a class or a member, as Jackson has merged them. */
	@FunctionalInterface
	interface Annotations {

		@Nullable Annotation get(Class<? extends Annotation> type);

	}

	/** A field or method. */
	record Accessor(String name, Annotations annotations) {

		boolean belongsTo(Field field) {
			return property(name).equals(property(field.getName()));
		}

		private static String property(String name) {
			return ClassFields.plain(name.replaceFirst("^(get|set|is)(?=\\p{Lu})", ""));
		}

	}

}
