package io.github.postrider.spring;

import java.time.Duration;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.github.postrider.JsonCodec;
import io.github.postrider.PasswordCallback;
import io.github.postrider.Postrider;
import io.github.postrider.Program;
import io.github.postrider.Worker;
import io.github.postrider.spring.migration.PostriderMigration;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures Postrider on the application's data source. A {@link Program},
 * {@link JsonCodec} or {@link Postrider} bean of the application replaces the one here.
 * <p>
 * A missing data source is an error and no reason to back off, because marked events
 * would silently go unrecorded.
 */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "postrider.enabled", matchIfMissing = true)
@EnableConfigurationProperties(PostriderProperties.class)
@Import(DatabaseInitializationDependencyConfigurer.class)
public final class PostriderAutoConfiguration {

	private static final Log logger = LogFactory.getLog(PostriderAutoConfiguration.class);

	PostriderAutoConfiguration() {
	}

	@Bean
	static TransactionTracker postriderTransactionTracker() {
		return new TransactionTracker();
	}

	@Bean
	static AnnotatedMethods postriderAnnotatedMethods(ConfigurableListableBeanFactory beans) {
		return new AnnotatedMethods(beans);
	}

	@Bean
	static EventRecorder postriderEventRecorder(ObjectProvider<PostriderTemplate> template) {
		Supplier<PostriderTemplate> recorder = SingletonSupplier.of(template::getObject);
		return new EventRecorder((event) -> recorder.get().record(event));
	}

	@Bean
	SpringTransactions postriderTransactions(ObjectProvider<DataSource> dataSources,
			@PostriderDataSource ObjectProvider<DataSource> markedDataSource,
			ObjectProvider<PlatformTransactionManager> managers,
			@PostriderTransactionManager ObjectProvider<PlatformTransactionManager> markedManager,
			TransactionTracker tracker) {
		return new SpringTransactions(choose(markedDataSource, dataSources, "DataSource"),
				() -> choose(markedManager, managers, "TransactionManager"), tracker);
	}

	@Bean
	Observations postriderObservations(ObjectProvider<ObservationRegistry> registry) {
		return new Observations(() -> registry.getIfUnique(() -> ObservationRegistry.NOOP));
	}

	@Bean
	@ConditionalOnMissingBean
	Postrider postrider(PostriderProperties properties, SpringTransactions transactions, Observations observations,
			ObjectProvider<Program> program, ObjectProvider<PasswordCallback> password, ObjectProvider<JsonCodec> json,
			BeanFactory beans) {
		return Postrider.builder()
			.schema(properties.schema())
			.program(program.getIfAvailable(
					() -> EngineSettings.program(properties, transactions.dataSource(), password.getIfAvailable())))
			.json(json.getIfAvailable(() -> new ApplicationJson(beans)))
			.headers(observations::headers)
			.strict(properties.strict())
			.build();
	}

	// Without an order, this runs after Boot has put the initializers in sequence.
	@Bean
	static BeanFactoryPostProcessor postriderSchemaInitializerOrder() {
		return SchemaInitializer::stayFirst;
	}

	@Bean(SchemaInitializer.BEAN_NAME)
	@ConditionalOnProperty(name = "postrider.migrations", havingValue = "auto", matchIfMissing = true)
	SchemaInitializer postriderSchemaInitializer(Postrider postrider) {
		return new SchemaInitializer(postrider);
	}

