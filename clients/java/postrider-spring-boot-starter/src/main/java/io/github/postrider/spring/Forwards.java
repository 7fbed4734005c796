package io.github.postrider.spring;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import io.github.postrider.Policy;
import io.github.postrider.PostriderException;
import io.github.postrider.Subscription;
import io.github.postrider.Worker;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeansException;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.StringUtils;

/**
 * Declares the subscriptions with sinks, from {@link PostriderForward} and from the
 * properties under {@code postrider.forwards}.
 */
final class Forwards {

	private final ApplicationContext context;

	private final Map<String, PostriderForward> annotations = new HashMap<>();

	private final Map<String, Set<String>> annotatedTypes = new HashMap<>();

	Forwards(ApplicationContext context, Collection<Class<?>> eventClasses) {
		this.context = context;
		for (Class<?> source : eventClasses) {
			AnnotatedElementUtils.findMergedRepeatableAnnotations(source, PostriderForward.class)
				.forEach((annotation) -> add(source, annotation));
		}
	}

	private void add(Class<?> source, PostriderForward annotation) {
		RecordedEvent event = AnnotatedElementUtils.findMergedAnnotation(source, RecordedEvent.class);
		boolean staysInDatabase = resolve(annotation.sink()).equals("sql");
		if (event == null || !(event.external() || staysInDatabase)) {
			throw new SetupException(source.getName() + " has @PostriderForward, but may not leave the database.",
					"Set external = true in its @RecordedEvent.");
		}

		String name = resolve(annotation.value());
		PostriderForward other = this.annotations.putIfAbsent(name, annotation);
		if (other != null && !other.equals(annotation)) {
			throw new SetupException(
					"The @PostriderForward \"%s\" of %s differs from another of that name.".formatted(name,
							source.getName()),
					"Make them equal, as in an annotation of your own, or give each its own name.");
		}
		this.annotatedTypes.computeIfAbsent(name, (_) -> new TreeSet<>()).add(event.type());
	}

	void declare(Worker.Builder worker, Inventory inventory) {
		Map<String, Options> properties = properties();
		Set<String> names = new TreeSet<>(properties.keySet());
		names.addAll(this.annotations.keySet());

		for (String name : names) {
			try {
				Options options = properties.getOrDefault(name, Options.DEFAULTS).over(annotated(name));
				worker.forward(subscription(name, options), options.sinkOrKafka(), options.settings());
				if (StringUtils.hasText(options.formerName())) {
					worker.rename(options.formerName(), name);
				}
				inventory.forward(name, options.types(), options.sinkOrKafka());
			}
			catch (IllegalArgumentException | PostriderException | BeansException ex) {
				throw new SetupException("The forward \"%s\" is invalid: %s".formatted(name, ex.getMessage()),
						"Correct its @PostriderForward, or postrider.forwards[%s].".formatted(name));
			}
		}
	}

	// By default, Spring would drop a misspelled option, or a whole name with a dot.
	private Map<String, Options> properties() {
		BindHandler handler = new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter());
		try {
			return Binder.get(this.context.getEnvironment())
				.bind("postrider.forwards", Bindable.mapOf(String.class, Options.class), handler)
				.orElseGet(Map::of);
		}
		catch (BindException ex) {
			throw new SetupException(
					"postrider.forwards is invalid: " + NestedExceptionUtils.getMostSpecificCause(ex).getMessage(),
					"Check the spelling. Put a name with a dot into brackets: postrider.forwards[orders.out].types.");
		}
	}

	private Options annotated(String name) {
		PostriderForward annotation = this.annotations.get(name);
		if (annotation == null) {
			return Options.DEFAULTS;
		}

		Map<String, String> settings = new HashMap<>();
		for (String setting : annotation.settings()) {
			String[] parts = setting.split("=", 2);
			if (parts.length < 2) {
				throw new IllegalArgumentException("each of its settings must look like topic=orders");
			}
			settings.put(parts[0].strip(), resolve(parts[1].strip()));
		}
		return new Options(List.copyOf(this.annotatedTypes.getOrDefault(name, Set.of())), resolve(annotation.sink()),
				settings, annotation.pipelined(), resolve(annotation.filter()), resolve(annotation.backfill()),
				annotation.version(), resolve(annotation.policy()), resolve(annotation.formerName()));
	}

	private Subscription<Object> subscription(String name, Options options) {
		if (options.types().isEmpty()) {
			throw new IllegalArgumentException("it has no types, and no event class has a forward of that name");
		}

		Policy policy = StringUtils.hasText(options.policy()) ? this.context.getBean(options.policy(), Policy.class)
				: Policy.defaults();
		if (options.version() != null && options.version() != 0) {
			policy = policy.version(options.version());
		}

		Subscription<Object> subscription = Subscription.of(name, Object.class, options.types().toArray(String[]::new))
			.policy(policy);
		if (StringUtils.hasText(options.filter())) {
			subscription = subscription.filter(options.filter());
		}
		if (StringUtils.hasText(options.backfill())) {
			subscription = subscription.backfill(options.backfill());
		}
		return Boolean.TRUE.equals(options.pipelined()) ? subscription.pipelined() : subscription;
	}

	private String resolve(String attribute) {
		return this.context.getEnvironment().resolveRequiredPlaceholders(attribute);
	}

	/** The attributes of {@link PostriderForward}, and the types or globs to send. */
	record Options(@DefaultValue List<String> types, @Nullable String sink, @DefaultValue Map<String, String> settings,
			@Nullable Boolean pipelined, @Nullable String filter, @Nullable String backfill, @Nullable Integer version,
			@Nullable String policy, @Nullable String formerName) {

		static final Options DEFAULTS = new Options(List.of(), null, Map.of(), null, null, null, null, null, null);

		Options over(Options base) {
			// Spring turns the underscores of an environment variable into dots.
			Map<String, String> merged = new TreeMap<>(base.settings);
			this.settings
				.forEach((name, value) -> merged.put(name.toLowerCase(Locale.ROOT).replaceAll("[.-]", "_"), value));

			return new Options(this.types.isEmpty() ? base.types : this.types, first(this.sink, base.sink), merged,
					first(this.pipelined, base.pipelined), first(this.filter, base.filter),
					first(this.backfill, base.backfill), first(this.version, base.version),
					first(this.policy, base.policy), first(this.formerName, base.formerName));
		}

		String sinkOrKafka() {
			return (this.sink != null) ? this.sink : "kafka";
		}

		private static <T> @Nullable T first(@Nullable T preferred, @Nullable T other) {
			return (preferred != null) ? preferred : other;
		}

		// A record's own text would show the sink's secrets.
		@Override
		public String toString() {
			return "Options[types=" + this.types + "]";
		}
	}

}
