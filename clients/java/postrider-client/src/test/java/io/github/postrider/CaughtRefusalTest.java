package io.github.postrider;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** After a caught refusal, a commit that returns has committed. */
class CaughtRefusalTest extends DatabaseTest {

	private static final EventType<Object> NOTED = EventType.of("caught.noted", Object.class);

	private static final EventType<Object> UNDECLARED = EventType.of("undeclared", Object.class);

	private static final JobKind<Object> KIND = JobKind.of("caught", Object.class).policy(ONCE);

	private static final NewEvent LARGE = NOTED.event("large", "x".repeat(300_000));

	private final List<Handler<Connection>> calls = List.of((tx) -> postrider.record(tx, LARGE),
			(tx) -> postrider.record(tx, UNDECLARED.event("a", 1)), (tx) -> postrider.record(tx, NOTED.event("\0", 1)),
			(tx) -> postrider.recordAll(tx, List.of(NOTED.event("first of two", 1), LARGE)),
			(tx) -> postrider.enqueue(tx, NewJob.of("undeclared", 1)),
			(tx) -> postrider.enqueueAll(tx, List.of(NewJob.of("undeclared", 1))),
			(tx) -> postrider.closeGroup(tx, "group", UNDECLARED, ""), (tx) -> postrider.cancelGroup(tx, "\0", ""),
			(tx) -> postrider.groupStatus(tx, "\0", ""), (tx) -> postrider.cancelJob(tx, KIND, 1, "\0"),
			(tx) -> postrider.jobStatus(tx, KIND, 1, "\0"), (tx) -> postrider.lockKey(tx, "\0", ""),
			(tx) -> postrider.inbox("inbox").firstTime(tx, "no id"));

	@BeforeEach
	void declare() {
		worker.type(NOTED).declare();
	}

	@ParameterizedTest
	@ValueSource(strings = { "autosave=never", "autosave=always", "autosave=conservative&cleanupSavepoints=true",
			"prepareThreshold=1" })
	void theWritesAroundEveryRefusedCallCommit(String option) throws Exception {
		String url = DATABASE.jdbcUrl();
		try (Connection tx = DriverManager.getConnection(url + (url.contains("?") ? "&" : "?") + option)) {
			tx.setAutoCommit(false);
			for (Handler<Connection> call : calls) {
				write(tx, "order");
				postrider.record(tx, NOTED.event("kept", 1));
				assertThatThrownBy(() -> call.handle(tx)).isInstanceOf(PostriderException.class);
			}
			tx.commit();
		}

		assertThat(written()).hasSameSizeAs(calls);
		assertThat(testing.recorded(db)).hasSameSizeAs(calls).extracting(Event::subject).containsOnly("kept");
	}

	@Test
	void theCallersOwnSavepointStillUndoesItsWrites() throws Exception {
		db.setAutoCommit(false);
		write(db, "kept");
		Savepoint savepoint = db.setSavepoint();
		write(db, "undone");
		assertRefused(Kind.TOO_LARGE, "data", () -> postrider.record(db, LARGE));
		db.rollback(savepoint);
		db.commit();

		assertThat(written()).containsExactly("kept");
	}

	@Test
	void withoutSavepointsTheOwnerOfTheTransactionHearsOfItsAbort() throws Exception {
		List<Exception> failures = new ArrayList<>();
		Postrider bare = postrider.withoutSavepoints(failures::add);
		db.setAutoCommit(false);
		write(db, "at stake");

		assertRefused(Kind.TOO_LARGE, "data", () -> bare.record(db, LARGE));
		assertThat(failures).singleElement().isInstanceOf(PostriderException.class);
		assertThatThrownBy(() -> write(db, "lost")).isInstanceOf(SQLException.class);
	}

	@Test
	void aHandlerThatCatchesTheRefusalOfItsCompletionCannotCommit() throws Exception {
		worker.job(KIND, (job) -> {
			job.completeInTransaction((tx) -> write(tx, "first"));
			try (Connection tx = dataSource.getConnection()) {
				tx.setAutoCommit(false);
				write(tx, "second");
				assertRefused(Kind.STALE, "", () -> ((RunningAttempt) job).lease.completeAll(tx, List.of(job.id())));
				tx.commit();
			}
		}).declare();
		postrider.enqueue(db, KIND.job(1));
		testing.runDue();

		assertThat(written()).containsExactly("first");
	}

}
