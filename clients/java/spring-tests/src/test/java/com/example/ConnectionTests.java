package com.example;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

import javax.net.SocketFactory;
import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import io.github.postrider.PasswordCallback;
import io.github.postrider.Postrider;
import io.github.postrider.Program;
import io.github.postrider.TestDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

import static com.example.Applications.DATABASE;
import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/** The engine follows the application's data source, or the error says what to set. */
class ConnectionTests {

	private static final String POOL = "spring.datasource.hikari.data-source-properties";

	private static final URI SERVER = URI.create(DATABASE.jdbcUrl().substring("jdbc:".length()));

	/** The engine must get these, or else refuse or warn. */
	private static final String SECURITY = "(?i)ssl(?!ResponseTimeout|factoryarg|password$).*|socketFactory|"
			+ "channelBinding|requireAuth|authenticationPluginClassName|localSocketAddress";

	/** Those of the driver's parameters that the engine refuses with some value. */
	private static final Set<String> REFUSED = Set.of("authenticationPluginClassName", "channelBinding", "gssEncMode",
			"localSocketAddress", "readOnly", "replication", "requireAuth", "service", "socketFactory",
			"socketFactoryArg", "ssl", "sslcert", "sslfactory", "sslfactoryarg", "sslhostnameverifier", "sslkey",
			"sslmode", "sslNegotiation", "sslpasswordcallback", "sslrootcert", "targetServerType");

	@RegisterExtension
	final Logs logs = new Logs();

