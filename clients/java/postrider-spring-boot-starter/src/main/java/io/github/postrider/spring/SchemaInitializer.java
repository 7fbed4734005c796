package io.github.postrider.spring;

import java.util.List;
import java.util.Set;

import io.github.postrider.Postrider;
import io.github.postrider.PostriderException;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDatabaseInitializerDetector;

/** Installs or upgrades the schema with the program. */
final class SchemaInitializer implements InitializingBean {

	static final String BEAN_NAME = "postriderSchemaInitializer";

	private final Postrider postrider;

	SchemaInitializer(Postrider postrider) {
		this.postrider = postrider;
	}

	@Override
	public void afterPropertiesSet() {
		try {
			this.postrider.migrate();
		}
		catch (PostriderException ex) {
			throw new SetupException("Postrider cannot migrate its schema: " + ex.getMessage(),
					"Check the program and the data source, or give the engine its own postrider.url. "
							+ "If another role owns the schema, set postrider.migrations.",
					ex);
		}
	}

	/**
	 * With {@code spring.jpa.defer-datasource-initialization}, Boot makes every
	 * initializer wait for JPA. This one needs no tables, and JPA already waits for it.
	 */
	static void stayFirst(ConfigurableListableBeanFactory beans) {
		if (!beans.containsBeanDefinition(BEAN_NAME)) {
			return;
		}

		String[] others = dependencies(beans, BEAN_NAME).stream()
			.filter((other) -> !dependencies(beans, other).contains(BEAN_NAME))
			.toArray(String[]::new);
		beans.getBeanDefinition(BEAN_NAME).setDependsOn(others);
	}

	private static List<String> dependencies(ConfigurableListableBeanFactory beans, String name) {
		String plainName = BeanFactoryUtils.transformedBeanName(name);
		String[] names = beans.containsBeanDefinition(plainName) ? beans.getBeanDefinition(plainName).getDependsOn()
				: null;
		return (names != null) ? List.of(names) : List.of();
	}

	/**
	 * Makes the users of the database wait, and also its other initializers, which may
	 * call Postrider.
	 */
	static final class Detector extends AbstractBeansOfTypeDatabaseInitializerDetector {

		@Override
		protected Set<Class<?>> getDatabaseInitializerBeanTypes() {
			return Set.of(SchemaInitializer.class);
		}

		@Override
		public int getOrder() {
			return HIGHEST_PRECEDENCE;
		}

	}

}
