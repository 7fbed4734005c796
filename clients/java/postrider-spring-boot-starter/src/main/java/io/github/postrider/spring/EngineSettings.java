package io.github.postrider.spring;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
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
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.StringUtils;

/**
 * Gives the engine the login of the application's data source. That reflects
 * {@code spring.datasource}, a {@code JdbcConnectionDetails} bean and a pool that was
 * built in code alike.
 */
final class EngineSettings {

	/**
	 * The driver's properties that decide how safely, and with which role, a connection
	 * is made.
	 */
	private static final List<String> DRIVER_PROPERTIES = List.of("user", "password", "options", "ssl", "sslmode",
			"sslrootcert", "sslcert", "sslkey", "sslfactory", "channelBinding");

	private static final String ADVICE = "Set postrider.url, postrider.username and postrider.password, "
			+ "or mark another data source with @PostriderDataSource.";

	private static final String PASSWORD_COMMAND = "POSTRIDER_PASSWORD_COMMAND";

	private EngineSettings() {
	}

	static Program program(PostriderProperties properties, DataSource dataSource, @Nullable PasswordCallback callback) {
		Map<String, String> variables = variables(properties);
		String command = variables.getOrDefault(PASSWORD_COMMAND, System.getenv(PASSWORD_COMMAND));

		Program program = engineLogin(properties, dataSource).program(callback != null || StringUtils.hasText(command));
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

	private static EngineLogin engineLogin(PostriderProperties properties, DataSource dataSource) {
		if (StringUtils.hasText(properties.url())) {
			return new EngineLogin(properties.url(), properties.username(), properties.password());
		}

		AbstractDriverBasedDataSource login = login(dataSource);
		String url = withDriverProperties(url(login, dataSource), login.getConnectionProperties());
		if (properties.username() != null) {
			// A login in the URL would win over that of the properties.
			String anonymous = url.replaceAll("(?<=[?&])(user|password)=[^&]*&?", "");
			return new EngineLogin(anonymous, properties.username(), properties.password());
		}
		return new EngineLogin(url, login.getUsername(),
				(properties.password() != null) ? properties.password() : login.getPassword());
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
			return DataSourceBuilder.derivedFrom(dataSource).type(SimpleDriverDataSource.class).build();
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
					"Mark another with @PostriderDataSource, or set postrider.enabled=false.");
		}
		return url;
	}

	private static String withDriverProperties(String url, @Nullable Properties properties) {
		StringBuilder result = new StringBuilder(url);
		for (String name : DRIVER_PROPERTIES) {
			Object value = (properties != null) ? properties.get(name) : null;
			boolean isInUrl = url.contains("?" + name + "=") || url.contains("&" + name + "=");

			if (value != null && !isInUrl) {
				String encoded = URLEncoder.encode(value.toString(), StandardCharsets.UTF_8).replace("+", "%20");
				result.append((result.indexOf("?") < 0) ? '?' : '&').append(name).append('=').append(encoded);
			}
		}
		return result.toString();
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
