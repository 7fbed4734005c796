package io.github.postrider.spring;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.PriorityOrdered;
import org.springframework.util.ClassUtils;

/** Collects the methods with Postrider's annotations as their beans are created. */
final class AnnotatedMethods implements BeanPostProcessor, PriorityOrdered {

	private final ConfigurableListableBeanFactory beans;

	private final Map<Class<?>, List<Method>> methodsByClass = new ConcurrentHashMap<>();

	private final List<BeanMethod> found = new CopyOnWriteArrayList<>();

	private volatile boolean isComplete;

	AnnotatedMethods(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
	}

	@Override
	public int getOrder() {
		return LOWEST_PRECEDENCE;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		Class<?> beanClass = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
		for (Method method : methodsOf(beanClass)) {
			requireSingleton(beanName, method);
			if (this.isComplete) {
				throw new SetupException(method, "belongs to a bean that was created after the worker.",
						"Let its @Bean method return the bean's own class, or add @Lazy(false).");
			}
			this.found.add(new BeanMethod(beanName, beanClass, method));
		}
		return bean;
	}

	/** Returns all the methods, after creating the lazy beans that have some. */
	List<BeanMethod> all() {
		if (!this.isComplete) {
			for (String name : this.beans.getBeanNamesForType(Object.class, true, false)) {
				Class<?> type = this.beans.getType(name, false);
				if (type != null && !methodsOf(type).isEmpty()) {
					requireSingleton(name, methodsOf(type).get(0));
					this.beans.getBean(name);
				}
			}
			this.isComplete = true;
		}
		return this.found;
	}

	private void requireSingleton(String beanName, Method method) {
		if (!this.beans.containsBean(beanName) || !this.beans.isSingleton(beanName)) {
			throw new SetupException(method, "belongs to a bean that is no singleton.",
					"Move it to a singleton, which can call this bean.");
		}
	}

	private List<Method> methodsOf(Class<?> beanClass) {
		return this.methodsByClass.computeIfAbsent(beanClass,
				(type) -> Stream.of(PostriderListener.class, PostriderJob.class, PostriderInbox.class)
					.flatMap((annotation) -> BeanMethod.annotated(type, annotation).stream())
					.distinct()
					.toList());
	}

}
