package com.example;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.Map;

import ch.qos.logback.classic.Level;
import io.github.postrider.Postrider;
import io.github.postrider.Program;
import liquibase.Scope;
import liquibase.changelog.FastCheckService;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static com.example.Applications.DATABASE;
import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static org.assertj.core.api.Assertions.assertThat;

class ConfigurationTests {

	@RegisterExtension
	final Logs logs = new Logs();

	@Test
	void theSchemaComesByItselfBeforeTheApplicationsScripts(@TempDir Path directory) throws IOException {
		Files.writeString(directory.resolve("V1__use.sql"), "create table early as select by_itself.recorded()");

		application("Flyway")
			.withPropertyValues("postrider.migrations=auto", "postrider.schema=by_itself",
					"spring.flyway.schemas=scripts", "spring.flyway.locations=filesystem:" + directory)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(SQL.queryForList("select * from scripts.early")).hasSize(1);
	}

	@Test
	void flywayMigratesWhenTheScriptHasChanged() {
		assertMigratesOnChange(
				application("Flyway").withPropertyValues("postrider.migrations=flyway", "postrider.schema=by_flyway",
						"spring.flyway.schemas=flyway"),
				"select count(*) from flyway.flyway_schema_history where description = 'Postrider'",
				"update flyway.flyway_schema_history set checksum = 1 where description = 'Postrider'");
	}

	@Test
	void liquibaseMigratesWhenTheScriptHasChanged(@TempDir Path directory) throws IOException {
		String changes = Manual.blocks(Manual.STARTER, "yaml")
			.getFirst()
			.replace("schema: postrider", "schema: by_liquibase");
		Path file = Files.writeString(directory.resolve("changes.yaml"), changes);

		assertMigratesOnChange(
				application("Liquibase").withPropertyValues("postrider.schema=by_liquibase",
						"spring.liquibase.change-log=file:" + file, "spring.liquibase.analytics-enabled=false"),
				"select orderexecuted from databasechangelog",
				"update databasechangelog set md5sum = '9:' || md5('old')");
	}

	@Test
	void aMissingSchemaStopsTheStart() {
		application().withPropertyValues("postrider.schema=missing")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("postrider.migrations"));
	}

	@Test
	@SuppressWarnings("unchecked")
	void theEngineFollowsConnectionDetails() throws ClassNotFoundException {
		String module = SpringBootVersion.getVersion().startsWith("3.") ? "autoconfigure.jdbc" : "jdbc.autoconfigure";
		Class<Object> type = (Class<Object>) Class
			.forName("org.springframework.boot." + module + ".JdbcConnectionDetails");
		Map<String, Object> answers = Map.of("getJdbcUrl", DATABASE.jdbcUrl(), "getDriverClassName",
				"org.postgresql.Driver", "hashCode", 1);
		Object details = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type },
				(proxy, method, arguments) -> answers.get(method.getName()));

		application().withPropertyValues("spring.datasource.url=unused")
			.withBean(type, () -> details)
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void theEngineTakesThePoolsTlsSettingsUnlessItHasItsOwnUrl() {
		ApplicationContextRunner strict = application().withPropertyValues(
				"spring.datasource.hikari.data-source-properties.ssl=true",
				"spring.datasource.hikari.data-source-properties.sslrootcert=/no such/root.crt");

		strict.run((context) -> assertThat(context).getFailure().hasMessageContaining("sslrootcert"));
		strict.withPropertyValues("postrider.url=" + DATABASE.url())
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void theConfigurationBacksOff() {
		application().withPropertyValues("postrider.enabled=false")
			.run((context) -> assertThat(context.getBeanDefinitionNames())
				.noneMatch((name) -> name.contains("postrider")));

		Postrider own = Postrider.builder().program(Program.create().database(DATABASE.url())).build();
		application().withBean("own", Postrider.class, () -> own)
			.withPropertyValues("management.health.defaults.enabled=false")
			.run((context) -> assertThat(context).hasSingleBean(Postrider.class)
				.doesNotHaveBean("postriderHealthIndicator"));
	}

	@Test
	void aStrictPropertyThatTheApplicationsOwnBeanOverrulesIsWarnedOf() {
		Postrider own = Postrider.builder().program(Program.create().database(DATABASE.url())).strict(false).build();
		application().withBean("own", Postrider.class, () -> own)
			.withPropertyValues("postrider.strict=true")
			.run((context) -> assertThat(this.logs.text(Level.WARN)).contains("postrider.strict=true", "strict(true)"));
	}

	@Test
	void aTimeKeepsItsOffsetUnlessAPropertyAsksToAdjustIt() {
		String features = SpringBootVersion.getVersion().startsWith("3.") ? "deserialization" : "datatype.datetime";

		assertArrivesAs(application(), "2027-01-01T00:30+02:00");
		assertArrivesAs(application().withPropertyValues(
				"spring.jackson." + features + ".ADJUST_DATES_TO_CONTEXT_TIME_ZONE=true"), "2026-12-31T22:30Z");
	}

	private static void assertArrivesAs(ApplicationContextRunner application, String time) {
		application.run((context) -> assertThat(
				context.getBean(Postrider.class).json().read("\"2027-01-01T00:30+02:00\"", OffsetDateTime.class))
			.hasToString(time));
	}

	private static void assertMigratesOnChange(ApplicationContextRunner application, String countRuns,
			String changeChecksum) {
		application.run((context) -> assertThat(context).hasNotFailed());
		application.run((context) -> assertThat(context).hasNotFailed());
		assertThat(SQL.queryForObject(countRuns, Integer.class)).isOne();

		SQL.update(changeChecksum);
		// Liquibase remembers for the life of the JVM that a database was current.
		Scope.getCurrentScope().getSingleton(FastCheckService.class).clearCache();
		application.run((context) -> assertThat(context).hasNotFailed());
		assertThat(SQL.queryForObject(countRuns, Integer.class)).isEqualTo(2);
	}

}
