package guides;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import io.github.postrider.EventType;
import io.github.postrider.JobKind;
import io.github.postrider.Policy;
import io.github.postrider.Postrider;
import io.github.postrider.Program;
import io.github.postrider.Subscription;
import io.github.postrider.TestDatabase;
import io.github.postrider.Testing;
import io.github.postrider.Worker;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

/** The examples of docs/application/testing.md. */
final class TestingGuide {

	// [start shop]
	record Order(long order) {
	}

	record Shop(Postrider postrider, Mailer mailer) {

		static final EventType<Order> PLACED = EventType.of("order.placed", Order.class);
		static final JobKind<Order> REMIND = JobKind.of("order.remind", Order.class);

		Worker.Builder worker() {
			var policy = Policy.defaults().backoff(Duration.ofMinutes(1));
			var receipts = Subscription.of("receipts", PLACED).policy(policy);
			return postrider.worker()
				.subscription(receipts, it -> mailer.send("receipt " + it.data().order()))
				.job(REMIND, job -> mailer.send("reminder " + job.arguments().order()));
		}

		void placeOrder(Connection db, long order) throws SQLException {
			postrider.record(db, PLACED.event("order:" + order, new Order(order)));
			postrider.enqueue(db, REMIND.job(new Order(order)).delay(Duration.ofDays(1)));
			db.commit();
		}
	}

	// [end shop]

	interface Mailer {

		void send(String text) throws IOException;

	}

	static final class FakeMailer implements Mailer {

		final List<String> sent = new CopyOnWriteArrayList<>();

		volatile boolean isDown;

		@Override
		public void send(String text) throws IOException {
			if (isDown) {
				throw new IOException("the mail server is down");
			}
			sent.add(text);
		}

	}

	static final class ShopTest {

		// [start setup]
		static final TestDatabase database = TestDatabase.create();
		static final Program program = Program.create().database(database.url());

		final Postrider postrider = Postrider.builder().program(program).strict(true).build();

		final FakeMailer mailer = new FakeMailer();

		final Shop shop = new Shop(postrider, mailer);

		final Testing testing = new Testing(shop.worker());

		@BeforeEach
		void reset() {
			testing.reset();
		}

		@AfterAll
		static void dropDatabase() {
			database.close();
		}

		static Connection connect() throws SQLException {
			var db = DriverManager.getConnection(database.jdbcUrl());
			db.setAutoCommit(false);
			return db;
		}
		// [end setup]

		// [start time]
		@Test
		void aReminderFollowsADayAfter() throws SQLException {
			try (var db = connect()) {
				shop.placeOrder(db, 42);
				assertEquals("order:42", testing.recorded(db, Shop.PLACED).getFirst().subject());
			}

			testing.runDue();
			assertEquals(List.of("receipt 42"), mailer.sent);

			testing.advance(Duration.ofDays(1));
			testing.runDue();
			assertEquals(List.of("receipt 42", "reminder 42"), mailer.sent);
		}
		// [end time]

		// [start retry]
		@Test
		void aReceiptOutlastsAnOutage() throws SQLException {
			try (var db = connect()) {
				shop.placeOrder(db, 42);
			}
			mailer.isDown = true;
			var runs = testing.runDueAllowingFailures();
			assertInstanceOf(IOException.class, runs.getFirst().error());

			mailer.isDown = false;
			testing.advance(Duration.ofMinutes(2));
			testing.runDue();
			assertEquals(List.of("receipt 42"), mailer.sent);
		}
		// [end retry]

	}

	/** Calls the tests as JUnit would, each on an instance of its own. */
	@SuppressWarnings("JUnitMethodInvoked")
	static void runTests() throws SQLException {
		try {
			prepared().aReminderFollowsADayAfter();
			prepared().aReceiptOutlastsAnOutage();
		}
		finally {
			ShopTest.dropDatabase();
		}
	}

	private static ShopTest prepared() {
		var test = new ShopTest();
		test.reset();
		return test;
	}

}
