package io.github.postrider.spring;

import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import io.github.postrider.EventType;
import io.github.postrider.JsonCodec;
import io.github.postrider.NewEvent;
import io.github.postrider.TypeRef;
import io.github.postrider.Worker;

import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.ExpressionException;
import org.springframework.expression.ParserContext;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * A class with {@link RecordedEvent}: its declaration, and the templates for its events.
 */
final class EventClass {

	// Spring's soft references let DevTools drop the classes of a restarted application.
	private static final Map<Class<?>, EventClass> CACHE = new ConcurrentReferenceHashMap<>();

	private final RecordedEvent annotation;

	private final boolean needsName;

	private final boolean isFinal;

	private final EventType<Object> type;

	private final EvaluationContext context = new StandardEvaluationContext();

	private final Expression subject;

	private final Expression key;

	private final Expression tenant;

	private EventClass(Class<?> source) {
		RecordedEvent annotation = AnnotatedElementUtils.findMergedAnnotation(source, RecordedEvent.class);
		if (annotation == null) {
			throw new IllegalArgumentException(source.getName() + " is no event. Annotate it with @RecordedEvent.");
		}
		this.annotation = annotation;
		this.needsName = !hasOwnType(source) || source.getTypeParameters().length > 0;
		this.isFinal = Modifier.isFinal(source.getModifiers());
		requireHiddenSource(source);

		EventType<Object> type = EventType.of(annotation.type(), TypeRef.ofType(source)).version(annotation.version());
		if (!annotation.description().isEmpty()) {
			type = type.description(annotation.description());
		}
		this.type = annotation.external() ? type.external() : type;

		this.subject = parse(source, annotation.subject());
		this.key = parse(source, annotation.key());
		this.tenant = parse(source, annotation.tenant());
	}

	static boolean isMarked(Class<?> source) {
		return CACHE.containsKey(source) || AnnotatedElementUtils.hasAnnotation(source, RecordedEvent.class);
	}

	static EventClass of(Class<?> source) {
		return CACHE.computeIfAbsent(source, EventClass::new);
	}

	static boolean hasOwnType(Class<?> source) {
		return MergedAnnotations.from(source).isPresent(RecordedEvent.class);
	}

	static String typeNameOf(Class<?> source) {
		return Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(source, RecordedEvent.class)).type();
	}

	/**
	 * Returns the classes with their own type that this one names, and that a scan may
	 * have missed: itself, the one whose annotation it inherits, and those it permits.
	 */
	static Set<Class<?>> family(Class<?> source) {
		Set<Class<?>> family = new LinkedHashSet<>();
		if (MergedAnnotations.from(source, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
			.get(RecordedEvent.class)
			.getSource() instanceof Class<?> owner) {
			family.add(owner);
		}
		if (source.isSealed()) {
			Arrays.stream(source.getPermittedSubclasses()).map(EventClass::family).forEach(family::addAll);
		}
		return family;
	}

	/** Finds the marked classes in these packages and below. */
	static Set<Class<?>> scan(List<String> packages, ApplicationContext context) {
		var scanner = new ClassPathScanningCandidateComponentProvider(false, context.getEnvironment()) {
			@Override
			protected boolean isCandidateComponent(AnnotatedBeanDefinition definition) {
				// An interface or an abstract class can carry the annotation for its
				// subclasses.
				return !definition.getMetadata().isAnnotation();
			}
		};
		scanner.setResourceLoader(context);
		scanner.addIncludeFilter(new AnnotationTypeFilter(RecordedEvent.class));

		Set<Class<?>> classes = new LinkedHashSet<>();
		for (String name : packages) {
			for (BeanDefinition found : scanner.findCandidateComponents(name)) {
				classes.add(ClassUtils.resolveClassName(Objects.requireNonNull(found.getBeanClassName()),
						context.getClassLoader()));
			}
		}
		return classes;
	}

	/**
	 * Declares the types. If two classes shared one, each listener would get the other's
	 * events.
	 */
	static void declare(Set<Class<?>> classes, Worker.Builder worker) {
		Map<String, Class<?>> owners = new HashMap<>();
		for (Class<?> source : classes) {
			EventClass event = of(source);
			Class<?> owner = owners.putIfAbsent(event.typeName(), source);

			if (owner != null) {
				throw new SetupException("%s and %s both declare the type %s.".formatted(owner.getName(),
						source.getName(), event.typeName()), "Give each @RecordedEvent its own type.");
			}
			worker.type(event.type);
		}
	}

	String typeName() {
		return this.type.name();
	}

	NewEvent event(Object data, JsonCodec json) {
		String subject = fill(this.subject, data);
		NewEvent event = this.needsName ? withClass(subject, data, json) : this.type.event(subject, data);
		if (!this.needsName && !this.isFinal) {
			event = event.header(ClassHeader.NAME, ClassHeader.ANNOTATED_CLASS);
		}

		event = event.tenant(fill(this.tenant, data));
		return this.annotation.key().isEmpty() ? event : event.key(fill(this.key, data));
	}

	private NewEvent withClass(String subject, Object data, JsonCodec json) {
		ResolvableType sent = ClassHeader.typeOf(data);
		EventType<Object> checked = (sent.hasGenerics() && isReadable(data, sent, json))
				? EventType.of(typeName(), TypeRef.ofType(sent.getType())) : this.type;
		return checked.event(subject, data).header(ClassHeader.NAME, ClassHeader.write(sent));
	}

	/** A type argument that can only be written still serves a listener of maps. */
	private static boolean isReadable(Object data, ResolvableType type, JsonCodec json) {
		try {
			json.read(json.write(data), type.getType());
			return true;
		}
		catch (Exception | StackOverflowError ex) {
			return false;
		}
	}

	// SpEL would leave out a null, such as the id of an unsaved entity, and so merge
	// subjects.
	private String fill(Expression template, Object data) {
		Expression[] parts = (template instanceof CompositeStringExpression composite) ? composite.getExpressions()
				: new Expression[] { template };

		StringBuilder text = new StringBuilder();
		for (Expression part : parts) {
			Object value = part.getValue(this.context, data);
			Assert.notNull(value, () -> "#{%s} is null in a %s. Set it before you publish the event."
				.formatted(part.getExpressionString(), data.getClass().getName()));
			text.append(value);
		}
		return text.toString();
	}

	private static Expression parse(Class<?> source, String template) {
		String problem = "The template \"%s\" of %s is invalid.".formatted(template, source.getName());
		String advice = "Write the event's properties as in \"order:#{id}\".";
		if (!template.contains("#{") && (template.contains("{") || template.startsWith("#"))) {
			throw new SetupException(problem, advice);
		}

		try {
			return new SpelExpressionParser().parseExpression(template, ParserContext.TEMPLATE_EXPRESSION);
		}
		catch (ExpressionException ex) {
			throw new SetupException(problem, advice, ex);
		}
	}

	private static void requireHiddenSource(Class<?> source) {
		String[] ignored = MergedAnnotations.from(source, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
			.get("com.fasterxml.jackson.annotation.JsonIgnoreProperties")
			.getValue("value", String[].class)
			.orElse(new String[0]);

		if (ApplicationEvent.class.isAssignableFrom(source) && !List.of(ignored).contains("source")) {
			throw new SetupException(source.getName() + " would have its publisher in its payload.",
					"Do not extend ApplicationEvent, or add @JsonIgnoreProperties({ \"source\", \"timestamp\" }).");
		}
	}

}
