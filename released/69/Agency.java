import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

import io.github.postrider.Batch;
import io.github.postrider.Children;
import io.github.postrider.DiscardException;
import io.github.postrider.Event;
import io.github.postrider.EventType;
import io.github.postrider.Job;
import io.github.postrider.JobKind;
import io.github.postrider.JobStatus;
import io.github.postrider.NewEvent;
import io.github.postrider.Periodic;
import io.github.postrider.Policy;
import io.github.postrider.Postrider;
import io.github.postrider.PostriderException;
import io.github.postrider.Program;
import io.github.postrider.RunReport;
import io.github.postrider.Step;
import io.github.postrider.StepFailedException;
import io.github.postrider.Subscription;
import io.github.postrider.Testing;
import io.github.postrider.Wait;
import io.github.postrider.Worker;

/**
 * A travel agency written against the Java library: a workflow, a batch, the inbox and a single
 * run. Needs `postrider` on the PATH, and DATABASE_URL of a test database.
 */
public class Agency {

	public record Trip(List<Integer> legs) {
	}

	public record Visa(int days) {
	}

	static final Duration WEEK = Duration.ofDays(7);

	static final EventType<Visa> GRANTED = EventType.of("visa.granted", Visa.class).description("A visa.");

	static final EventType<Integer> PAYMENT = EventType.of("payment.made", Integer.class).external();

	static final JobKind<Integer> LEG = JobKind.of("trip.leg", Integer.class);

	static final JobKind<Trip> BOOK = JobKind.of("trip.book", Trip.class)
		.policy(Policy.defaults().backoff(Duration.ofHours(1)));

	static final String URL = Program.create().jdbcUrl();

	static final Postrider POSTRIDER = Postrider.create();

	static final Set<UUID> KEYS = ConcurrentHashMap.newKeySet();

	static final AtomicReference<Integer> PAID = new AtomicReference<>();

	static int priceLeg(Job<Integer> job) {
		if (job.arguments() == 0) {
			throw new DiscardException("no such leg");
		}
		return job.arguments() * Integer.parseInt(job.headers().getOrDefault("rate", "10"));
	}

	static String book(Job<Trip> job) throws Exception {
		KEYS.addAll(List.of(job.idempotencyKey(), job.stepIdempotencyKey("hotel")));
		String room;
		try {
			room = job.step(Step.of("hotel", String.class).maxAttempts(2), () -> {
				System.out.println("asking the hotel");
				throw new IllegalStateException("no room");
			});
		}
		catch (StepFailedException failure) {
			room = "a hostel after " + failure.attempts() + " attempts of " + failure.step();
		}

		Children<Integer> legs = job.map("legs", job.arguments().legs().stream().map(LEG::job).toList(), Integer.class);
		List<Object> prices = new ArrayList<>();
		legs.forEach((leg) -> prices.add((leg.failure() != null) ? "failed" : leg.output()));
		Integer back = job.call("back", LEG.job(4).header("rate", "100"), Integer.class);

		job.sleep("pause", Duration.ofHours(1));
		Event<Visa> visa = job.waitForEvent("visa", Wait.of(GRANTED, "trip", WEEK).filter("$.data.days > 7"));
		Integer amount = job.waitUntil("paid", Wait.of(PAYMENT, "trip", WEEK), Integer.class, PAID::get);
		return "%s: %s, %s, %s, %s, %s".formatted(job.headers().get("locale"), room, prices, back, visa.data(), amount);
	}

	static void enter(Batch<Integer> batch) throws Exception {
		try (Connection db = DriverManager.getConnection(URL)) {
			db.setAutoCommit(false);
			Event<Integer> event = batch.deliveries().get(0).event();
			boolean first = POSTRIDER.inbox("ledger").firstTime(db, event);
			boolean second = POSTRIDER.inbox("ledger").firstTime(db, event);
			System.out.println("entering " + event.data() + ": " + first + " " + second);
			batch.complete(db);
			db.commit();
		}
	}

	static void runDue(Testing testing, Connection db, long trip) throws Exception {
		testing.runDueAllowingFailures();
		JobStatus status = POSTRIDER.jobStatus(db, BOOK, trip, "");
		System.out.println(status.state() + " " + status.waitsIn() + " " + status.output());
	}

	static void travel(Testing testing, Connection db) throws Exception {
		testing.reset();
		long trip = POSTRIDER.enqueue(db, BOOK.job(new Trip(List.of(1, 0, 2))).header("locale", "de")).id();
		for (int round = 0; round < 2; round++) {
			runDue(testing, db, trip);
			testing.advance(Duration.ofHours(2));
		}

		POSTRIDER.recordAll(db, List.of(GRANTED.event("trip", new Visa(3)), GRANTED.event("trip", new Visa(30))));
		runDue(testing, db, trip);
		PAID.set(430);
		POSTRIDER.record(db, PAYMENT.event("trip", 430));
		runDue(testing, db, trip);
		System.out.println(KEYS.size() + " keys, " + testing.recorded(db, GRANTED).size() + " visas");
	}

	static void runOnce(Worker.Builder worker, Connection db) throws Exception {
		try {
			POSTRIDER.record(db, NewEvent.of("visa.garnted", "trip", null));
		}
		catch (PostriderException refusal) {
			System.out.println(refusal.kind());
		}
		POSTRIDER.enqueue(db, LEG.job(5).group("dropped"));
		System.out.println(POSTRIDER.cancelGroup(db, "dropped", ""));
		System.out.println(POSTRIDER.groupStatus(db, "dropped", "").cancelled());

		POSTRIDER.enqueue(db, LEG.job(6));
		POSTRIDER.enqueue(db, LEG.job(7).delay(WEEK));
		RunReport report = worker.runOnce(Duration.ofMinutes(4));
		System.out.println(report.isFinished() + " " + report.completed() + " " + (report.nextDueAt() != null));
	}

	public static void main(String[] arguments) throws Exception {
		Worker.Builder worker = POSTRIDER.worker()
			.type(GRANTED)
			.jobWithOutput(LEG, Agency::priceLeg)
			.jobWithOutput(BOOK, Agency::book)
			.periodic(Periodic.of("leap", LEG, "0 0 29 2 *").arguments(29))
			.batchSubscription(Subscription.of("ledger", PAYMENT).batch(10), Agency::enter);

		try (Connection db = DriverManager.getConnection(URL)) {
			travel(new Testing(worker), db);
			runOnce(worker, db);
		}
	}

}
