package io.github.postrider;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Map;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class DeclarationsTest extends DatabaseTest {

	private static final String PAUSED = "select name from postrider.periodic where paused_at is not null";

	private static final Duration DAY = Duration.ofDays(1);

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

	@Test
	void aTimerFollowsItsRows() throws Exception {
		JobKind<Visit> remind = JobKind.of("declared.remind", Visit.class);
		RowTimer timer = RowTimer.of(remind.name(), "visits", "starts_at")
			.before(DAY)
			.expiresAfter(DAY.multipliedBy(7))
			.key("visit:{id}");
		worker.jobWithOutput(remind, (job) -> job.arguments().id() + " " + timeOf(job))
			.timer(timer.tenant("{clinic}").timeZone(ZoneId.of("Asia/Tokyo")).includePast());

		Instant past = Instant.now().minus(DAY.multipliedBy(2)).truncatedTo(ChronoUnit.SECONDS);
		db.createStatement().execute("""
				create table public.visits (
					id bigint primary key, starts_at timestamp, clinic text not null default 'north');
				insert into public.visits values (1, timestamptz '%s' at time zone 'Asia/Tokyo')""".formatted(past));
		try {
			worker.declare();
			assertThat(postrider.findJob(db, remind, "visit:1", "north")).isNotNull();

			db.createStatement().execute("insert into public.visits values (5, '2020-01-01 09:00')");
			assertThat(postrider.findJob(db, remind, "visit:5", "north")).isNull();

			Instant soon = Instant.now().plus(DAY.multipliedBy(2)).truncatedTo(ChronoUnit.SECONDS);
			db.createStatement().execute("""
					insert into public.visits select generate_series(2, 4), timestamptz '%s' at time zone 'Asia/Tokyo';
					update public.visits set starts_at = starts_at + '7 days' where id = 3;
					delete from public.visits where id = 4""".formatted(soon));

			testing.advance(DAY);
			assertThat(testing.runDue()).extracting(Testing.Run::output)
				.containsExactlyInAnyOrder("1 " + past, "2 " + soon);
			assertThat(testing.enqueued(db, remind)).filteredOn((job) -> job.state() == JobState.PENDING)
				.extracting(Testing.EnqueuedJob::arguments)
				.containsExactly(new Visit(3));

			Worker.Builder wrong = version(PURGE).timer(RowTimer.of(PURGE.name(), "visits", "start_at").after(DAY));
			assertThatThrownBy(wrong::declare).hasMessageContainingAll("timer", PURGE.name(), "start_at");
		}
		finally {
			db.createStatement().execute("select postrider.delete_timer('declared.remind'); drop table public.visits");
		}
	}

	@Test
	void aTimerRefusesMistakesAtOnce() {
		RowTimer timer = RowTimer.of("remind", "visits", "starts_at");

		assertRefused(Kind.INVALID, "after: cannot be combined", () -> timer.before(DAY).after(DAY));
		assertRefused(Kind.INVALID, "before: must be between", () -> timer.before(DAY.negated()));
		assertRefused(Kind.INVALID, "expiresAfter: must be between", () -> timer.expiresAfter(Duration.ofMillis(999)));
		assertRefused(Kind.INVALID, "remind: already has a timer", () -> worker.timer(timer).timer(timer));
	}

	private static Instant timeOf(Job<Visit> job) {
		return Instant.parse(job.headers().getOrDefault("postrider-timer", ""));
	}

	record Visit(long id) {
	}

}
