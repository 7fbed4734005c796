package io.github.postrider;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import io.github.postrider.Rehearsal.Finding;
import io.github.postrider.Rehearsal.Forecast;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Rehearses jobs without steps. The conformance suite has those with steps. */
class RehearsalTest extends DatabaseTest {

	private static final EventType<Object> PLACED = EventType.of("rehearsed.placed", Object.class);

	private static final JobKind<Object> BILL = JobKind.of("rehearsed.bill", Object.class);

	@Test
	void aRehearsalReadsPayloadsWithoutCallingHandlers() throws Exception {
		worker.appName("rehearsed")
			.job(BILL, RehearsalTest::postpone)
			.subscription(Subscription.of("rehearsed.mail", PLACED), RehearsalTest::postpone)
			.batchSubscription(Subscription.of("rehearsed.index", PLACED), RehearsalTest::postpone)
			.declare();

		postrider.enqueue(db, BILL.job(Map.of("amount", 1)));
		Enqueued first = postrider.enqueue(db, BILL.job(Map.of("amount", "one")));
		Enqueued second = postrider.enqueue(db, BILL.job(Map.of("amount", "two")));
		postrider.record(db, PLACED.event("order:1", Map.of("amount", 1)));
		postrider.record(db, PLACED.event("order:2", Map.of("amount", "one")));
		testing.runDue();

		List<Attempt> called = new CopyOnWriteArrayList<>();
		Rehearsal rehearsal = postrider.worker()
			.appName("rehearsed")
			.observer((attempt, next) -> called.add(attempt))
			.interceptor((attempt, next) -> called.add(attempt))
			.job(JobKind.of(BILL.name(), Order.class), called::add)
			.subscription(Subscription.of("rehearsed.mail", Order.class, PLACED.name()), called::add)
			.batchSubscription(Subscription.of("rehearsed.index", Order.class, PLACED.name()), called::add)
			.rehearse();

		assertThat(called).isEmpty();
		assertThat(rehearsal.isSafe()).isFalse();
		assertThat(rehearsal.jobs()).isZero();
		assertThat(rehearsal.affected()).as(rehearsal.text()).isEqualTo(4);

		assertThat(rehearsal.findings()).extracting(Finding::name)
			.containsExactlyInAnyOrder(BILL.name(), "rehearsed.mail", "rehearsed.index");
		assertThat(rehearsal.findings().getFirst().jobIds()).containsExactly(first.id(), second.id());
		for (Finding finding : rehearsal.findings()) {
			assertThat(finding.forecast()).isEqualTo(Forecast.FAILS);
			assertThat(finding.action()).contains("cannot be read as", "because of `amount`");
		}
	}

	private static void postpone(Attempt attempt) {
		throw new SnoozeException(HOUR);
	}

	record Order(int amount) {
	}

}
