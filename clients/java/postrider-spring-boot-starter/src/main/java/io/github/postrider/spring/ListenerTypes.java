package io.github.postrider.spring;

import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import io.github.postrider.PayloadTypes;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.util.function.SingletonSupplier;

/**
 * Decides which events are objects of a listener's parameter, and as which class each is
 * read. A parameter that is no event class, such as a map or a record with some of the
 * fields, reads every payload as itself.
 */
final class ListenerTypes implements PayloadTypes {

	private static final int PASSED_OVER_MAX = 100;

	private static final Log logger = LogFactory.getLog(ListenerTypes.class);

	private final String listener;

	private final ResolvableType wanted;

	/** The class with the annotation of each event type. */
	private final Supplier<Map<String, Class<?>>> owners;

	private final List<String> packages;

	private final StrictRules rules;

	/** The classes that the log has named. */
	private final Set<String> passedOver = ConcurrentHashMap.newKeySet();

	/** {@code eventClasses} is read at the first event, when it is complete. */
	ListenerTypes(String listener, ResolvableType wanted, Collection<Class<?>> eventClasses, List<String> packages,
			StrictRules rules) {
		this.listener = listener;
		this.wanted = wanted;
		this.owners = SingletonSupplier.of(() -> byTypeName(eventClasses, wanted.toClass()));
		this.packages = packages;
		this.rules = rules;
	}

	private static Map<String, Class<?>> byTypeName(Collection<Class<?>> eventClasses, Class<?> wanted) {
		Map<String, Class<?>> owners = new HashMap<>();
		eventClasses.forEach((each) -> owners.put(EventClass.typeNameOf(each), each));
		EventClass.family(wanted).forEach((each) -> owners.put(EventClass.typeNameOf(each), each));
		return owners;
	}

	@Override
	public @Nullable Type of(String eventType, Map<String, String> headers) {
		Class<?> owner = this.owners.get().get(eventType);
		if (owner == null || !takesEventClasses()) {
			return declared();
		}

		String header = headers.get(ClassHeader.NAME);
		ResolvableType sent = (header != null) ? ClassHeader.read(header, owner.getClassLoader())
				: ResolvableType.forClass(owner);
		if (sent == null || !owner.isAssignableFrom(sent.toClass())) {
			refuse("gets an event of the type %s whose header %s names no class of this application."
				.formatted(eventType, ClassHeader.NAME), "Deploy that class, or take a class without @RecordedEvent.");
			return this.wanted.toClass().isAssignableFrom(owner) ? readAs(ResolvableType.forClass(owner)) : declared();
		}

		Type chosen;
		if (this.wanted.toClass().isAssignableFrom(sent.toClass())) {
			chosen = accepts(this.wanted, sent) ? readAs(sent) : null;
		}
		else {
			chosen = ofOtherClass(owner, header != null);
		}

		if (chosen == null && this.passedOver.size() < PASSED_OVER_MAX && this.passedOver.add(sent.toString())) {
			logger.info(
					"The listener %s takes %s, so it passes over each %s".formatted(this.listener, this.wanted, sent));
		}
		return chosen;
	}

	private boolean takesEventClasses() {
		Class<?> parameter = this.wanted.toClass();
		return EventClass.isMarked(parameter) || (!isPlatform(parameter)
				&& this.owners.get().values().stream().anyMatch(parameter::isAssignableFrom));
	}

	private @Nullable Type ofOtherClass(Class<?> owner, boolean hasHeader) {
		Class<?> parameter = this.wanted.toClass();
		boolean isRelative = owner.isAssignableFrom(parameter);

		// Earlier versions wrote no header, so without one it may still be the subclass.
		boolean isCertain = isRelative ? (hasHeader || this.rules.isStrict())
				: Modifier.isAbstract(parameter.getModifiers());
		if (isCertain) {
			return null;
		}

		refuse("reads a %s as a %s.".formatted(owner.getName(), parameter.getName()),
				"Take a supertype of both, or a class without @RecordedEvent, or narrow its types.");
		return declared();
	}

