package io.github.postrider.spring;

import java.io.IOException;
import java.net.Socket;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.core.SocketFactoryFactory;

/**
 * Turns the JDBC driver's URL and its pool's properties into a URL for the engine. What
 * secures a connection is passed on, for the engine to honour or refuse, or is warned of.
 */
final class DriverParameters {

	/** The pool's properties that decide where, how safely and as whom to connect. */
	private static final List<String> FROM_POOL = List.of("user", "password", "options", "ssl", "sslmode",
			"sslrootcert", "sslcert", "sslkey", "sslfactory", "sslNegotiation", "channelBinding");

	/** The pool's properties that secure a connection in a way that the engine lacks. */
	private static final List<String> ONLY_IN_JAVA = List.of("socketFactory", "sslhostnameverifier",
			"sslpasswordcallback", "gssEncMode", "requireAuth", "localSocketAddress");

	/** These fetch a password. A callback or a command does that for the engine. */
	private static final List<String> LOGIN_PLUGINS = List.of("authenticationPluginClassName", "wrapperPlugins",
			"enableIamAuth");

	/**
	 * Of the driver's parameters, the engine needs neither, and would stumble on them.
	 */
	private static final Set<String> NEEDLESS = Set.of("currentSchema", "sspiServiceClass");

	/** The driver also takes libpq's names for these. */
	private static final Map<String, String> LIBPQ_NAMES = Map.of("PGHOST", "host", "PGPORT", "port", "PGDBNAME",
			"dbname");

	/** The driver ignores these spellings, but the engine reads or checks them. */
	private static final Pattern FOR_ENGINE = Pattern.compile("ssl.*|require.*|gssencmode|channelbinding|passfile|"
			+ "keepalives.*|tcpusertimeout|connecttimeout|(fallback)?applicationname|targetsessionattrs|"
			+ "loadbalancehosts|cloudsqlinstance");

	private static final Log logger = LogFactory.getLog(DriverParameters.class);

	private final String url;

	private final Properties pool = new Properties();

	private final String poolSetting;

	private final Map<String, String> parameters = new LinkedHashMap<>();

	DriverParameters(String url, @Nullable Properties pool, String poolSetting) {
		this.url = url;
		this.poolSetting = poolSetting;
		if (pool != null) {
			pool.stringPropertyNames().forEach((name) -> this.pool.put(name, pool.getProperty(name)));
			pool.forEach((name, value) -> this.pool.put(name, value.toString()));
		}

		String query = url.contains("?") ? url.substring(url.indexOf('?') + 1) : "";
		for (String parameter : query.split("&", -1)) {
			String[] parts = parameter.split("=", 2);
			if (!parts[0].isEmpty()) {
				this.parameters.put(parts[0], (parts.length == 2) ? decode(parts[1]) : "");
			}
		}
	}

	/** Leaves out a part of the login, which something else then gives. */
	void omit(String name) {
		this.parameters.remove(name);
		this.pool.remove(name);
	}

	void omitLoginPlugins() {
		LOGIN_PLUGINS.forEach(this::omit);
	}

	/** Names the settings that the engine's URL is made of, with advice. */
	String origin() {
		List<String> names = FROM_POOL.stream().filter(this.pool::containsKey).toList();
		String fromPool = names.isEmpty() ? "" : " and " + this.poolSetting + " " + names;
		return "the data source (spring.datasource.url" + fromPool + "). To give the engine another, set postrider.url";
	}

	String engineUrl(StrictRules rules) {
		checkUnsharedSecurity(rules);
		dropWhatTheDriverIgnores();

		for (String name : FROM_POOL) {
			Object value = this.pool.get(name);
			if (value != null) {
				this.parameters.putIfAbsent(name, value.toString());
			}
		}
		// To the driver, a bare `ssl` means that the server must be verified.
		this.parameters.replace("ssl", "", "true");

		// The engine's errors conceal the names that follow a password.
		StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
		this.parameters.entrySet()
			.stream()
			.sorted(Comparator.comparing((parameter) -> parameter.getKey().endsWith("password")))
			.forEach((parameter) -> query.add(LIBPQ_NAMES.getOrDefault(parameter.getKey(), parameter.getKey()) + "="
					+ encode(parameter.getValue())));
		return this.url.split("\\?", 2)[0] + query;
	}

	private void dropWhatTheDriverIgnores() {
		this.parameters.keySet().removeAll(NEEDLESS);

		// What follows a password may be its tail, after an unescaped ampersand.
		boolean followsPassword = false;
		for (String name : List.copyOf(this.parameters.keySet())) {
			if (!hasMeaning(name)) {
				this.parameters.remove(name);
				logger.warn("In the data source's URL, %s is ignored by PostgreSQL's driver, and so by Postrider"
					.formatted(followsPassword ? "a parameter after the password" : name));
			}
			followsPassword |= name.endsWith("password");
		}
	}

	private static boolean hasMeaning(String name) {
		return PGProperty.forName(name) != null || LIBPQ_NAMES.containsValue(name) || LOGIN_PLUGINS.contains(name)
				|| FOR_ENGINE.matcher(name.replaceAll("[_-]", "").toLowerCase(Locale.ROOT)).matches();
	}

	private void checkUnsharedSecurity(StrictRules rules) {
		if (this.pool.containsKey("socketFactory") && (this.pool.containsKey("cloudSqlInstance") || choosesItsHost())) {
			throw new SetupException(
					"The socketFactory in " + this.poolSetting + " connects by itself, and the engine cannot use it.",
					"Run the provider's proxy, and set postrider.url to its port or socket, "
							+ "with postrider.username and postrider.password.");
		}

		for (String name : ONLY_IN_JAVA) {
			Object value = this.pool.get(name);
			boolean isOptional = name.equals("gssEncMode") && !"require".equalsIgnoreCase(String.valueOf(value));
			if (value != null && !isOptional) {
				rules.refuse(new SetupException(
						"Postrider's engine connects without the %s of %s.".formatted(name, this.poolSetting),
						"Set postrider.url, and secure its connections there."));
			}
		}
		for (String name : LOGIN_PLUGINS) {
			if (this.pool.containsKey(name)) {
				logger.warn("Postrider's engine logs in without the %s of %s. A PasswordCallback bean gives it tokens"
					.formatted(name, this.poolSetting));
			}
		}
	}

	/**
	 * The driver leaves a connected socket as it is, so the URL's host may be anybody's,
	 * and must not get the password.
	 */
	private boolean choosesItsHost() {
		Properties all = Objects.requireNonNullElse(Driver.parseURL(this.url, this.pool), this.pool);
		try (Socket socket = SocketFactoryFactory.getSocketFactory(all).createSocket()) {
			return socket.isConnected();
		}
		catch (IOException | SQLException ex) {
			throw new SetupException("The socketFactory in " + this.poolSetting + " fails: " + ex.getMessage(),
					"Check its class and its server. The engine cannot use it, so also set postrider.url.", ex);
		}
	}

	private static String decode(String value) {
		try {
			return URLDecoder.decode(value, StandardCharsets.UTF_8);
		}
		catch (IllegalArgumentException quotesTheValue) {
			throw new SetupException("A parameter in spring.datasource.url has a malformed escape.", "Write % as %25.");
		}
	}

	private static String encode(String value) {
		return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
	}

}
