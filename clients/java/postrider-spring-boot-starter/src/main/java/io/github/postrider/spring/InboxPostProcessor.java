package io.github.postrider.spring;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import io.github.postrider.Postrider;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.core.MethodClassKey;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/**
 * Puts the inbox around each method with {@link PostriderInbox}, and checks those at
 * startup.
 */
final class InboxPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
		implements SmartInitializingSingleton {

	private final ApplicationContext context;

	private final Map<MethodClassKey, InboxMethod> methods = new ConcurrentHashMap<>();

	InboxPostProcessor(ApplicationContext context) {
		this.context = context;
		this.advisor = new DefaultPointcutAdvisor(new AnnotationMatchingPointcut(null, PostriderInbox.class, true),
				(MethodInterceptor) this::invoke);

		// The method's own @Transactional must join the inbox's, and Spring Kafka must
		// get the proxy.
		setBeforeExistingAdvisors(true);
		setProxyTargetClass(true);
		setOrder(LOWEST_PRECEDENCE - 1);
	}

	@Override
	public void afterSingletonsInstantiated() {
		InboxNames names = new InboxNames(this.context.getEnvironment(),
				new StrictRules(this.context.getBean(Postrider.class).isStrict()));

		for (BeanMethod source : this.context.getBean(AnnotatedMethods.class).all()) {
			PostriderInbox annotation = AnnotatedElementUtils.findMergedAnnotation(source.method(),
					PostriderInbox.class);
			if (annotation != null) {
				this.methods.put(new MethodClassKey(source.method(), source.beanClass()),
						new InboxMethod(source, annotation, this.context));
				names.claim(source, annotation);
			}
		}
	}

	private @Nullable Object invoke(MethodInvocation invocation) throws Exception {
		Class<?> beanClass = ClassUtils
			.getUserClass(AopProxyUtils.ultimateTargetClass(Objects.requireNonNull(invocation.getThis())));
		Method method = AopUtils.getMostSpecificMethod(invocation.getMethod(), beanClass);
		InboxMethod inbox = this.methods.get(new MethodClassKey(method, beanClass));

		Object records = KafkaRecords.current();
		if (inbox == null || records == null) {
			throw new SetupException(method, "has @PostriderInbox, but was not called by its Kafka container.",
					"Send it a record, or move its work to a method without the annotation.");
		}

		inbox.invoke((ProxyMethodInvocation) invocation, records);
		return null;
	}

}
