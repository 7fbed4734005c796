package io.github.postrider.spring;

import java.lang.annotation.Annotation;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

import io.github.postrider.JobKind;
import io.github.postrider.Periodic;
import io.github.postrider.Policy;
import io.github.postrider.Postrider;
import io.github.postrider.PostriderException;
import io.github.postrider.Subscription;
import io.github.postrider.Worker;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.beans.BeansException;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.Assert;

/**
 * Turns annotations into the worker's types, subscriptions, job kinds and periodic jobs.
 */
final class HandlerRegistrar {

	private static final Log logger = LogFactory.getLog(HandlerRegistrar.class);

	private final ApplicationContext context;

	private final SpringTransactions transactions;

	private final Worker.Builder worker;

	private final StrictRules rules;

	private final PassedOverLog passedOver;

	private final List<String> packages = new ArrayList<>();

	private final Inventory inventory = new Inventory();

	private final Set<Class<?>> eventClasses = new LinkedHashSet<>();

	private final Map<String, BeanMethod> handlersByName = new HashMap<>();

	HandlerRegistrar(ApplicationContext context, SpringTransactions transactions, Worker.Builder worker) {
		this.context = context;
		this.transactions = transactions;
		this.worker = worker;
		this.rules = new StrictRules(context.getBean(Postrider.class).isStrict());
		this.passedOver = new PassedOverLog(this.rules.isStrict());
	}

	void register(List<BeanMethod> methods, List<String> eventPackages, boolean measuresBacklog) {
		this.packages.addAll(eventPackages);
		if (AutoConfigurationPackages.has(this.context)) {
			this.packages.addAll(AutoConfigurationPackages.get(this.context));
		}
		this.eventClasses.addAll(EventClass.scan(this.packages, this.context));

		for (BeanMethod source : methods) {
			PostriderListener listener = AnnotatedElementUtils.findMergedAnnotation(source.method(),
					PostriderListener.class);
			PostriderJob job = AnnotatedElementUtils.findMergedAnnotation(source.method(), PostriderJob.class);

			if (AnnotatedElementUtils.hasAnnotation(source.method(), PostriderInbox.class)
					&& !this.context.containsBean("postriderInboxPostProcessor")) {
				throw source.refusal("has @PostriderInbox, which needs Spring Kafka.",
						"For other brokers, call the inbox in PostriderTemplate.execute().");
			}

			if (AnnotatedElementUtils.hasAnnotation(source.method(), PostriderInbox.class)) {
				this.inventory.inbox(source);
			}

			try {
				if (listener != null) {
					addSubscription(source, listener);
				}
				if (job != null) {
					addJob(source, job);
				}
			}
			catch (IllegalArgumentException | DateTimeException | PostriderException | BeansException ex) {
				throw source.refusal("has an invalid attribute: " + ex.getMessage(), "Correct its annotation.");
			}
		}

		EventClass.declare(this.eventClasses, this.worker);
		new Forwards(this.context, this.eventClasses).declare(this.worker, this.inventory);

		this.eventClasses.forEach((source) -> this.inventory.type(EventClass.of(source).typeName()));
		this.inventory.report();
		if (measuresBacklog) {
			this.inventory.watchUnreceivedTypes(this.worker);
		}
	}

	private void addSubscription(BeanMethod source, PostriderListener listener) {
		if (AnnotatedElementUtils.hasAnnotation(source.method(), EventListener.class)) {
			throw source.refusal("is also a listener of Spring's, so it would get each event twice.",
					"Remove @EventListener, @TransactionalEventListener or @ApplicationModuleListener.");
		}
		HandlerMethod handler = handler(source, false);
		handler.warnOfDroppedResult();

		String name = claimName(source, listener.value(), listener.formerName());
		String[] types = types(source, listener, handler);
		ListenerTypes payloadTypes = new ListenerTypes(name, handler.payload(), this.eventClasses, this.packages,
				this.rules, this.passedOver);
		this.passedOver.addListener(types, payloadTypes::takes);

		Subscription<Object> subscription = Subscription.of(name, handler.payloadType(), types)
			.payloadTypes(payloadTypes)
			.policy(policy(listener, handler));
		subscription = withText(subscription, listener.filter(), Subscription::filter);
		subscription = withText(subscription, listener.backfill(), Subscription::backfill);
		subscription = withNumber(subscription, listener.batch(), Subscription::batch);
		if (listener.pipelined()) {
			subscription = subscription.pipelined();
		}

		this.inventory.listener(subscription.name(), source);
		if (handler.takesBatches()) {
			this.worker.batchSubscription(subscription, handler::handle);
		}
		else {
			this.worker.subscription(subscription, handler::handle);
		}
	}

