package io.github.postrider.spring;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.config.ContainerPostProcessor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;

/**
 * Shows the inbox the records that a container is passing to its listener, whose method
 * may take only their payloads. It changes only the containers of methods with
 * {@link PostriderInbox}.
 */
final class KafkaRecords implements KafkaListenerAnnotationBeanPostProcessor.AnnotationEnhancer {

	private static final String ATTRIBUTE = "containerPostProcessor";

	private static final ThreadLocal<Object> CURRENT = new ThreadLocal<>();

	private final ConfigurableListableBeanFactory beans;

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
		this.beans.registerSingleton(ours, postProcessor(theirs, methods));

		attributes.put(ATTRIBUTE, ours);
		return attributes;
	}

	@SuppressWarnings("unchecked")
	private <K, V> ContainerPostProcessor<K, V, AbstractMessageListenerContainer<K, V>> postProcessor(String theirs,
			Set<Method> methods) {
		return (container) -> {
			if (!theirs.isEmpty()) {
				this.beans.getBean(theirs, ContainerPostProcessor.class).postProcess(container);
			}

			ContainerProperties properties = container.getContainerProperties();
			if (properties.getMessageListener() instanceof BatchMessageListener<?, ?>) {
				methods.forEach(KafkaBatch::requireLists);
			}
			properties.setAdviceChain((MethodInterceptor) KafkaRecords::expose);
		};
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
