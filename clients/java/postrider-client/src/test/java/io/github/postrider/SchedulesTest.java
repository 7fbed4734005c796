package io.github.postrider;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;

import io.github.postrider.PostriderException.Kind;
import io.github.postrider.Schedule.Change;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Schedules that the application sets, and jobs that expire. */
class SchedulesTest extends DatabaseTest {

	private static final JobKind<Digest> DIGEST = JobKind.of("digest", Digest.class);

	private static final NewSchedule DAILY = DIGEST.schedule("user:1", "@daily", new Digest("ada")).tenant("acme");

	private void declare() {
		worker.job(DIGEST, (job) -> {
		}).declare();
	}

	@Test
	void aScheduleTicksUntilItIsDeleted() throws Exception {
		declare();
		NewSchedule inBerlin = DAILY.timeZone(ZoneId.of("Europe/Berlin"));
		assertThat(postrider.setSchedule(db, DAILY)).isEqualTo(Change.CREATED);
		assertThat(postrider.setSchedule(db, DAILY)).isEqualTo(Change.UNCHANGED);
		assertThat(postrider.setSchedule(db, inBerlin)).isEqualTo(Change.CHANGED);

		testing.advance(Duration.ofDays(3));
		List<Testing.Run> runs = testing.runDue();
		assertThat(runs).hasSize(1);
		Job<?> job = (Job<?>) runs.getFirst().message();
		assertThat(job.arguments()).isEqualTo(new Digest("ada"));
		assertThat(List.of(job.tenant(), job.key())).containsExactly("acme", "user:1");
		assertThat(job.tickAt()).isNotNull();

		Schedule<Digest> stored = postrider.schedules(db, DIGEST, "acme").getFirst();
		assertThat(stored).isEqualTo(new Schedule<>("digest", "user:1", "@daily", "Europe/Berlin", new Digest("ada"),
				Periodic.CatchUp.ONCE, stored.nextTickAt(), job.tickAt(), job.id(), null));
		assertThat(stored.nextTickAt()).isAfter(job.tickAt());

		assertThat(postrider.deleteSchedule(db, DIGEST, "user:1", "")).isFalse();
		assertThat(postrider.deleteSchedule(db, DIGEST, "user:1", "acme")).isTrue();
		assertThat(postrider.schedules(db, "acme")).isEmpty();
	}

	@Test
	void anOffsetOfWholeHoursHasTheSignThatJavaGivesIt() throws Exception {
		declare();
		for (String id : List.of("GMT+8", "UTC-3", "+14:00", "-12:00", "Z", "UT", "Etc/GMT+5")) {
			ZoneId zone = ZoneId.of(id);
			postrider.setSchedule(db, DAILY.timeZone(zone));

			String stored = postrider.schedules(db, DIGEST, "acme").getFirst().timeZone();
			assertThat(ZoneId.of(stored).normalized()).as(id).isEqualTo(zone.normalized());
		}

		for (String id : List.of("GMT+05:30", "+15:00")) {
			assertRefused(Kind.INVALID, id, () -> postrider.setSchedule(db, DAILY.timeZone(ZoneId.of(id))));
		}
	}

	@Test
	void schedulesShareTheTransactionAndAreListedBeyondOnePage() throws Exception {
		declare();
		db.setAutoCommit(false);
		column("select postrider.set_schedule('digest', n::text, '@daily') from generate_series(1, 1001) n");

		assertRefused(Kind.INVALID, "cron", () -> postrider.setSchedule(db, DIGEST.schedule("a", "soon", null)));
		assertRefused(Kind.UNDECLARED_KIND, "nobody",
				() -> postrider.setSchedule(db, NewSchedule.of("nobody", "a", "@daily", null)));
		assertThat(postrider.schedules(db, "")).extracting(Schedule::key).hasSize(1001).doesNotHaveDuplicates();

		db.rollback();
		assertThat(postrider.schedules(db, "")).isEmpty();
	}

	@Test
	void aJobThatHasNotStartedInTimeIsDiscarded() throws Exception {
		declare();
		NewJob job = DIGEST.job(new Digest("ada"));
		List<Enqueued> late = postrider.enqueueAll(db,
				List.of(job.expiresAfter(HOUR), job.expiresAt(Instant.now().plus(HOUR))));
		postrider.enqueue(db, job.delay(Duration.ofHours(2)).expiresAfter(Duration.ofHours(2)));

		testing.advance(Duration.ofHours(3));
		assertThat(testing.runDue()).singleElement()
			.satisfies((run) -> assertThat(((Job<?>) run.message()).enqueuedAt()).isNotNull());
		for (Enqueued each : late) {
			JobStatus status = postrider.jobStatus(db, DIGEST, each.id(), "");
			assertThat(status.state()).isEqualTo(JobState.DISCARDED);
			assertThat(status.error()).isEqualTo("expired before it started");
		}
	}

	record Digest(String to) {
	}

}
