package io.github.postrider;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;

import static io.github.postrider.DatabaseTest.HOUR;
import static io.github.postrider.DatabaseTest.assertRefused;
import static io.github.postrider.DatabaseTest.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Scripts stand in for an engine that misbehaves, and note what they are told. */
class FollowerTest {

	private static final String SILENT = "while read -r line; do echo \"$line\" >> \"$NOTES\"; done";

	@TempDir
	Path directory;

	private Postrider postrider;

	private JobHandle jobWith(String script) throws Exception {
		Path program = Files.writeString(directory.resolve("engine"), "#!/bin/sh\n" + script);
		assertThat(program.toFile().setExecutable(true)).isTrue();
		Path notes = Files.createFile(directory.resolve("notes"));

		postrider = Postrider.builder()
			.program(Program.create()
				.path(program)
				.environment("NOTES", notes.toString())
				.password((login) -> "token of " + login.user()))
			.build();
		return postrider.job(7).timeout(HOUR);
	}

	private List<String> notes() throws Exception {
		return Files.readAllLines(directory.resolve("notes"));
	}

	@AfterEach
	void close() {
		postrider.close();
	}

	@Test
	void theEngineHearsOfEachWaiterThatGivesUp() throws Exception {
		JobHandle job = jobWith(SILENT);

		job.resultAsync(String.class).cancel(false);
		CompletableFuture<Void> following = job.followAsync((entry) -> {
		});
		following.cancel(false);
		Thread.currentThread().interrupt();
		assertRefused(Kind.ENGINE, "interrupted", () -> job.result(String.class));
		assertThat(Thread.interrupted()).isTrue();

		until("all are forgotten", () -> notes().stream().filter((line) -> line.contains("forget")).count() == 3);
	}

	@Test
	void theEngineGetsItsPasswords() throws Exception {
		jobWith("echo '{\"type\":\"password\",\"call\":1,\"host\":\"db\",\"port\":1,\"user\":\"ada\"}'\n" + SILENT)
			.resultAsync(String.class);

		until("the password has come", () -> notes().toString().contains("token of ada"));
		assertThat(notes().getFirst()).contains("\"password_callback\":true");
	}

	@Test
	void anEngineThatKeepsDyingIsStartedThreeTimes() throws Exception {
		JobHandle job = jobWith("echo start >> \"$NOTES\"; echo 'error: unexpected argument' >&2; exit 2");

		assertRefused(Kind.ENGINE, "code 2: unexpected argument", () -> job.result(String.class));
		assertThat(notes()).hasSize(3);
	}

	@Test
	void aFatalErrorIsNotRetried() throws Exception {
		JobHandle job = jobWith("""
				echo start >> "$NOTES"; echo '{"type":"error","message":"no URL","hint":"set one"}'""");

		assertRefused(Kind.ENGINE, "no URL\nhint: set one", () -> job.result(String.class));
		assertThat(notes()).hasSize(1);

		Files.delete(directory.resolve("engine"));
		assertThatThrownBy(job.resultAsync(String.class)::join).hasMessageContaining("POSTRIDER_PROGRAM");
	}

	@Test
	@EnabledIfEnvironmentVariable(named = "POSTRIDER_TEST_LONG", matches = ".*")
	void anEngineThatHangsIsReplaced() throws Exception {
		JobHandle job = jobWith(SILENT);
		job.resultAsync(String.class);

		assertThatThrownBy(() -> job.timeout(Duration.ZERO).result(String.class))
			.isInstanceOf(WaitTimeoutException.class);
		until("the other request is sent again",
				() -> notes().stream().filter((line) -> line.contains("\"call\":1,")).count() == 2);
	}

}
