package io.github.postrider;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** The handler fails {@code a:2} once, and the payload of {@code c:2} does not fit. */
class PipelinedTest extends DatabaseTest {

	private static final EventType<Integer> POSTED = EventType.of("entry.posted", Integer.class);

	private static final Policy TWICE = Policy.defaults().maxAttempts(2).backoff(HOUR).timeout(HOUR);

	@Test
	void aPipelinedBatchAppliesEachKeyInOrderAndOnce() throws Exception {
		List<String> runs = run(Subscription.of("blocking", POSTED).policy(TWICE).pipelined(),
				"a:1 b:1 a:2 b:2 t/a:1 a:3 b:3 a:4");

		assertThat(applied()).containsExactly("a:1", "b:1", "b:2", "t/a:1", "b:3", "a:2", "a:3", "a:4");
		assertThat(runs).containsExactly("a:1", "b:1", "a:2!", "b:2", "t/a:1", "b:3", "a:2", "a:3", "a:4");
		assertThat(column("select batch_max from postrider.subscription where name = 'blocking'"))
			.containsExactly("500");
	}

	@Test
	void aPayloadThatDoesNotFitHoldsBackItsKey() throws Exception {
		Policy skipping = TWICE.inOrder(Policy.OnFailure.SKIP);
		List<String> runs = run(Subscription.of("skipping", POSTED).policy(skipping).pipelined(), "c:1 c:2 c:3 b:1");

		assertThat(applied()).containsExactly("c:1", "b:1", "c:3");
		assertThat(runs).containsExactly("c:1", "c:2!", "b:1", "c:2!", "c:3");
	}

	@Test
	void anUnorderedBatchHoldsNothingBack() throws Exception {
		run(Subscription.of("unordered", POSTED).policy(TWICE), "a:1 a:2 a:3 c:2 c:3");

		assertThat(applied()).containsExactly("a:1", "a:3", "c:3", "a:2");
	}

	/** Returns the runs for subjects of the form {@code [TENANT/]KEY:N}. */
	private List<String> run(Subscription<Integer> subscription, String subjects) throws SQLException {
		column("select 1; drop table if exists public.applied; create table public.applied (n serial, subject text)");
		worker.batchSubscription(subscription, this::apply).declare();
		for (String subject : subjects.split(" ", -1)) {
			NewEvent event = NewEvent.of(POSTED.name(), subject, subject.equals("c:2") ? "text" : 1)
				.key(subject.replaceAll(".*/|:.*", ""));
			postrider.record(db, subject.startsWith("t/") ? event.tenant("t") : event);
		}

		List<Testing.Run> runs = new ArrayList<>(testing.runDueAllowingFailures());
		testing.advance(HOUR.multipliedBy(2));
		runs.addAll(testing.runDueAllowingFailures());

		return runs.stream()
			.map((run) -> ((RunningMessage) run.message()).source.text("subject") + (run.hasFailed() ? "!" : ""))
			.toList();
	}

	private void apply(Batch<Integer> batch) throws SQLException {
		assertThat(batch.deliveries()).noneMatch(batch::isHeldBack);

		try (Connection tx = dataSource.getConnection()) {
			tx.setAutoCommit(false);
			for (Delivery<Integer> delivery : batch) {
				String subject = delivery.event().subject();
				if (subject.equals("a:2") && delivery.attempt() == 1) {
					batch.fail(delivery, new IOException("once"));
				}
				else {
					insert(tx, subject);
				}
			}

			batch.deliveries()
				.stream()
				.filter(batch::isHeldBack)
				.forEach((each) -> batch.fail(each, new DiscardException("has no effect")));
			batch.complete(tx);
			tx.commit();
		}
	}

	private static void insert(Connection tx, String subject) throws SQLException {
		try (PreparedStatement insert = tx.prepareStatement("insert into public.applied (subject) values (?)")) {
			insert.setString(1, subject);
			insert.executeUpdate();
		}
	}

	private List<String> applied() throws SQLException {
		return column("select subject from public.applied order by n");
	}

}
