package io.github.postrider.spring;

import java.util.Set;

import io.github.postrider.Postrider;
import io.github.postrider.PostriderException;

import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDatabaseInitializerDetector;

/** Installs or upgrades the schema with the program. */
final class SchemaInitializer implements InitializingBean {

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
