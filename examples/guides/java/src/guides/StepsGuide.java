package guides;

import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;

import io.github.postrider.JobKind;
import io.github.postrider.Step;
import io.github.postrider.Testing;
import io.github.postrider.Worker;

import static guides.Support.connect;
import static guides.Support.execute;
import static guides.Support.postrider;

/** The examples of docs/application/steps.md. */
final class StepsGuide {

	// [start workflow]
	record Order(long id) {
	}

	// [end workflow]

	private static final AtomicBoolean isCarrierDown = new AtomicBoolean(true);

	private static Worker.Builder worker() {
		// [start workflow]
		Worker.Builder worker = postrider.worker();

		worker.job(JobKind.of("order.fulfil", Order.class), job -> {
			long order = job.arguments().id();
			System.out.println("attempt " + job.attempt());

			UUID key = job.stepIdempotencyKey("charge");
			String payment = job.step("charge", String.class, () -> chargeCard(order, key));
			String parcel = job.step("ship", String.class, () -> bookParcel(order));
			job.step("receipt", () -> sendReceipt(payment, parcel));
		});
		// [end workflow]

		// [start transaction]
		worker.job(JobKind.of("order.reward", Order.class), job -> {
			try (Connection db = connect()) {
				job.step(Step.of("points").on(db), () -> {
					String sql = "insert into bonus (order_id, points) values (?, 10)";
					execute(db, sql, job.arguments().id());
					return null;
				});
				db.commit();
			}
		});
		// [end transaction]

		return worker;
	}

	static String chargeCard(long order, UUID key) {
		System.out.println("charged order " + order);
		return "pay_81";
	}

	static String bookParcel(long order) throws IOException {
		if (isCarrierDown.getAndSet(false)) {
			throw new IOException("the carrier does not answer");
		}
		System.out.println("booked a parcel for order " + order);
		return "parcel_5";
	}

	static void sendReceipt(String payment, String parcel) {
		System.out.println("sent a receipt for " + payment + " and " + parcel);
	}

	static void declare() {
		worker().declare();
	}

	static void work() {
		new Testing(worker()).runDueAllowingFailures();
	}

	static void workTwice() {
		work();
		new Testing(worker()).advance(Duration.ofMinutes(1));
		work();
	}

}
