package io.github.postrider.spring;

import java.lang.reflect.Field;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.beans.factory.support.AutowireCandidateResolver;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.MethodParameter;

/**
 * Gives a {@link PostriderTemplate} to the fields and parameters that require one while
 * Postrider is disabled. A bean would also reach the code that asks whether there is one,
 * as through {@code Optional} or {@code ObjectProvider}, and make it fail.
 */
final class RequiredTemplate implements AutowireCandidateResolver {

	private final AutowireCandidateResolver delegate;

	private final ListableBeanFactory beans;

	private final Supplier<PostriderTemplate> template;

	private RequiredTemplate(AutowireCandidateResolver delegate, ListableBeanFactory beans,
			Supplier<PostriderTemplate> template) {
		this.delegate = delegate;
		this.beans = beans;
		this.template = template;
	}

	/** Does nothing if there is a template, such as a mock or that of the stand-in. */
	static void install(ListableBeanFactory beans, Supplier<PostriderTemplate> template) {
		if (beans instanceof DefaultListableBeanFactory factory && !hasTemplate(beans)) {
			factory.setAutowireCandidateResolver(
					new RequiredTemplate(factory.getAutowireCandidateResolver(), beans, template));
		}
	}

	private static boolean hasTemplate(ListableBeanFactory beans) {
		return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, PostriderTemplate.class, true,
				false).length > 0;
	}

	@Override
	public @Nullable Object getSuggestedValue(DependencyDescriptor point) {
		boolean isOwed = declaresTemplate(point) && isRequired(point) && !hasTemplate(this.beans);
		return isOwed ? this.template.get() : this.delegate.getSuggestedValue(point);
	}

	/** A descriptor's own type would be that inside a provider. */
	private static boolean declaresTemplate(DependencyDescriptor point) {
		Field field = point.getField();
		MethodParameter parameter = point.getMethodParameter();
		return (field != null) ? field.getType().equals(PostriderTemplate.class)
				: parameter != null && parameter.getParameterType().equals(PostriderTemplate.class);
	}

	@Override
	public boolean isAutowireCandidate(BeanDefinitionHolder candidate, DependencyDescriptor point) {
		return this.delegate.isAutowireCandidate(candidate, point);
	}

	@Override
	public boolean isRequired(DependencyDescriptor point) {
		return this.delegate.isRequired(point);
	}

	@Override
	public boolean hasQualifier(DependencyDescriptor point) {
		return this.delegate.hasQualifier(point);
	}

	@Override
	public @Nullable String getSuggestedName(DependencyDescriptor point) {
		return this.delegate.getSuggestedName(point);
	}

	@Override
	public @Nullable Object getLazyResolutionProxyIfNecessary(DependencyDescriptor point, @Nullable String beanName) {
		return this.delegate.getLazyResolutionProxyIfNecessary(point, beanName);
	}

	@Override
	public @Nullable Class<?> getLazyResolutionProxyClass(DependencyDescriptor point, @Nullable String beanName) {
		return this.delegate.getLazyResolutionProxyClass(point, beanName);
	}

	@Override
	public AutowireCandidateResolver cloneIfNecessary() {
		return this.delegate.cloneIfNecessary();
	}

}
