package com.example;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

import io.github.postrider.TestDatabase;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderTemplate;
import io.github.postrider.spring.PostriderWorker;
import io.github.postrider.spring.RecordedEvent;
import org.awaitility.Awaitility;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/** Small applications on one shared database. */
public final class Applications {

	public static final TestDatabase DATABASE = TestDatabase.create();

	/** Sees only what is committed. */
	public static final JdbcTemplate SQL = new JdbcTemplate(new SingleConnectionDataSource(DATABASE.jdbcUrl(), true));

	static {
		SQL.execute("""
				create table public.note (id bigint primary key, text varchar(10));
				create table public.orders (id bigint);
				create table public.receipt (id bigint);
				create table public.invoice (text text)""");
	}

	private Applications() {
	}

	/**
	 * Returns an application with JDBC, and these further auto-configurations of either
	 * Spring Boot.
	 */
	static ApplicationContextRunner application(String... features) {
		String names = "Postrider|PostriderHealth|Aop|Jackson|DataSource|JdbcTemplate|Transaction|"
				+ "DataSourceTransactionManager|" + String.join("|", features);
		Class<?>[] classes = ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.matches(".*\\.(" + names + ")(Auto)?Configuration"))
			.map((name) -> ClassUtils.resolveClassName(name, null))
			.toArray(Class<?>[]::new);

		return new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(classes))
			.withPropertyValues("spring.datasource.url=" + DATABASE.jdbcUrl(),
					"spring.datasource.hikari.minimum-idle=1", "postrider.migrations=none",
					"postrider.worker.auto-startup=false");
	}

	static void clear() {
		SQL.execute("select postrider.clear_work(); truncate note, receipt, invoice");
	}

	static List<Long> ids(String table) {
		return SQL.queryForList("select id from " + table + " order by id", Long.class);
	}

	static List<String> subjects() {
		return SQL.queryForList("select jsonb_array_elements(postrider.recorded()) ->> 'subject'", String.class);
	}

	static void inTransaction(ApplicationContext context, Runnable work) {
		context.getBean(TransactionTemplate.class).executeWithoutResult((status) -> work.run());
	}

	static void enqueue(ApplicationContext context, String kind, long id) {
		inTransaction(context, () -> context.getBean(PostriderTemplate.class).enqueue(kind, new Numbered(id)));
	}

	static Testing testing(ApplicationContext context) {
		return context.getBean(PostriderWorker.class).testing();
	}

	static void await(String condition, Callable<Boolean> holds) {
		Awaitility.await(condition).atMost(Duration.ofMinutes(2)).pollInSameThread().until(holds);
	}

	@RecordedEvent(type = "note.numbered", subject = "note:#{id}")
	public record Numbered(Long id) {
	}

}
