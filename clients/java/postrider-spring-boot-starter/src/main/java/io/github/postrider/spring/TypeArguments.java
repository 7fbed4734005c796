package io.github.postrider.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/**
 * Compares the type that was sent with a listener's. A delivery that is passed over is
 * gone, so only a proof says no.
 */
final class TypeArguments {

	private TypeArguments() {
	}

	/** Returns false only if the value that was sent is certainly something else. */
	static boolean mayFit(ResolvableType wanted, ResolvableType sent) {
		Class<?> wantedClass = wanted.toClass();
		Class<?> sentClass = sent.toClass();
		if (isUntyped(wantedClass) || isUntyped(sentClass)) {
			return true;
		}

		if (wantedClass.isAssignableFrom(sentClass)) {
			ResolvableType seen = sent.as(wantedClass);
			for (int index = 0; index < wanted.getGenerics().length; index++) {
				if (!mayFit(wanted.getGeneric(index), seen.getGeneric(index))) {
					return false;
				}
			}
			return true;
		}

		// JSON does not show an Optional, nor the class of a sequence or simple value.
		if (wantedClass.equals(Optional.class)) {
			return mayFit(wanted.getGeneric(0), sent);
		}
		if (sentClass.equals(Optional.class)) {
			return mayFit(wanted, sent.getGeneric(0));
		}
		if (!isOfApplication(wantedClass) || !isOfApplication(sentClass)) {
			if (isSequence(wantedClass) && isSequence(sentClass)) {
				return mayFit(element(wanted), element(sent));
			}
			if (isSimple(wantedClass) && isSimple(sentClass)) {
				return true;
			}
		}

		// A stated argument, or the class of a proxy, may be a supertype of the value's.
		boolean isOpen = isOfApplication(sentClass) && Modifier.isAbstract(sentClass.getModifiers());
		return isOpen ? mayShareObjects(sentClass, wantedClass) : sentClass.isAssignableFrom(wantedClass);
	}

	/** Says whether an object of {@code general} can also be one of {@code other}. */
	static boolean mayShareObjects(Class<?> general, Class<?> other) {
		return general.isAssignableFrom(other) || (general.isInterface() && !Modifier.isFinal(other.getModifiers()))
				|| (other.isInterface() && !Modifier.isFinal(general.getModifiers()));
	}

	private static boolean isUntyped(Class<?> type) {
		return type.equals(Object.class) || Map.class.isAssignableFrom(type)
				|| type.getName().matches(".*\\.(JsonNode|jackson\\.databind\\.node\\.\\w+)");
	}

	private static boolean isOfApplication(Class<?> type) {
		return !ListenerTypes.isPlatform(type) && !type.isPrimitive() && !type.isArray();
	}

	private static boolean isSequence(Class<?> type) {
		return Collection.class.isAssignableFrom(type) || type.isArray();
	}

	private static ResolvableType element(ResolvableType sequence) {
		return sequence.isArray() ? sequence.getComponentType() : sequence.asCollection().getGeneric(0);
	}

	private static boolean isSimple(Class<?> type) {
		if (isSequence(type)) {
			// The mapper writes these two as text.
			return type.equals(byte[].class) || type.equals(char[].class);
		}
		return !isOfApplication(type) || type.isEnum() || wrapsOneValue(type);
	}

	private static boolean wrapsOneValue(Class<?> type) {
		return Stream.<AnnotatedElement[]>of(ReflectionUtils.getAllDeclaredMethods(type), type.getDeclaredFields())
			.flatMap(Arrays::stream)
			.flatMap((member) -> Arrays.stream(member.getAnnotations()))
			.map(Annotation::annotationType)
			.anyMatch((annotation) -> annotation.getName().equals("com.fasterxml.jackson.annotation.JsonValue"));
	}

}