	private String[] types(BeanMethod source, PostriderListener listener, HandlerMethod handler) {
		if (listener.types().length > 0) {
			return Arrays.stream(listener.types()).map(this::resolve).toArray(String[]::new);
		}

		Class<?> payload = handler.payloadClass();
		if (!EventClass.hasOwnType(payload)) {
			return typesOfSubclasses(source, payload);
		}
		for (Class<?> other : this.eventClasses) {
			if (!other.equals(payload) && payload.isAssignableFrom(other)) {
				throw source.refusal("would miss " + other.getName() + ", which has its own type.",
						"Set the listener's types.");
			}
		}

		this.eventClasses.add(payload);
		return new String[] { EventClass.of(payload).typeName() };
	}

	/** Returns the types of the events that an interface or superclass stands for. */
	private String[] typesOfSubclasses(BeanMethod source, Class<?> payload) {
		this.eventClasses.addAll(EventClass.family(payload).stream().filter(payload::isAssignableFrom).toList());
		String[] types = this.eventClasses.stream()
			.filter(payload::isAssignableFrom)
			.map(EventClass::typeNameOf)
			.sorted()
			.toArray(String[]::new);

		// A class that only inherits the annotation shares its type with its siblings.
		if (types.length == 0 || EventClass.isMarked(payload) || ListenerTypes.isPlatform(payload)) {
			throw source.refusal("does not say which events it wants.",
					"Set the listener's types, or take a class that has its own @RecordedEvent, or a supertype of such classes.");
		}
		return types;
	}

	private void addJob(BeanMethod source, PostriderJob job) {
		HandlerMethod handler = handler(source, true);
		JobKind<Object> kind = JobKind.of(claimName(source, job.value(), job.formerName()), handler.payloadType())
			.policy(policy(job, handler));
		this.worker.jobWithOutput(kind, handler::handle);

		String cron = resolve(job.cron());
		this.inventory.job(kind.name(), source, cron);
		if (cron.equals(Scheduled.CRON_DISABLED)) {
			this.worker.withoutPeriodic(kind.name());
		}
		else if (!cron.isEmpty()) {
			SpringCron.warningOfWeekdays(cron)
				.ifPresent((warning) -> logger.warn("In the cron of " + kind.name() + ", " + warning));
			Periodic periodic = Periodic.of(kind.name(), kind, SpringCron.forEngine(cron, this.rules.isStrict()))
				.timeZone(zoneOf(kind.name(), cron, resolve(job.zone())));
			this.worker.periodic(withNumber(periodic, job.version(), Periodic::version));
		}
	}

	private static ZoneId zoneOf(String name, String cron, String zone) {
		if (!zone.isEmpty()) {
			return SpringCron.zoneOf(zone);
		}

		ZoneId own = ZoneId.systemDefault();
		if (SpringCron.differsFromUtc(cron, own)) {
			logger.warn(
					"The cron of %s is read in UTC, where @Scheduled would use %s. Set its zone to the one that you mean"
						.formatted(name, own));
		}
		return ZoneId.of("UTC");
	}

	private HandlerMethod handler(BeanMethod source, boolean isJob) {
		return new HandlerMethod(source, this.context.getBean(source.beanName()), isJob, this.transactions);
	}

	private String claimName(BeanMethod source, String attribute, String formerAttribute) {
		String name = resolve(attribute);
		BeanMethod other = this.handlersByName.putIfAbsent(name, source);
		if (other != null) {
			throw source.refusal("shares the name \"%s\" with %s() of the bean %s.".formatted(name,
					other.method().getName(), other.beanName()), "Give each listener and job its own name.");
		}

		String former = resolve(formerAttribute);
		if (!former.isEmpty()) {
			this.worker.rename(former, name);
		}
		return name;
	}

	/** Reads the attributes that listeners and jobs have in common. */
	private Policy policy(Annotation annotation, HandlerMethod handler) {
		MergedAnnotation<?> attributes = MergedAnnotation.from(annotation);
		String beanName = resolve(attributes.getString("policy"));
		Policy policy = beanName.isEmpty() ? Policy.defaults() : this.context.getBean(beanName, Policy.class);

		policy = withText(policy, attributes.getString("queue"), Policy::queue);
		policy = withText(policy, attributes.getString("timeout"),
				(base, text) -> base.timeout(DurationStyle.detectAndParse(text)));
		policy = withNumber(policy, attributes.getInt("maxAttempts"), Policy::maxAttempts);
		policy = withNumber(policy, attributes.getInt("version"), Policy::version);

		Policy.OnFailure[] inOrder = attributes.getEnumArray("inOrder", Policy.OnFailure.class);
		Assert.isTrue(inOrder.length <= 1, "inOrder takes one value");
		if (inOrder.length == 1) {
			policy = policy.inOrder(inOrder[0]);
		}

		return handler.isTransactional() ? policy.completesInTransaction() : policy;
	}

	private <T> T withText(T base, String attribute, BiFunction<T, String, T> option) {
		String text = resolve(attribute);
		return text.isEmpty() ? base : option.apply(base, text);
	}

	private static <T> T withNumber(T base, int attribute, BiFunction<T, Integer, T> option) {
		return (attribute == 0) ? base : option.apply(base, attribute);
	}

	private String resolve(String attribute) {
		return this.context.getEnvironment().resolveRequiredPlaceholders(attribute);
	}

}
