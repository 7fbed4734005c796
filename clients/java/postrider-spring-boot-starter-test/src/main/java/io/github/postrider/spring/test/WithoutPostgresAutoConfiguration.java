package io.github.postrider.spring.test;

import java.util.Map;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.github.postrider.spring.PostriderAutoConfiguration;
import io.github.postrider.spring.PostriderDisabledAutoConfiguration;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.jdbc.DatabaseDriver;
import org.springframework.boot.jdbc.EmbeddedDatabaseConnection;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.util.ClassUtils;

/**
 * Disables Postrider in a test whose database is certainly not PostgreSQL, so that the
 * stand-in takes its place. The property {@code postrider.enabled} overrules this.
 */
@AutoConfiguration(before = PostriderAutoConfiguration.class)
@Import(WithoutPostgresAutoConfiguration.Detector.class)
public final class WithoutPostgresAutoConfiguration {

	WithoutPostgresAutoConfiguration() {
	}

	/**
	 * A registrar runs after the test's own beans are defined, and before Postrider's.
	 */
	static final class Detector implements ImportBeanDefinitionRegistrar {

		private final ConfigurableEnvironment environment;

		private final ListableBeanFactory beans;

		private final ClassLoader loader;

		Detector(Environment environment, BeanFactory beans, ClassLoader loader) {
			this.environment = (ConfigurableEnvironment) environment;
			this.beans = (ListableBeanFactory) beans;
			this.loader = loader;
		}

		@Override
		public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
			boolean isTest = this.beans.containsBean(PostriderDisabledAutoConfiguration.TEST_MARKER);
			if (isTest && !isDecidedElsewhere() && namesOtherDatabase()) {
				this.environment.getPropertySources()
					.addLast(new MapPropertySource(PostriderDisabledAutoConfiguration.DETECTED,
							Map.of("postrider.enabled", "false")));
			}
		}

		private boolean isDecidedElsewhere() {
			Stream<String> properties = Stream.of("postrider.enabled", "postrider.url", "spring.datasource.jndi-name",
					"spring.datasource.hikari.jdbc-url");
			Stream<String> sources = Stream.of(DataSource.class.getName(), DynamicPropertyRegistrar.class.getName(),
					"org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails",
					"org.springframework.boot.autoconfigure.jdbc.JdbcConnectionDetails",
					"org.testcontainers.containers.JdbcDatabaseContainer");
			return properties.anyMatch(this.environment::containsProperty) || sources.anyMatch(this::hasBean);
		}

		private boolean hasBean(String type) {
			return ClassUtils.isPresent(type, this.loader) && this.beans
				.getBeanNamesForType(ClassUtils.resolveClassName(type, this.loader), true, false).length > 0;
		}

		private boolean namesOtherDatabase() {
			String url = this.environment.resolvePlaceholders("${spring.datasource.url:}");
			if (url.isEmpty()) {
				return EmbeddedDatabaseConnection.get(this.loader) != EmbeddedDatabaseConnection.NONE;
			}

			// Testcontainers' URLs name the database after their own prefix.
			String direct = url.replaceFirst("^jdbc:tc:", "jdbc:");
			String driver = direct.startsWith("jdbc:") ? DatabaseDriver.fromJdbcUrl(direct).name() : "UNKNOWN";
			return !driver.matches("POSTGRESQL|UNKNOWN|AWS_WRAPPER");
		}

	}

}
