package io.github.postrider.spring.test;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import io.github.postrider.JsonCodec;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.WorkerCustomizer;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.context.TypeExcludeFilter;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.classreading.MetadataReaderFactory;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/**
 * Limits component scanning to the components of a {@link PostriderTest}. It registers
 * itself, because Spring Boot 3 and 4 have {@code @TypeExcludeFilters} in different
 * packages.
 */
final class SliceFilter extends TypeExcludeFilter implements ContextCustomizer {

	/** The components that shape payloads and declarations, which every slice needs. */
	private static final List<String> SUPPORT = List.of(WorkerCustomizer.class.getName(), JsonCodec.class.getName(),
			"tools.jackson.databind.JacksonModule", "com.fasterxml.jackson.databind.Module",
			"org.springframework.boot.jackson.JacksonComponent", "org.springframework.boot.jackson.JsonComponent");

	private final Set<Class<?>> components;

	private SliceFilter(Set<Class<?>> components) {
		this.components = components;
	}

	@Override
	public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
		context.getBeanFactory().registerSingleton(SliceFilter.class.getName(), this);

		// A named class may lie outside the scanned packages. The scan skips those that
		// it finds again.
		AnnotatedBeanDefinitionReader reader = new AnnotatedBeanDefinitionReader((BeanDefinitionRegistry) context);
		this.components.stream()
			.filter((type) -> !Modifier.isAbstract(type.getModifiers()))
			.forEach(reader::registerBean);
	}

	@Override
	public boolean match(MetadataReader reader, MetadataReaderFactory readers) throws IOException {
		return !isIncluded(reader, readers);
	}

	// Reads class files, because loading a conditional component could fail.
	private boolean isIncluded(MetadataReader reader, MetadataReaderFactory readers) throws IOException {
		AnnotationMetadata type = reader.getAnnotationMetadata();
		boolean hasHandler = type.hasAnnotatedMethods(PostriderListener.class.getName())
				|| type.hasAnnotatedMethods(PostriderJob.class.getName());
		boolean isChosen = this.components.isEmpty() ? hasHandler
				: this.components.stream().map(Class::getName).anyMatch(type.getClassName()::equals);
		if (isChosen || SUPPORT.contains(type.getClassName()) || SUPPORT.stream().anyMatch(type::isAnnotated)) {
			return true;
		}

		List<String> supertypes = new ArrayList<>(List.of(type.getInterfaceNames()));
		if (type.getSuperClassName() != null) {
			supertypes.add(type.getSuperClassName());
		}
		for (String name : supertypes) {
			if (!name.startsWith("java.") && ClassUtils.isPresent(name, null)
					&& isIncluded(readers.getMetadataReader(name), readers)) {
				return true;
			}
		}
		return false;
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return other instanceof SliceFilter filter && this.components.equals(filter.components);
	}

	@Override
	public int hashCode() {
		return this.components.hashCode();
	}

	static final class Factory implements ContextCustomizerFactory {

		@Override
		public @Nullable ContextCustomizer createContextCustomizer(Class<?> testClass,
				List<ContextConfigurationAttributes> attributes) {
			PostriderTest slice = TestContextAnnotationUtils.findMergedAnnotation(testClass, PostriderTest.class);
			return (slice != null) ? new SliceFilter(Set.copyOf(List.of(slice.value()))) : null;
		}

	}

}
