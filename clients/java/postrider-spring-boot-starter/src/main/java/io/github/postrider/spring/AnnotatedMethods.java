package io.github.postrider.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.PriorityOrdered;
import org.springframework.util.ClassUtils;

/** Collects the methods with Postrider's annotations as their beans are created. */
final class AnnotatedMethods implements BeanPostProcessor, PriorityOrdered {

	private static final Log logger = LogFactory.getLog(AnnotatedMethods.class);

	private final ConfigurableListableBeanFactory beans;

	private final Map<Class<?>, Set<Method>> methodsByClass = new ConcurrentHashMap<>();

	private final List<BeanMethod> found = new CopyOnWriteArrayList<>();

	private final Set<String> processed = ConcurrentHashMap.newKeySet();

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
		for (BeanMethod source : methodsOf(bean, beanName)) {
			requireSingleton(source.beanName(), source.method());
			if (this.isComplete) {
				throw source.refusal("belongs to a bean that was created after the worker.",
						"Let its @Bean method return the bean's own class, or add @Lazy(false).");
			}
			this.found.add(source);
			this.processed.add(beanName);
		}
		return bean;
	}

	/** Returns all the methods, after creating the lazy beans that have some. */
	List<BeanMethod> all() {
		if (!this.isComplete) {
			createLazyBeans();
			for (String name : this.beans.getSingletonNames()) {
				Object bean = this.beans.getSingleton(name);
				if (bean != null && !this.processed.contains(name)) {
					methodsOf(bean, name).forEach((source) -> addUnprocessed(source, bean));
				}
			}
			this.isComplete = true;
		}
		return this.found;
	}

	private void createLazyBeans() {
		List<String> names = new ArrayList<>(List.of(this.beans.getBeanNamesForType(Object.class, true, false)));
		names.addAll(List.of(this.beans.getBeanNamesForType(FactoryBean.class, true, false)));

		for (String name : names) {
			Class<?> type = this.beans.getType(name, false);
			if (type != null && !methodsOf(type).isEmpty()) {
				requireSingleton(name, methodsOf(type).iterator().next());
				this.beans.getBean(name);
			}
		}
	}

	/** Takes the method of an object that was registered whole, or created very early. */
	private void addUnprocessed(BeanMethod source, Object bean) {
		String name = ClassUtils.getQualifiedMethodName(source.method());
		if (this.beans.containsBeanDefinition(BeanFactoryUtils.transformedBeanName(source.beanName()))) {
			logger.warn("Postrider never calls " + name + ", because its bean is a mock, or was created before the "
					+ "post-processors. Let those reach it through an ObjectProvider");
		}
		else if (source.declaredTransaction() != null && !AopUtils.isAopProxy(bean)) {
			logger.warn("Postrider never calls " + name + ", because no proxy applies its @Transactional. "
					+ "Let Spring create the bean, instead of registering the object");
		}
		else {
			this.found.add(source);
		}
	}

	private void requireSingleton(String beanName, Method method) {
		if (!this.beans.containsBean(beanName) || !this.beans.isSingleton(beanName)) {
			throw new SetupException(method, "belongs to a bean that is no singleton.",
					"Move it to a singleton, which can call this bean.");
		}
	}

	private List<BeanMethod> methodsOf(Object bean, String beanName) {
		Class<?> target = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
		List<Class<?>> types = new ArrayList<>(List.of(target));

		// The target of a repository's proxy lacks the repository's default methods.
		if (Proxy.isProxyClass(bean.getClass())) {
			for (Class<?> type : bean.getClass().getInterfaces()) {
				if (!type.isAssignableFrom(target)) {
					types.add(type);
				}
			}
		}

		// A factory's plain name stands for its product.
		String name = (bean instanceof FactoryBean) ? BeanFactory.FACTORY_BEAN_PREFIX + beanName : beanName;
		return types.stream()
			.flatMap((type) -> methodsOf(type).stream().map((method) -> new BeanMethod(name, type, method)))
			.toList();
	}

	private Set<Method> methodsOf(Class<?> beanClass) {
		return this.methodsByClass.computeIfAbsent(beanClass, BeanMethod::annotated);
	}

}
