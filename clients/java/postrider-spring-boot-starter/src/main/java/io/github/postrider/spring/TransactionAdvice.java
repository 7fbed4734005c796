package io.github.postrider.spring;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * The advice with which Spring applies a method's {@code @Transactional}.
 *
 * @param method the method
 * @param proxy the layer of the bean that has the advice
 * @param interceptor the advice
 * @param attribute what the advice reads from the method
 */
record TransactionAdvice(Method method, Advised proxy, TransactionInterceptor interceptor,
		TransactionAttribute attribute) {

	/** Returns null if the method is not transactional. */
	static @Nullable TransactionAdvice find(BeanMethod handler, Object bean) {
		for (Object layer = bean; layer instanceof Advised proxy; layer = AopProxyUtils.getSingletonTarget(layer)) {
			for (Advisor advisor : proxy.getAdvisors()) {
				if (advisor.getAdvice() instanceof TransactionInterceptor interceptor && appliesTo(advisor, handler)) {
					TransactionAttribute attribute = Objects.requireNonNull(interceptor.getTransactionAttributeSource())
						.getTransactionAttribute(handler.method(), handler.beanClass());
					if (attribute != null) {
						return new TransactionAdvice(handler.method(), proxy, interceptor, attribute);
					}
				}
			}
		}

		if (handler.declaredTransaction() != null) {
			throw handler.refusal("has @Transactional, but no proxy applies it.",
					"Use @EnableTransactionManagement with proxies, and a transaction manager bean.");
		}
		return null;
	}

	/** Runs a check in place of the method, to see which transaction Spring gives it. */
	void rehearse(Runnable check) {
		try {
			this.interceptor.invoke(new Rehearsal(this.method, this.proxy, check));
		}
		catch (Throwable ex) {
			ReflectionUtils.rethrowRuntimeException(ex);
		}
	}

	boolean beginsTransactionOn(DataSource dataSource) {
		AtomicBoolean isBound = new AtomicBoolean();
		try {
			rehearse(() -> isBound.set(TransactionSynchronizationManager.hasResource(dataSource)));
		}
		catch (RuntimeException ex) {
			// Another database, such as a replica, need not be up at the start.
			return false;
		}
		return isBound.get();
	}

	private static boolean appliesTo(Advisor advisor, BeanMethod handler) {
		return !(advisor instanceof PointcutAdvisor selective)
				|| selective.getPointcut().getMethodMatcher().matches(handler.method(), handler.beanClass());
	}

	private record Rehearsal(Method method, Object bean, Runnable check) implements MethodInvocation {

		@Override
		public @Nullable Object proceed() {
			this.check.run();
			return null;
		}

		@Override
		public Method getMethod() {
			return this.method;
		}

		@Override
		public AccessibleObject getStaticPart() {
			return this.method;
		}

		@Override
		public Object getThis() {
			return this.bean;
		}

		@Override
		public Object[] getArguments() {
			return new Object[0];
		}
	}

}
