package io.github.postrider;

import java.util.Map;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class DeclarationsTest extends DatabaseTest {

	private static final String PAUSED = "select name from postrider.periodic where paused_at is not null";

	private static final JobKind<String> PURGE = JobKind.of("declared.purge", String.class);

	private Worker.Builder version(JobKind<String> kind) {
		return postrider.worker().migrate(false).strict(false).jobWithOutput(kind, Job::arguments);
	}

	@Test
	void aDroppedScheduleIsPausedUnderStrictOrIfItIsTurnedOff() throws Exception {
		Periodic nightly = Periodic.of("nightly", PURGE, "0 3 * * *").arguments("a");
		version(PURGE).periodic(nightly).declare();
		version(PURGE).declare();
		assertThat(column(PAUSED)).isEmpty();

		version(PURGE).strict(true).declare();
		assertThat(column(PAUSED)).containsExactly("nightly");
		version(PURGE).periodic(nightly).declare();
		assertThat(column(PAUSED)).isEmpty();

		version(PURGE).withoutPeriodic("nightly").declare();
		assertThat(column(PAUSED)).containsExactly("nightly");
	}

	@Test
	void aRenamedKindKeepsItsJobs() throws Exception {
		JobKind<String> former = JobKind.of("declared.former", String.class);
		version(former).declare();
		Enqueued job = postrider.enqueue(db, former.job("a"));

		JobKind<String> current = JobKind.of("declared.current", String.class);
		new Testing(version(current).rename(former.name(), current.name())).runDue();
		assertThat(ended(current, job).output()).isEqualTo("a");
	}

	@Test
	void theChangesOfAWatchedTableAreForwarded() throws Exception {
		db.createStatement().execute("create table public.watched (id int primary key, state text)");
		EventType<Object> changed = EventType.of("declared.changed", Object.class).external();
		Map<String, String> settings = Map.of("url", "nats://127.0.0.1:9", "subject", "orders");
		worker.forward(Subscription.of("declared.out", changed), "nats", settings)
			.watch(Watch.of("watched", changed.name(), "row:{id}").include(Watch.Include.NEW))
			.declare();

		db.createStatement().execute("insert into public.watched values (7, 'paid')");
		testing.runDue();
		assertThat(column("""
				select concat_ws(' ', s.sink, e.subject, e.data #>> '{new,state}')
				from postrider.job j
				join postrider.subscription s on s.id = j.subscription_id
				join postrider.event e on e.seq = j.event_seq
				where s.name = 'declared.out'""")).containsExactly("nats row:7 paid");
		db.createStatement().execute("update postrider.subscription set deleted_at = now() where sink = 'nats'");
	}

}
