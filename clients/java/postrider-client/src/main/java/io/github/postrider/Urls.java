package io.github.postrider;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/** Converts between the database URLs of JDBC and of the program. */
final class Urls {

	private static final String JDBC = "jdbc:postgresql:";

	private static final Pattern PARTS = Pattern.compile("[\\w+]+://(?:(?<user>[^:@/?]*)(?::(?<password>[^@?]*))?@)?"
			+ "(?<hosts>(?:(?:[\\w.-]++|\\[[\\w:.]+])(?::\\d+)?,?)+)(?:/(?<database>[^@?/]*))?(?<query>\\?[^@]*)?");

	/** JDBC would ignore these parameters, or quote the URL for its malformed escape. */
	private static final Pattern UNCONVERTIBLE = Pattern
		.compile("[?&](host|hostaddr|port|dbname|service)=|%(?!\\p{XDigit}{2})");

	private Urls() {
	}

	/** Spells out the host, which JDBC lets a URL omit. */
	static String forProgram(String url) {
		if (!url.startsWith(JDBC) || url.startsWith(JDBC + "//")) {
			return url.replaceFirst("^" + JDBC + "///", JDBC + "//localhost/");
		}
		return JDBC + "//localhost/" + url.substring(JDBC.length()).replaceFirst("^/", "");
	}

	/** Adds a parameter. As in the JDBC driver, one that the URL already has wins. */
	static String withParameter(String url, String name, @Nullable String value) {
		if (value == null || value.isEmpty()) {
			return url;
		}
		if (!url.contains("://")) {
			throw PostriderException.invalid("url", "must begin with jdbc:postgresql: or postgres://");
		}
		return withEncoded(url, name, URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20"));
	}

	private static String withEncoded(String url, String name, String value) {
		if (url.contains("?" + name + "=") || url.contains("&" + name + "=")) {
			return url;
		}
		return url.replaceFirst("[?&]$", "") + (url.matches(".*\\?.+") ? "&" : "?") + name + "=" + value;
	}

	static String forJdbc(String url) {
		if (url.startsWith(JDBC)) {
			return url;
		}

		Matcher parts = PARTS.matcher(url);
		if (!parts.matches() || UNCONVERTIBLE.matcher(url).find()) {
			throw PostriderException.invalid("DATABASE_URL", "must look like postgres://user:password@host/database "
					+ "for JDBC; in a value, write @ as %40, ? as %3F and % as %25");
		}

		String jdbc = JDBC + "//" + parts.group("hosts") + "/" + Objects.toString(parts.group("database"), "")
				+ Objects.toString(parts.group("query"), "");
		for (String name : List.of("user", "password")) {
			String value = parts.group(name);
			if (value != null) {
				jdbc = withEncoded(jdbc, name, value.replace("&", "%26"));
			}
		}
		return jdbc.replace("+", "%2B");
	}

}
