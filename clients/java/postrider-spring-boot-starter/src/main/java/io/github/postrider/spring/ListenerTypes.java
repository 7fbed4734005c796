package io.github.postrider.spring;

import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import io.github.postrider.PayloadTypes;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.util.function.SingletonSupplier;

/**
 * Decides which events are objects of a listener's parameter, and as which class each is
 * read. A parameter that is no event class, such as a map or a record with some of the
 * fields, reads every payload as itself.
 */
final class ListenerTypes implements PayloadTypes {

	private final String listener;

	private final ResolvableType wanted;

	/** The class with the annotation of each event type. */
	private final Supplier<Map<String, Class<?>>> owners;

	private final List<String> packages;

	private final StrictRules rules;

	private final PassedOverLog passedOver;

	/** {@code eventClasses} is read at the first event, when it is complete. */
	ListenerTypes(String listener, ResolvableType wanted, Collection<Class<?>> eventClasses, List<String> packages,
			StrictRules rules, PassedOverLog passedOver) {
		this.listener = listener;
		this.wanted = wanted;
		this.owners = SingletonSupplier.of(() -> byTypeName(eventClasses, wanted.toClass()));
		this.packages = packages;
		this.rules = rules;
		this.passedOver = passedOver;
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
		ResolvableType unnamed = ClassHeader.withUnknownArguments(owner);
		ResolvableType sent = (header == null || header.equals(ClassHeader.ANNOTATED_CLASS)) ? unnamed
				: ClassHeader.read(header, owner.getClassLoader());
		if (sent == null || !owner.isAssignableFrom(sent.toClass())) {
			refuse("gets an event of the type %s whose header %s names no class of this application."
				.formatted(eventType, ClassHeader.NAME), "Deploy that class, or take a class without @RecordedEvent.");
			return this.wanted.toClass().isAssignableFrom(owner) ? readAs(unnamed) : declared();
		}

		Type chosen;
		if (this.wanted.toClass().isAssignableFrom(sent.toClass())) {
			chosen = TypeArguments.mayFit(this.wanted, sent) ? readAs(sent) : null;
		}
		else {
			chosen = ofOtherClass(owner, header != null);
		}

		if (chosen == null) {
			this.passedOver.report(this.listener, this.wanted, eventType, sent);
		}
		return chosen;
	}

	/**
	 * Says whether the listener is called with an event that is known to be of this
	 * class.
	 */
	boolean takes(ResolvableType sent) {
		return !takesEventClasses()
				|| (this.wanted.toClass().isAssignableFrom(sent.toClass()) && TypeArguments.mayFit(this.wanted, sent));
	}

	private boolean takesEventClasses() {
		Class<?> parameter = this.wanted.toClass();
		return EventClass.isMarked(parameter) || (!isPlatform(parameter)
				&& this.owners.get().values().stream().anyMatch(parameter::isAssignableFrom));
	}

	private @Nullable Type ofOtherClass(Class<?> owner, boolean hasHeader) {
		Class<?> parameter = this.wanted.toClass();
		if (owner.isAssignableFrom(parameter) || Modifier.isAbstract(parameter.getModifiers())) {
			// Earlier releases wrote no header, so without one it may still be a
			// subclass.
			return (!hasHeader && TypeArguments.mayShareObjects(owner, parameter)) ? declared() : null;
		}

		refuse("reads a %s as a %s.".formatted(owner.getName(), parameter.getName()),
				"Take a supertype of both, or a class without @RecordedEvent, or narrow its types.");
		return declared();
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
	 * Returns what the listener declares for a type variable of the class that was sent,
	 * or else the variable with its bound.
	 */
	private static ResolvableType declaredFor(ResolvableType wanted, Class<?> sent, int variable) {
		ResolvableType[] passedOn = ResolvableType.forClass(sent).as(wanted.toClass()).getGenerics();
		for (int index = 0; index < passedOn.length; index++) {
			if (passedOn[index].getType().equals(sent.getTypeParameters()[variable])
					&& wanted.getGeneric(index).resolve() != null) {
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

	static boolean isPlatform(Class<?> type) {
		return type.getName().startsWith("java.");
	}

}
