package io.github.postrider.spring;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariConfigMXBean;
import com.zaxxer.hikari.HikariDataSource;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.jdbc.DataSourceUnwrapper;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.util.ClassUtils;

/**
 * Reads the settings of a HikariCP pool. An application may have left that library out.
 */
final class HikariPools {

	private static final boolean IS_PRESENT = ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource",
			HikariPools.class.getClassLoader());

	/** The size that a pool without one takes when it starts. */
	private static final int DEFAULT_SIZE = 10;

	private HikariPools() {
	}

	/** Returns the most connections that the data source opens, as far as is known. */
	static int size(DataSource dataSource) {
		HikariDataSource pool = unwrap(dataSource);
		if (pool == null) {
			return Integer.MAX_VALUE;
		}
		return (pool.getMaximumPoolSize() > 0) ? pool.getMaximumPoolSize() : DEFAULT_SIZE;
	}

	static boolean isPool(DataSource dataSource) {
		return unwrap(dataSource) != null;
	}

	static @Nullable AbstractDriverBasedDataSource login(DataSource dataSource) {
		HikariDataSource pool = unwrap(dataSource);
		if (pool == null) {
			return null;
		}

		SimpleDriverDataSource login = new SimpleDriverDataSource();
		login.setUrl(pool.getJdbcUrl());
		login.setUsername(pool.getUsername());
		login.setPassword(pool.getPassword());
		login.setConnectionProperties(pool.getDataSourceProperties());
		return login;
	}

	private static @Nullable HikariDataSource unwrap(DataSource dataSource) {
		return IS_PRESENT ? DataSourceUnwrapper.unwrap(dataSource, HikariConfigMXBean.class, HikariDataSource.class)
				: null;
	}

}
