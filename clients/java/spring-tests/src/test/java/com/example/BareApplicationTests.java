package com.example;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.example.Applications.Numbered;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

class BareApplicationTests {

	private static final String OPTIONAL = "(?i).*(kafka|actuator|health|flyway|liquibase|hikari|jpa|hibernate|modulith|"
			+ "brave|tracing|metrics|spring-data|boot-data|aspect).*";

	@Test
	void aCommandWithoutTheOptionalLibrariesRecordsAndExits(@TempDir Path directory) throws Exception {
		Applications.clear();
		String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
			.filter((entry) -> !new File(entry).getName().matches(OPTIONAL))
			.collect(Collectors.joining(File.pathSeparator));
		Path log = directory.resolve("log");

		Process process = new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1",
				"-Dlog.level=WARN", "-cp", classPath, Command.class.getName(), "--postrider.worker.auto-startup=false",
				"--spring.datasource.url=" + Applications.DATABASE.jdbcUrl(),
				"--spring.datasource.type=" + SimpleDriverDataSource.class.getName())
			.redirectErrorStream(true)
			.redirectOutput(log.toFile())
			.start();
		try {
			Applications.await("the command has exited", () -> !process.isAlive());
		}
		finally {
			process.destroyForcibly();
		}

		assertThat(Applications.subjects()).as(Files.readString(log)).containsExactly("note:1");
	}

	@EnableAutoConfiguration
	static class Command {

		public static void main(String[] arguments) {
			ApplicationContext context = SpringApplication.run(Command.class, arguments);
			context.getBean(TransactionTemplate.class)
				.executeWithoutResult((status) -> context.publishEvent(new Numbered(1L)));
		}

	}

}
