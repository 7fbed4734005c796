package io.github.postrider.spring;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;

import javax.sql.DataSource;

import io.github.postrider.PasswordCallback;
import io.github.postrider.Program;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.boot.jdbc.DataSourceUnwrapper;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Gives the engine the login of the application's data source. That reflects
 * {@code spring.datasource}, a {@code JdbcConnectionDetails} bean and a pool that was
 * built in code alike.
 */
final class EngineSettings {

	private static final String ADVICE = "Set postrider.url, postrider.username and postrider.password, "
			+ "or mark another data source with @PostriderDataSource.";

	private static final String PASSWORD_COMMAND = "POSTRIDER_PASSWORD_COMMAND";

	private EngineSettings() {
	}

	static Program program(PostriderProperties properties, DataSource dataSource, @Nullable PasswordCallback callback) {
		Map<String, String> variables = variables(properties);
		String command = variables.getOrDefault(PASSWORD_COMMAND, System.getenv(PASSWORD_COMMAND));

		boolean hasPasswordSource = callback != null || StringUtils.hasText(command);
		Program program;
		if (variables.containsKey("DATABASE_URL")) {
			program = Program.create().origin("postrider.environment.DATABASE_URL");
		}
		else if (StringUtils.hasText(properties.url())) {
			program = new EngineLogin(properties.url(), properties.username(), properties.password())
				.program(hasPasswordSource)
				.origin("postrider.url");
		}
		else {
			program = following(dataSource, properties, hasPasswordSource);
		}

		if (callback != null) {
			program = program.password(callback);
		}
		if (StringUtils.hasText(properties.program())) {
			program = program.path(Path.of(properties.program()));
		}

		for (Map.Entry<String, String> variable : variables.entrySet()) {
			program = program.environment(variable.getKey(), variable.getValue());
		}
		return program;
	}

	private static Map<String, String> variables(PostriderProperties properties) {
		Map<String, String> variables = new HashMap<>();
		for (Map.Entry<String, String> variable : properties.environment().entrySet()) {
			// Spring turns a key that comes from the environment into lower case with
			// dots.
			String name = variable.getKey().toUpperCase(Locale.ROOT).replaceAll("[.-]", "_");
			variables.put(name, variable.getValue());
		}
		return variables;
	}

	private static Program following(DataSource dataSource, PostriderProperties properties, boolean hasPasswordSource) {
		AbstractDriverBasedDataSource login = login(dataSource);
		String poolSetting = HikariPools.isPool(dataSource) ? "spring.datasource.hikari.data-source-properties"
				: "the pool's connection properties";
		DriverParameters parameters = new DriverParameters(url(login, dataSource), login.getConnectionProperties(),
				poolSetting);

		// A login in the URL would win over that of the properties.
		boolean hasOwnUser = properties.username() != null;
		boolean hasOwnPassword = hasOwnUser || properties.password() != null;
		if (hasOwnUser) {
			parameters.omit("user");
			parameters.omit("password");
		}
		if (hasOwnPassword || hasPasswordSource) {
			parameters.omitLoginPlugins();
		}

		String url = parameters.engineUrl(new StrictRules(properties.strict()));

		// The proxy lets a test's helper use its transaction, in a pool of one
		// connection.
		return new EngineLogin(url, hasOwnUser ? properties.username() : login.getUsername(),
				hasOwnPassword ? properties.password() : login.getPassword())
			.program(hasPasswordSource)
			.origin(parameters.origin())
			.sameDatabaseAs(new TransactionAwareDataSourceProxy(dataSource));
	}

	private static AbstractDriverBasedDataSource login(DataSource dataSource) {
		if (DataSourceUnwrapper.unwrap(dataSource, AbstractRoutingDataSource.class) != null) {
			throw new SetupException("The data source routes between databases, but an engine serves only one.",
					ADVICE);
		}

		AbstractDriverBasedDataSource login = DataSourceUnwrapper.unwrap(dataSource,
				AbstractDriverBasedDataSource.class);
		if (login == null) {
			login = HikariPools.login(dataSource);
		}
		if (login != null) {
			return login;
		}

		try {
			login = DataSourceBuilder.derivedFrom(dataSource).type(SimpleDriverDataSource.class).build();
			Properties properties = connectionProperties(dataSource);
			if (properties != null) {
				login.setConnectionProperties(properties);
			}
			return login;
		}
		catch (RuntimeException ex) {
			throw new SetupException("Postrider cannot read the login of a " + dataSource.getClass().getName() + ".",
					ADVICE, ex);
		}
	}

	private static String url(AbstractDriverBasedDataSource login, DataSource dataSource) {
		String url = login.getUrl();
		if (url != null && url.startsWith("jdbc:postgresql:")) {
			return url;
		}

		// A wrapping driver, such as that of Testcontainers, shows the real URL only on a
		// connection.
		try (Connection connection = dataSource.getConnection()) {
			url = connection.getMetaData().getURL();
		}
		catch (SQLException ex) {
			throw new SetupException("Postrider cannot ask the data source for its URL.", ADVICE, ex);
		}

		if (url == null || !url.startsWith("jdbc:postgresql:")) {
			throw new SetupException("The data source is not one of PostgreSQL.",
					"Mark another with @PostriderDataSource. For tests without PostgreSQL, "
							+ "add postrider-spring-boot-starter-test, whose stand-in only records. "
							+ "To run without Postrider, set postrider.enabled=false.");
		}
		return url;
	}

	/** Boot's builder does not copy these from the pools of Tomcat and Oracle. */
	private static @Nullable Properties connectionProperties(DataSource dataSource) {
		if (dataSource instanceof DelegatingDataSource proxy && proxy.getTargetDataSource() != null) {
			return connectionProperties(proxy.getTargetDataSource());
		}

		for (String getter : List.of("getDbProperties", "getConnectionProperties")) {
			Method method = ReflectionUtils.findMethod(dataSource.getClass(), getter);
			if (method != null && method.getReturnType() == Properties.class && method.trySetAccessible()) {
				return (Properties) ReflectionUtils.invokeMethod(method, dataSource);
			}
		}
		return null;
	}

	private record EngineLogin(String url, @Nullable String user, @Nullable String password) {

		Program program(boolean hasPasswordSource) {
			if (!hasPasswordSource) {
				return Program.create().database(this.url, this.user, this.password);
			}

			// A password in the URL would win over the callback or the command.
			String bare = this.url.replaceAll("(?<=[?&])password=[^&]*&?", "").replaceFirst("[?&]$", "");
			Program program = Program.create().database(bare, this.user, null);

			// The test helpers cannot ask the callback.
			return (this.password != null) ? program.environment("PGPASSWORD", this.password) : program;
		}
	}

}
