package io.github.postrider.spring.test;

import java.util.List;

import io.github.postrider.spring.PostriderDisabledAutoConfiguration;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * Marks a context as that of a test. The stand-in needs the mark, so that it cannot
 * swallow the events of an application that has shipped this starter by mistake.
 */
record TestMarker() implements ContextCustomizer {

	@Override
	public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
		context.getBeanFactory().registerSingleton(PostriderDisabledAutoConfiguration.TEST_MARKER, this);
	}

	static final class Factory implements ContextCustomizerFactory {

		@Override
		public ContextCustomizer createContextCustomizer(Class<?> testClass,
				List<ContextConfigurationAttributes> attributes) {
			return new TestMarker();
		}

	}

}
