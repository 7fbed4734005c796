package io.github.postrider.spring;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.context.TypeExcludeFilter;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.MethodMetadata;

/**
 * Names the annotated methods in the application's packages that no bean has brought. It
 * reads class files, so it also sees what no bean's type reveals.
 */
final class UnusedMethods extends ClassPathScanningCandidateComponentProvider {

	private static final Log logger = LogFactory.getLog(UnusedMethods.class);

	private UnusedMethods(ApplicationContext context) {
		super(false, context.getEnvironment());
		setResourceLoader(context);
		addIncludeFilter((reader, _) -> isExpected(reader.getAnnotationMetadata()));

		// A test's slice leaves components out on purpose.
		context.getBeanProvider(TypeExcludeFilter.class).forEach(this::addExcludeFilter);
	}

	static void warn(ApplicationContext context, List<BeanMethod> used) {
		if (!AutoConfigurationPackages.has(context)) {
			return;
		}

		UnusedMethods scanner = new UnusedMethods(context);
		Set<String> unused = new TreeSet<>();
		for (String name : AutoConfigurationPackages.get(context)) {
			for (BeanDefinition candidate : scanner.findCandidateComponents(name)) {
				annotated(((AnnotatedBeanDefinition) candidate).getMetadata())
					.filter((method) -> used.stream().noneMatch((source) -> implementsMethod(source, method)))
					.forEach((method) -> unused.add(method.getDeclaringClassName() + "." + method.getMethodName()));
			}
		}

		if (!unused.isEmpty()) {
			logger.warn("Postrider never calls " + String.join(", ", unused) + ", because it has found no such bean. "
					+ "Add @Component, or let a lazy @Bean method or a FactoryBean declare the bean's own class");
		}
	}

	@Override
	protected boolean isCandidateComponent(AnnotatedBeanDefinition definition) {
		return !definition.getMetadata().isAnnotation();
	}

	/** A class with a condition or a profile may be absent on purpose. */
	private static boolean isExpected(AnnotationMetadata type) {
		return annotated(type).findAny().isPresent() && !type.isAnnotated(Conditional.class.getName());
	}

	private static Stream<MethodMetadata> annotated(AnnotationMetadata type) {
		return BeanMethod.ANNOTATIONS.stream()
			.flatMap((annotation) -> type.getAnnotatedMethods(annotation.getName()).stream());
	}

	private static boolean implementsMethod(BeanMethod source, MethodMetadata method) {
		return source.method().getName().equals(method.getMethodName())
				&& isOrExtends(source.beanClass(), method.getDeclaringClassName());
	}

	private static boolean isOrExtends(Class<?> type, String name) {
		return type.getName().equals(name)
				|| Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
					.anyMatch((parent) -> isOrExtends(parent, name));
	}

}
