package io.github.postrider;

import java.io.IOException;
import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** What a hosted database needs: passwords that change, and runs under a scheduler. */
class HostedTest extends DatabaseTest {

	private final String role = "iam_" + UUID.randomUUID().toString().substring(0, 8);

	@Test
	void aSingleRunGoesOnWhenThePasswordChanges() throws Exception {
		execute("create role " + role + " login superuser password 'first'");
		AtomicReference<String> password = new AtomicReference<>("first");
		Worker.Builder hosted = with((login) -> login.user().equals(role) ? password.get() : "wrong").worker();
		hosted.migrate(false).relay(false).job(JobKind.of("rotate", Object.class), (job) -> {
			password.set("second");
			execute("alter role " + role + " password 'second'");
			execute("select pg_terminate_backend(pid) from pg_stat_activity where usename = '" + role + "'");
		});

		hosted.declare();
		execute("update postrider.session set ended_at = now(), end_reason = 'stopped' where ended_at is null");
		execute("select postrider.enqueue('rotate'), postrider.enqueue('rotate', delay => '1 day')");
		RunReport report = hosted.runOnce(HOUR.dividedBy(20));
		execute("drop role " + role);

		assertThat(report.isFinished()).isTrue();
		assertThat(report.nextDueAt()).isInTheFuture();
		assertThat(column("select state from postrider.job_history")).containsExactly("completed");
	}

	@Test
	void aSingleRunSaysWhetherItHasLeftWorkToOthers() throws Exception {
		JobKind<Integer> elsewhere = JobKind.of("elsewhere", Integer.class);
		worker.job(elsewhere, (job) -> {
		}).declare();
		execute("update postrider.session set ended_at = now(), end_reason = 'stopped' where ended_at is null");
		postrider.enqueue(db, elsewhere.job(1));

		assertThat(leavesWork(postrider.worker().migrate(false))).isTrue();
		assertThat(leavesWork(worker)).isFalse();
	}

	private static boolean leavesWork(Worker.Builder builder) {
		try (SingleRun run = builder.startOnce(HOUR)) {
			run.await();
			return run.hasUntakenWork();
		}
	}

	@Test
	void theErrorOfACallbackIsTheCauseAndItsTextIsNotRepeated() {
		Postrider failing = with((login) -> {
			throw new IOException("hunter2");
		});

		assertThatThrownBy(failing::migrate).hasMessageContaining("it threw java.io.IOException")
			.hasMessageNotContaining("hunter2")
			.hasCauseInstanceOf(IOException.class);
	}

	private Postrider with(PasswordCallback callback) {
		String url = DATABASE.jdbcUrl().replaceFirst("\\?.*", "");
		return Postrider.builder().program(Program.create().password(callback).database(url, role, null)).build();
	}

	private void execute(String sql) throws Exception {
		try (Statement statement = db.createStatement()) {
			statement.execute(sql);
		}
	}

}