	@Bean
	@Lazy(false)
	@DependsOnDatabaseInitialization
	PostriderWorker postriderWorker(Postrider postrider, PostriderProperties properties,
			SpringTransactions transactions, Observations observations, AnnotatedMethods methods,
			ApplicationContext context) {
		if (context.getEnvironment().containsProperty("postrider.strict")
				&& properties.strict() != postrider.isStrict()) {
			logger.warn(("postrider.strict=%s does not reach the application's own Postrider bean, which decides. "
					+ "Call strict(%s) on its builder")
				.formatted(properties.strict(), properties.strict()));
		}

		Supplier<Worker.Builder> builder = () -> {
			Worker.Builder worker = postrider.worker().migrate(false).transactions(transactions).observer(observations);

			String appName = context.getEnvironment().getProperty("spring.application.name", "");
			if (!appName.isEmpty()) {
				worker.appName(appName);
			}
			properties.worker().applyTo(worker, HikariPools.size(transactions.dataSource()));

			if (context.getEnvironment().getProperty("spring.threads.virtual.enabled", Boolean.class, false)) {
				worker.threadFactory(new VirtualThreadTaskExecutor("postrider-").getVirtualThreadFactory());
			}

			new HandlerRegistrar(context, transactions, worker).register(methods.all(), properties.eventPackages(),
					!properties.worker().backlogInterval().isZero());
			UnusedMethods.warn(context, methods.all());
			if (!context.getEnvironment().containsProperty("postrider.schema")
					&& postrider.schema().equals(properties.schema())) {
				NeighbourSchemas.warn(transactions.dataSource());
			}

			context.getBeanProvider(WorkerCustomizer.class)
				.orderedStream()
				.forEach((customizer) -> customizer.customize(worker));
			return worker;
		};
		return new PostriderWorker(builder, properties.worker().autoStartup());
	}

	// A bean that depended on the worker would be stopped before the worker has drained.
	@Bean
	@ConditionalOnMissingBean
	PostriderTemplate postriderTemplate(Postrider postrider, SpringTransactions transactions, Observations observations,
			BeanFactory beans) {
		return new PostriderTemplate(new DatabaseOutbox(postrider, transactions, observations,
				() -> beans.getBean("postriderWorker", PostriderWorker.class).requireDeclarations()));
	}

	@Bean
	@ConditionalOnProperty("postrider.job-log-level")
	WorkerCustomizer postriderLogbackBridge(Postrider postrider, PostriderProperties properties) {
		boolean usesLogback = ClassUtils.isPresent("org.slf4j.LoggerFactory", getClass().getClassLoader())
				&& LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.");
		if (!usesLogback) {
			throw new SetupException(
					"postrider.job-log-level needs Logback, but the application logs with something else.",
					"Remove the property. An appender of your own can pass its lines to JobLog.current().");
		}
		return new LogbackBridge(postrider, properties.jobLogLevel());
	}

	private static <T> T choose(ObjectProvider<T> marked, ObjectProvider<T> all, String type) {
		T bean = marked.getIfAvailable();
		if (bean == null) {
			bean = all.getIfUnique();
		}
		if (bean == null) {
			throw new SetupException("Postrider found no single " + type + " bean.",
					"Define one, or mark one of several with @Primary or @Postrider" + type + ".");
		}
		return bean;
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(MeterRegistry.class)
	static class MetricsConfiguration {

		@Bean
		WorkerCustomizer postriderBacklogGauges(ObjectProvider<MeterRegistry> registries,
				PostriderProperties properties) {
			Duration interval = properties.worker().backlogInterval();
			return (worker) -> {
				if (!interval.isZero()) {
					registries
						.ifUnique((registry) -> worker.onBacklog(interval, new BacklogGauges(registry, interval)));
				}
			};
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(name = "org.flywaydb.core.Flyway")
	@ConditionalOnProperty(name = "postrider.migrations", havingValue = "flyway")
	static class FlywayConfiguration {

		@Bean
		@ConditionalOnMissingBean
		PostriderMigration postriderMigration(Postrider postrider) {
			return new PostriderMigration(postrider);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(KafkaListener.class)
	static final class KafkaConfiguration {

		private KafkaConfiguration() {
		}

		@Bean
		@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
		static KafkaRecords postriderKafkaRecords(ConfigurableListableBeanFactory beans) {
			return new KafkaRecords(beans);
		}

		@Bean
		@Lazy(false)
		static InboxPostProcessor postriderInboxPostProcessor(ApplicationContext context) {
			return new InboxPostProcessor(context);
		}

	}

}
