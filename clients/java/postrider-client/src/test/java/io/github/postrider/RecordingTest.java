package io.github.postrider;

import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class RecordingTest extends DatabaseTest {

	private static final EventType<Order> PLACED = EventType.of("order.placed", Order.class)
		.description("An order")
		.external()
		.version(2)
		.schema("{\n\"required\": [\"id\"]}", true);

	private static final EventType<Object> NOTED = EventType.of("noted", Object.class);

	private static final JobKind<Order> MAIL = JobKind.of("mail", Order.class);

	private static final Order ORDER = new Order(7, Instant.parse("2027-01-01T00:00:00.123456789Z"));

	@BeforeEach
	void declare() {
		worker.type(PLACED).type(NOTED).jobWithOutput(MAIL, (job) -> "sent");
		testing.reset();
	}

	@Test
	void aSchemaThatOnlyWarnsIsDeclaredSoAndRefusesNothing() throws Exception {
		EventType<Object> checked = EventType.of("checked", Object.class)
			.schema("{\"required\": [\"id\"]}", SchemaCheck.WARN);
		worker.type(checked).declare();
		postrider.record(db, checked.event("order:7", Map.of()));

		assertThat(column("select schema_check from postrider.event_type where type = 'checked'"))
			.containsExactly("warn");
	}

	@Test
	void anEventKeepsItsOptionsAndItsOwnHeadersWinOverTheContext() throws Exception {
		Map<String, String> trace = Map.of("traceparent", "context", "tracestate", "state");
		Postrider traced = Postrider.builder().headers(() -> trace).build();
		UUID id = traced.record(db,
				PLACED.event("order:7", ORDER).key("customer:1").tenant("acme").header("traceparent", "own"));
		traced.record(db, NewEvent.ofBytes("noted", "scan", new byte[] { 0, -1 }, "image/png"));
		traced.enqueue(db, MAIL.job(ORDER));

		assertThat(testing.recorded(db, PLACED)).singleElement()
			.extracting(Event::id, Event::subject, Event::key, Event::tenant, Event::data, Event::headers)
			.containsExactly(id, "order:7", "customer:1", "acme", ORDER, Map.of("traceparent", "own"));
		assertThat(testing.recorded(db).get(1)).extracting(Event::data, Event::contentType, Event::headers)
			.containsExactly(new byte[] { 0, -1 }, "image/png", trace);
		assertThat(testing.enqueued(db, MAIL).get(0).headers()).isEqualTo(trace);
	}

	@Test
	void refusalsHaveKindsAndOtherErrorsStayTheDrivers() throws Exception {
		UUID id = UUID.randomUUID();
		postrider.record(db, NOTED.event("a", 1).id(id));
		Postrider elsewhere = Postrider.builder().schema("no \"such\"? schema").build();

		assertRefused(Kind.ID_TAKEN, "id", () -> postrider.record(db, NOTED.event("a", 2).id(id)));
		assertRefused(Kind.UNDECLARED_TYPE, "order.placed",
				() -> postrider.record(db, NewEvent.of("order.place", "a", 1)));
		assertRefused(Kind.UNDECLARED_KIND, "declare", () -> postrider.enqueue(db, NewJob.of("unknown", 1)));
		assertRefused(Kind.INVALID, "id", () -> postrider.record(db, NewEvent.of("order.placed", "a", null)));
		assertRefused(Kind.TOO_LARGE, "data", () -> postrider.record(db, NOTED.event("a", "x".repeat(300_000))));
		assertRefused(Kind.SCHEMA, "migrate", () -> elsewhere.record(db, NOTED.event("a", 1)));

		db.close();
		assertThatThrownBy(() -> postrider.record(db, NOTED.event("a", 1))).isInstanceOf(SQLException.class);
	}

	@Test
	void jobsCanBeUniqueDebouncedAndCancelled() throws Exception {
		NewJob unique = MAIL.job(ORDER)
			.uniqueBy("id")
			.uniqueStates(JobState.PENDING)
			.uniqueFor(HOUR)
			.priority(Priority.BULK)
			.maxAttempts(2)
			.runAt(Instant.now().plus(HOUR));
		NewJob debounced = MAIL.job(ORDER).tenant("acme").uniqueBy("*").debounce(HOUR).debounceMax(HOUR);
		List<Enqueued> jobs = postrider.enqueueAll(db, List.of(unique, unique, debounced, debounced));

		assertThat(jobs).extracting((job) -> job.result().name())
			.containsExactly("INSERTED", "EXISTS", "INSERTED", "REPLACED");
		assertThat(postrider.jobStatus(db, MAIL, jobs.get(2).id(), "")).isNull();
		assertThat(postrider.cancelJob(db, MAIL, jobs.get(2).id(), "acme")).isEqualTo(Cancellation.CANCELLED);
		assertThat(postrider.enqueueAll(db, List.of())).isEmpty();
		assertThat(postrider.recordAll(db, List.of())).isEmpty();

		assertThat(testing.runDue()).isEmpty();
		testing.advance(HOUR);
		assertThat(testing.runDue()).extracting(Testing.Run::output).containsExactly("sent");
	}

	@Test
	void aGroupCountsItsJobs() throws Exception {
		postrider.enqueueAll(db, List.of(MAIL.job(ORDER).group("kept"), MAIL.job(ORDER).group("dropped")));
		assertThatThrownBy(() -> postrider.closeGroup(db, "kept", NOTED, "acme")).hasMessageContaining("no tenant");
		postrider.closeGroup(db, "kept", NOTED, "");
		assertThat(postrider.cancelGroup(db, "dropped", "")).isEqualTo(Cancellation.CANCELLED);

		assertThat(testing.runDue()).hasSize(1);
		assertThat(postrider.groupStatus(db, "kept", ""))
			.isEqualTo(new GroupStatus(GroupStatus.State.FINISHED, 1, 0, 1, 0, 0));
		assertThat(postrider.groupStatus(db, "kept", "acme")).isNull();
	}

	@Test
	void theInboxRemembersWhatHasCommitted() throws Exception {
		String id = postrider.record(db, NOTED.event("a", 1)).toString();
		Inbox inbox = postrider.inbox("ledger");
		assertRefused(Kind.INVALID, "autocommit", () -> inbox.firstTime(db, id));

		db.setAutoCommit(false);
		postrider.lockKey(db, "a", "");
		assertThat(inbox.firstTime(db, id)).isTrue();
		db.rollback();
		assertThat(inbox.firstTime(db, testing.recorded(db).get(0))).isTrue();
		db.commit();

		assertThat(inbox.firstTime(db, id)).isFalse();
		assertThat(inbox.firstTime(db, id, null, "3")).isTrue();

		column("select postrider.forget_inbox(now(), 1)");
		assertRefused(Kind.FORGOTTEN, "inbox",
				() -> inbox.firstTime(db, UUID.randomUUID().toString(), Instant.parse("2020-01-01T00:00:00Z"), null));
	}

	record Order(int id, Instant placedAt) {
	}

}
