package compare;

import java.net.URI;
import java.util.Objects;

import com.zaxxer.hikari.HikariDataSource;

/** A database that the driver names. */
record Database(String host, int port, String name, String user, String password) {

	static Database fromEnvironment() {
		return at(urlFromEnvironment());
	}

	static String urlFromEnvironment() {
		return Objects.requireNonNull(System.getenv("DATABASE_URL"), "DATABASE_URL is not set");
	}

	static Database at(String address) {
		URI url = URI.create(address);
		String[] login = url.getUserInfo().split(":", 2);
		String password = (login.length > 1) ? login[1] : "";
		return new Database(url.getHost(), url.getPort(), url.getPath().substring(1), login[0], password);
	}

	String jdbcUrl() {
		return "jdbc:postgresql://%s:%d/%s?reWriteBatchedInserts=true".formatted(this.host, this.port, this.name);
	}

	/** Returns a pool that opens its connections when they are needed. */
	HikariDataSource pool(int size) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(jdbcUrl());
		pool.setUsername(this.user);
		pool.setPassword(this.password);
		pool.setMinimumIdle(1);
		pool.setMaximumPoolSize(size);
		return pool;
	}

}
