package io.github.postrider.spring;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.config.ContainerPostProcessor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.util.ClassUtils;

/**
 * Shows the inbox the records that a container is passing to its listener, whose method
 * may take only their payloads. It changes only the containers of methods with
 * {@link PostriderInbox}, and warns if one of them would skip records in an outage.
 */
final class KafkaRecords implements KafkaListenerAnnotationBeanPostProcessor.AnnotationEnhancer,
		ApplicationListener<ContextRefreshedEvent> {

	private static final String ATTRIBUTE = "containerPostProcessor";

	private static final ThreadLocal<Object> CURRENT = new ThreadLocal<>();

	private static final Log logger = LogFactory.getLog(KafkaRecords.class);

	private final ConfigurableListableBeanFactory beans;

	/** Retry topics give a container its error handler only after its post-processor. */
	private final Queue<Runnable> checks = new ConcurrentLinkedQueue<>();

	private final AtomicInteger containers = new AtomicInteger();

	KafkaRecords(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
	}

	/** Returns the thread's record, its batch of records, or null outside a container. */
	static @Nullable Object current() {
		return CURRENT.get();
	}

	@Override
	public Map<String, Object> apply(Map<String, Object> attributes, AnnotatedElement element) {
		Set<Method> methods = inboxMethods(element);
		if (methods.isEmpty()) {
			return attributes;
		}

		// A listener names only one post-processor, so this one calls the application's.
		String theirs = (String) attributes.getOrDefault(ATTRIBUTE, "");
		String ours = "postriderInboxContainer" + this.containers.incrementAndGet();
		this.beans.registerSingleton(ours, postProcessor(theirs, element, methods));

		attributes.put(ATTRIBUTE, ours);
		return attributes;
	}

	@SuppressWarnings("unchecked")
	private <K, V> ContainerPostProcessor<K, V, AbstractMessageListenerContainer<K, V>> postProcessor(String theirs,
			AnnotatedElement listener, Set<Method> methods) {
		return (container) -> {
			if (!theirs.isEmpty()) {
				this.beans.getBean(theirs, ContainerPostProcessor.class).postProcess(container);
			}

			ContainerProperties properties = container.getContainerProperties();
			if (properties.getMessageListener() instanceof BatchMessageListener<?, ?>) {
				methods.forEach(KafkaBatch::requireLists);
			}
			properties.setAdviceChain((MethodInterceptor) KafkaRecords::expose);
			this.checks.add(() -> warnOfDefaultErrorHandler(container, listener));
		};
	}

	@Override
	public void onApplicationEvent(ContextRefreshedEvent event) {
		for (Runnable check = this.checks.poll(); check != null; check = this.checks.poll()) {
			check.run();
		}
	}

	private static void warnOfDefaultErrorHandler(AbstractMessageListenerContainer<?, ?> container,
			AnnotatedElement listener) {
		// In Kafka's own transactions, an AfterRollbackProcessor gets the errors.
		if (container.getCommonErrorHandler() != null
				|| container.getContainerProperties().getKafkaAwareTransactionManager() != null) {
			return;
		}

		String name = (listener instanceof Method method) ? ClassUtils.getQualifiedMethodName(method)
				: ((Class<?>) listener).getName();
		logger.warn(name + " has @PostriderInbox, but Spring Kafka's default error handler skips a record after "
				+ "ten failures, as in a short outage of the database. Define a DefaultErrorHandler bean "
				+ "with an unlimited backoff, or with a DeadLetterPublishingRecoverer");
	}

	private static Set<Method> inboxMethods(AnnotatedElement listener) {
		if (listener instanceof Class<?> type) {
			return BeanMethod.annotated(type, PostriderInbox.class);
		}
		return AnnotatedElementUtils.hasAnnotation(listener, PostriderInbox.class) ? Set.of((Method) listener)
				: Set.of();
	}

	private static @Nullable Object expose(MethodInvocation call) throws Throwable {
		if (!call.getMethod().getName().equals("onMessage")) {
			return call.proceed();
		}

		CURRENT.set(call.getArguments()[0]);
		try {
			return call.proceed();
		}
		finally {
			CURRENT.remove();
		}
	}

}
