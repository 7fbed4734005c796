package io.github.postrider;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.postgresql.ds.PGSimpleDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Gives tests one shared database, which is emptied for each. */
abstract class DatabaseTest {

	static final TestDatabase DATABASE = TestDatabase.create();
	static final Program PROGRAM = Program.create().database(DATABASE.jdbcUrl());
	static final Duration HOUR = Duration.ofHours(1);
	static final Policy ONCE = Policy.defaults().maxAttempts(1).timeout(HOUR);

	final Postrider postrider = Postrider.builder().program(PROGRAM).build();

	final PGSimpleDataSource dataSource = new PGSimpleDataSource();

	final Worker.Builder worker = postrider.worker().migrate(false).transactions(Transactions.of(dataSource));

	final Testing testing = new Testing(worker);

	Connection db;

	static int byTier(int quick, int thorough) {
		return (System.getenv("POSTRIDER_TEST_LONG") != null) ? thorough : quick;
	}

	@BeforeEach
	void connect() throws SQLException {
		dataSource.setUrl(DATABASE.jdbcUrl());
		db = dataSource.getConnection();
		column("select postrider.clear_work(); create table if not exists written (text text); delete from written");
	}

	@AfterEach
	void disconnect() throws SQLException {
		db.close();
	}

	List<String> column(String query) throws SQLException {
		try (PreparedStatement statement = db.prepareStatement(query)) {
			statement.execute();

			List<String> values = new ArrayList<>();
			ResultSet rows = statement.getResultSet();
			while (rows.next()) {
				values.add(rows.getString(1));
			}
			return values;
		}
	}

	static int write(Connection connection, String text) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement("insert into written values (?)")) {
			statement.setString(1, text);
			return statement.executeUpdate();
		}
	}

	List<String> written() throws SQLException {
		return column("select text from written order by 1");
	}

	static void until(String condition, Callable<Boolean> isMet) throws Exception {
		Instant deadline = Instant.now().plus(Duration.ofMinutes(byTier(3, 20)));
		while (!isMet.call()) {
			assertThat(Instant.now()).as(condition).isBefore(deadline);
			Thread.sleep(50);
		}
	}

	JobStatus ended(JobKind<?> kind, Enqueued job) throws Exception {
		Callable<JobStatus> status = () -> postrider.jobStatus(db, kind, job.id(), "");
		until("the job has ended", () -> !Set.of(JobState.PENDING, JobState.RUNNING).contains(status.call().state()));
		return status.call();
	}

	static void assertRefused(Kind kind, String text, Action action) {
		assertThatThrownBy(action::run).hasMessageContaining(text)
			.isInstanceOfSatisfying(PostriderException.class, (error) -> assertThat(error.kind()).isEqualTo(kind));
	}

}