	@ParameterizedTest
	@ValueSource(strings = { "auto", "none" })
	void anEngineThatReachesAnotherDatabaseWritesNothing(String migrations) {
		try (TestDatabase other = TestDatabase.create()) {
			application().withBean(DataSource.class, () -> new Redirected(other.jdbcUrl()))
				.withPropertyValues("postrider.migrations=" + migrations)
				.withPropertyValues(
						migrations.equals("auto") ? "postrider.schema=misplaced" : "postrider.schema=postrider")
				.run((context) -> assertThat(context).getFailure()
					.hasMessageContainingAll("another database than the application", "spring.datasource.url",
							"postrider.url")
					.hasMessageNotContaining("DATABASE_URL"));

			JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(other.jdbcUrl()));
			assertThat(sql.queryForList("select from pg_namespace where nspname = 'misplaced'")).isEmpty();
		}
	}

	@Test
	void eachStartAsksTheDataSourceAnewUnlessTheEngineHasItsOwnUrl() {
		try (TestDatabase other = TestDatabase.create()) {
			Redirected dataSource = new Redirected(DATABASE.jdbcUrl());
			ApplicationContextRunner application = application().withBean(DataSource.class, () -> dataSource);

			application.run((context) -> {
				dataSource.actual = other.jdbcUrl();
				assertThat(catchThrowable(context.getBean(Postrider.class).worker()::start))
					.hasMessageContaining("another database than the application");
			});
			application.withPropertyValues("postrider.url=" + DATABASE.url())
				.run((context) -> assertThat(context).hasNotFailed());
		}
	}

	@Test
	void theProofSharesTheOnlyConnectionOfAPoolWithATestsTransaction() {
		application()
			.withPropertyValues("spring.datasource.hikari.maximum-pool-size=1",
					"spring.datasource.hikari.auto-commit=false")
			.run((context) -> inTransaction(context, () -> assertThat(testing(context).runDue()).isNotNull()));
	}

	@Test
	void aSocketFactoryThatChoosesItsHostKeepsTheEngineFromThatOfTheUrl() throws IOException {
		try (ServerSocket unused = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
			String url = DATABASE.jdbcUrl().replaceFirst("//[^/]+", "//127.0.0.1:" + unused.getLocalPort());
			application()
				.withPropertyValues("spring.datasource.url=" + url,
						POOL + ".socketFactory=" + Connector.class.getName())
				.run((context) -> assertThat(context).getFailure()
					.hasMessageContainingAll("socketFactory", POOL, "postrider.url"));
		}
	}

	@Test
	void anyOtherSocketFactoryIsWarnedOfOrRefusedUnderStrict() {
		ApplicationContextRunner application = application()
			.withPropertyValues(POOL + ".socketFactory=" + PlainSockets.class.getName());
		String problem = "without the socketFactory of " + POOL;

		application.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.text(Level.WARN)).contains(problem);
		application.withPropertyValues("postrider.strict=true")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining(problem));
	}

	@Test
	void aDataSourceThatServesOnlyRequestsStillStarts() {
		DataSource perTenant = new DelegatingDataSource(new DriverManagerDataSource(DATABASE.jdbcUrl())) {
			@Override
			public Connection getConnection() {
				throw new NoSuchElementException("no tenant");
			}
		};

		application().withBean(DataSource.class, () -> perTenant).run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.text(Level.WARN)).contains("cannot prove", "no tenant");
	}

	@Test
	void whatTheDriverIgnoresIsNamedAndLeftOut() {
		String leftovers = "&serverTimezone=UTC&useSSL=false&autoReconnect&x=a;b?c@d&database=other";
		application().withPropertyValues("spring.datasource.url=" + DATABASE.jdbcUrl() + leftovers)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.lines(Level.WARN)).hasSize(5).allMatch((line) -> line.contains("is ignored"));

		assertThat(engineUrl("jdbc:postgresql://db/shop?serverTimezone=UTC&password=a&hunter=b", new Properties()))
			.isEqualTo("jdbc:postgresql://db/shop?password=a");
		assertThat(this.logs.text(Level.WARN)).contains("serverTimezone").doesNotContain("hunter");
	}

	@ParameterizedTest
	@CsvSource({ "ssl, ssl=true", "ssl=, ssl=true", "sslMode=verify-full, sslMode=verify-full",
			"sslmod=require, sslmod=require", "channel_binding=require, channel_binding=require",
			"PGPORT=1&options=-c+a%3Db, port=1&options=-c%20a%3Db" })
	void whatAsksForSecurityOrChoosesTheServerReachesTheEngine(String given, String passed) {
		assertThat(engineUrl("jdbc:postgresql://db/shop?" + given, new Properties()))
			.isEqualTo("jdbc:postgresql://db/shop?" + passed);
	}

	@Test
	void eachParameterOfTheDriverWorksOrItsErrorNamesSpringsProperty() {
		Properties login = Objects.requireNonNull(Driver.parseURL(DATABASE.jdbcUrl(), null));
		StringBuilder harmless = new StringBuilder();

		for (PGProperty property : PGProperty.values()) {
			String name = property.getName();
			if (!REFUSED.contains(name)) {
				for (String value : values(property).toList()) {
					harmless.append(parameter(name, login.getProperty(name, value)));
				}
				continue;
			}

			values(property).forEach((value) -> {
				Throwable failure = declare(DATABASE.jdbcUrl() + parameter(name, value));
				if (failure != null) {
					assertThat(failure).as(name + "=" + value)
						.hasMessageContainingAll("spring.datasource.url", "postrider.url")
						.hasMessageNotContaining("DATABASE_URL");
				}
			});
		}

		assertThat(declare(DATABASE.jdbcUrl() + harmless)).isNull();
	}

	@Test
	void noSecuritySettingOfThePoolIsDroppedInSilence() {
		for (PGProperty property : PGProperty.values()) {
			String name = property.getName();
			if (name.matches(SECURITY) || name.equals("gssEncMode")) {
				Properties pool = new Properties();
				pool.put(name, name.equals("socketFactory") ? PlainSockets.class.getName() : "require");

				this.logs.clear();
				assertThat(engineUrl("jdbc:postgresql://db/shop", pool) + this.logs.text(Level.WARN)).contains(name);
			}
		}
	}

	@ParameterizedTest
	@CsvSource({ "com.zaxxer.hikari.HikariDataSource, hikari.data-source-properties.sslmode=verify-full",
			"org.apache.tomcat.jdbc.pool.DataSource, tomcat.db-properties.sslmode=verify-full" })
	void theTlsSettingsOfEachPoolReachTheEngine(String type, String setting) {
		withoutWorker(
				application().withPropertyValues("spring.datasource.type=" + type, "spring.datasource." + setting),
				(program) -> assertThat(program.jdbcUrl()).contains("sslmode=verify-full"));
	}

	@Test
	void aCallbackTakesThePlaceOfALoginPlugin() {
		String url = DATABASE.jdbcUrl() + "&authenticationPluginClassName=com.example.Tokens";
		ApplicationContextRunner application = application().withPropertyValues("spring.datasource.url=" + url);

		withoutWorker(application, (program) -> assertThat(program.jdbcUrl()).contains("Tokens"));
		withoutWorker(application.withBean(PasswordCallback.class, () -> (login) -> "token"),
				(program) -> assertThat(program.jdbcUrl()).doesNotContain("Tokens"));
	}

	@Test
	void anErrorInTheEnginesOwnUrlNamesThatProperty() {
		application().withPropertyValues("postrider.url=" + DATABASE.jdbcUrl() + "&sslmode=strong")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("comes from postrider.url")
				.hasMessageNotContaining("DATABASE_URL"));
	}

	@Test
	void anApplicationInASchemaOfItsOwnIsAskedForPostridersSchema() {
		SQL.execute("create schema if not exists north");
		ApplicationContextRunner north = application().withPropertyValues("spring.datasource.hikari.schema=north");

		application().run((context) -> assertThat(context).hasNotFailed());
		north.withPropertyValues("postrider.schema=postrider").run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.lines(Level.WARN)).isEmpty();

		north.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.text(Level.WARN)).contains("north", "postrider.schema");
	}

	private static Stream<String> values(PGProperty property) {
		if (property.getChoices() != null) {
			return Stream.of(property.getChoices());
		}

		String usual = Objects.requireNonNullElse(property.getDefaultValue(), "");
		if (usual.matches("true|false") || property == PGProperty.SSL) {
			return Stream.of("false", "true");
		}
		return Stream.of(!usual.isEmpty() ? usual : (property == PGProperty.OPTIONS) ? "-c a.b=c" : "some.Value");
	}

	private static String parameter(String name, String value) {
		return "&" + name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
	}

	/** Starts the engine as the starter would, whatever the driver makes of the URL. */
	private static Throwable declare(String url) {
		return catchThrowable(() -> Postrider.builder()
			.program(program(new Redirected(url)))
			.build()
			.worker()
			.migrate(false)
			.declare());
	}

	private static String engineUrl(String url, Properties pool) {
		return program(new DriverManagerDataSource(url, pool)).jdbcUrl();
	}

	private static Program program(DataSource dataSource) {
		Class<?> properties = ClassUtils.resolveClassName("io.github.postrider.spring.PostriderProperties", null);
		Class<?> settings = ClassUtils.resolveClassName("io.github.postrider.spring.EngineSettings", null);
		return ReflectionTestUtils.invokeMethod(settings, "program", new Binder().bindOrCreate("postrider", properties),
				dataSource, null);
	}

	/** Shows the program of an application, before anything has connected. */
	private static void withoutWorker(ApplicationContextRunner application, Consumer<Program> check) {
		application.withInitializer((context) -> context.addBeanFactoryPostProcessor((beans) -> {
			for (String name : beans.getBeanDefinitionNames()) {
				beans.getBeanDefinition(name).setLazyInit(true);
			}
		}))
			.run((context) -> check
				.accept((Program) ReflectionTestUtils.getField(context.getBean(Postrider.class), "program")));
	}

	/** Connects elsewhere than its URL says, as a connector or a tunnel does. */
	static class Redirected extends DriverManagerDataSource {

		volatile String actual = DATABASE.jdbcUrl();

		Redirected(String stated) {
			super(stated);
		}

		@Override
		protected Connection getConnectionFromDriverManager(String url, Properties properties) throws SQLException {
			return super.getConnectionFromDriverManager(this.actual, properties);
		}

	}

	public static class PlainSockets extends SocketFactory {

		@Override
		public Socket createSocket() throws IOException {
			return new Socket();
		}

		@Override
		public Socket createSocket(String host, int port) {
			throw new UnsupportedOperationException();
		}

		@Override
		public Socket createSocket(InetAddress host, int port) {
			throw new UnsupportedOperationException();
		}

		@Override
		public Socket createSocket(String host, int port, InetAddress local, int localPort) {
			throw new UnsupportedOperationException();
		}

		@Override
		public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
			throw new UnsupportedOperationException();
		}

	}

	/** Ignores the host of the URL, as the connector of Cloud SQL does. */
	public static class Connector extends PlainSockets {

		@Override
		public Socket createSocket() throws IOException {
			return new Socket(SERVER.getHost(), (SERVER.getPort() > 0) ? SERVER.getPort() : 5432);
		}

	}

}