	/** An argument may be a subclass, and one that is not known is no obstacle. */
	private static boolean accepts(ResolvableType wanted, ResolvableType sent) {
		if (isUntyped(wanted.toClass()) || sent.toClass().equals(Object.class)) {
			return true;
		}
		if (!wanted.toClass().isAssignableFrom(sent.toClass())) {
			// The platform's containers stand in for each other, as they do in JSON.
			return isContainer(wanted.toClass()) && isContainer(sent.toClass())
					&& accepts(wanted.asCollection().getGeneric(0), sent.asCollection().getGeneric(0));
		}

		ResolvableType seen = sent.as(wanted.toClass());
		for (int index = 0; index < wanted.getGenerics().length; index++) {
			if (!accepts(wanted.getGeneric(index), seen.getGeneric(index))) {
				return false;
			}
		}
		return true;
	}

	private Type readAs(ResolvableType sent) {
		return merged(this.wanted, sent).getType();
	}

	/**
	 * Returns the class that was sent, with the listener's own where that is not known.
	 */
	private ResolvableType merged(ResolvableType wanted, ResolvableType sent) {
		ResolvableType[] arguments = sent.getGenerics().clone();
		for (int index = 0; index < arguments.length; index++) {
			ResolvableType argument = arguments[index];
			ResolvableType declared = declaredFor(wanted, sent.toClass(), index);

			boolean isUsable = declared.toClass().isAssignableFrom(argument.toClass())
					&& !argument.toClass().equals(Object.class) && isTrusted(argument.toClass(), declared.toClass());
			if (isUsable) {
				arguments[index] = merged(declared, argument);
			}
			else {
				arguments[index] = (declared.resolve() != null) ? declared : ResolvableType.forClass(Object.class);
			}
		}
		return ClassHeader.with(sent.toClass(), arguments);
	}

	/**
	 * Returns what the listener declares for a type variable of the class that was sent.
	 */
	private static ResolvableType declaredFor(ResolvableType wanted, Class<?> sent, int variable) {
		ResolvableType[] passedOn = ResolvableType.forClass(sent).as(wanted.toClass()).getGenerics();
		for (int index = 0; index < passedOn.length; index++) {
			if (passedOn[index].getType().equals(sent.getTypeParameters()[variable])) {
				return wanted.getGeneric(index);
			}
		}
		return ResolvableType.forClass(sent).getGeneric(variable);
	}

	/** Whoever can record an event must not choose any class for the mapper to create. */
	private boolean isTrusted(Class<?> sent, Class<?> declared) {
		String name = sent.getName();
		return sent.equals(declared) || !isPlatform(declared)
				|| name.matches(
						"java\\.(lang\\.(String|Boolean|Byte|Short|Integer|Long|Float|Double)|math\\.\\w+|time\\.\\w+"
								+ "|util\\.(UUID|List|Set|Map|Optional))")
				|| name.startsWith(this.wanted.toClass().getPackageName() + ".")
				|| this.packages.stream().anyMatch((each) -> name.startsWith(each + "."));
	}

	private Type declared() {
		return this.wanted.hasGenerics() ? this.wanted.getType() : this.wanted.toClass();
	}

	private void refuse(String problem, String advice) {
		this.rules.refuse(new SetupException("The listener " + this.listener + " " + problem, advice));
	}

	private static boolean isUntyped(Class<?> type) {
		return type.equals(Object.class) || Map.class.isAssignableFrom(type) || type.getName().endsWith(".JsonNode");
	}

	private static boolean isContainer(Class<?> type) {
		return Collection.class.isAssignableFrom(type) && isPlatform(type);
	}

	static boolean isPlatform(Class<?> type) {
		return type.getName().startsWith("java.");
	}

}
