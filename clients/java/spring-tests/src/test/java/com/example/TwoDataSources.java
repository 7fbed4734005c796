package com.example;

import javax.sql.DataSource;

import io.github.postrider.spring.PostriderDataSource;
import io.github.postrider.spring.PostriderTransactionManager;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

import static com.example.Applications.DATABASE;

@Configuration(proxyBeanMethods = false)
class TwoDataSources {

	@Bean
	@Primary
	DataSource other() {
		return new DriverManagerDataSource(DATABASE.jdbcUrl());
	}

	@Bean
	@PostriderDataSource
	DataSource marked() {
		return new TransactionAwareDataSourceProxy(
				new LazyConnectionDataSourceProxy(new DriverManagerDataSource(DATABASE.jdbcUrl())));
	}

	@Bean
	@Primary
	PlatformTransactionManager otherManager(DataSource other) {
		return new JdbcTransactionManager(other);
	}

	@Bean
	@PostriderTransactionManager
	PlatformTransactionManager markedManager(@PostriderDataSource DataSource marked) {
		return new JdbcTransactionManager(marked);
	}

}
