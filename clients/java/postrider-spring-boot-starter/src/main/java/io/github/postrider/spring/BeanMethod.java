package io.github.postrider.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

import org.aopalliance.intercept.MethodInterceptor;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * An annotated method of a bean.
 *
 * @param beanName the bean's name
 * @param beanClass the bean's class, behind any proxy
 * @param method the method as that class has it
 */
record BeanMethod(String beanName, Class<?> beanClass, Method method) {

	static final List<Class<? extends Annotation>> ANNOTATIONS = List.of(PostriderListener.class, PostriderJob.class,
			PostriderInbox.class);

	static Set<Method> annotated(Class<?> type, Class<? extends Annotation> annotation) {
		return annotated(type).stream()
			.filter((method) -> AnnotatedElementUtils.hasAnnotation(method, annotation))
			.collect(Collectors.toSet());
	}

	static Set<Method> annotated(Class<?> type) {
		if (!AnnotationUtils.isCandidateClass(type, ANNOTATIONS)) {
			return Set.of();
		}

		ReflectionUtils.MethodFilter filter = (method) -> ANNOTATIONS.stream()
			.anyMatch((annotation) -> AnnotatedElementUtils.hasAnnotation(method, annotation));
		try {
			return MethodIntrospector.selectMethods(type, filter);
		}
		catch (IllegalStateException | LinkageError ex) {
			// A library's class may mention another library that is absent.
			LogFactory.getLog(BeanMethod.class).debug("Postrider cannot read the methods of " + type.getName(), ex);
			return Set.of();
		}
	}

	String shortName() {
		return ClassUtils.getShortName(this.beanClass) + "." + this.method.getName();
	}

	/**
	 * Returns what {@code @Transactional} of Spring or Jakarta says, on the method or its
	 * class.
	 */
	@Nullable TransactionAttribute declaredTransaction() {
		return new AnnotationTransactionAttributeSource(false).getTransactionAttribute(this.method, this.beanClass);
	}

	/**
	 * Returns the method to call on the bean, so that the call passes its proxy and ends
	 * with the work.
	 */
	Method invocableOn(Object bean) {
		requireSynchronous();

		int modifiers = this.method.getModifiers();
		boolean skipsProxy = Modifier.isPrivate(modifiers) || Modifier.isStatic(modifiers)
				|| (Modifier.isFinal(modifiers) && AopUtils.isCglibProxy(bean));
		if (skipsProxy && AopUtils.isAopProxy(bean)) {
			throw refusal("is private, static or final, so its bean's proxy cannot intercept it.",
					"Remove that modifier. In Kotlin, make it open or use the plugin kotlin-spring.");
		}

		if (!AopUtils.isJdkDynamicProxy(bean) && this.method.getDeclaringClass().isInstance(bean)) {
			return this.method;
		}
		return Arrays.stream(ClassUtils.getAllInterfaces(bean))
			.flatMap((type) -> Arrays.stream(type.getMethods()))
			.filter(this::isCalledBy)
			.findFirst()
			.orElseThrow(() -> refusal("is in no interface of its bean's proxy.",
					"Add it to an interface, or set spring.aop.proxy-target-class=true."));
	}

	void adviseInnermost(Advised proxy, MethodInterceptor advice) {
		proxy.addAdvisor(new StaticMethodMatcherPointcutAdvisor(advice) {
			@Override
			public boolean matches(Method invoked, Class<?> targetClass) {
				return isCalledBy(invoked);
			}
		});
	}

	private boolean isCalledBy(Method invoked) {
		return AopUtils.getMostSpecificMethod(invoked, this.beanClass).equals(this.method);
	}

	void requireRollbacks(TransactionAttribute attribute) {
		if (attribute instanceof RuleBasedTransactionAttribute rules
				&& rules.getRollbackRules().stream().anyMatch(NoRollbackRuleAttribute.class::isInstance)) {
			throw refusal("would keep its writes after an exception, and repeat them in the retry.",
					"Remove noRollbackFor or dontRollbackOn, and catch the exception in the method.");
		}
	}

	SetupException refusal(String problem, String advice) {
		return new SetupException(this.method, problem, advice);
	}

	private void requireSynchronous() {
		Class<?> result = this.method.getReturnType();
		boolean returnsPromise = Future.class.isAssignableFrom(result) || CompletionStage.class.isAssignableFrom(result)
				|| ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null;
		boolean isAsync = AnnotatedElementUtils.hasAnnotation(this.method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(this.beanClass, Async.class);

		if (returnsPromise || isAsync || KotlinDetector.isSuspendingFunction(this.method)) {
			throw refusal("is asynchronous, so it would count as done before its work is.",
					"Remove @Async or suspend, and wait for the result. The method has a thread of its own.");
		}
	}
}
