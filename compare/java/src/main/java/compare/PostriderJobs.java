package compare;

import java.sql.Connection;
import java.util.List;

import io.github.postrider.JobKind;
import io.github.postrider.Postrider;
import io.github.postrider.Worker;

/** Postrider's plain library, with a concurrency of 1,000. */
final class PostriderJobs extends Adapter {

	private static final JobKind<Order> SHIP = JobKind.of("order.ship", Order.class);

	private final Postrider postrider = Postrider.create();

	private final Worker.Builder worker = this.postrider.worker().job(SHIP, (job) -> handle(job.arguments()));

	public static void main(String[] arguments) throws Exception {
		new PostriderJobs().serve(arguments);
	}

	@Override
	void install() {
		this.worker.declare();
	}

	@Override
	void send(Order order) {
		this.jdbc.execute((Connection connection) -> this.postrider.enqueue(connection, SHIP.job(order)));
	}

	@Override
	void sendBatch(List<Order> orders) {
		var jobs = orders.stream().map(SHIP::job).toList();
		this.jdbc.execute((Connection connection) -> this.postrider.enqueueAll(connection, jobs));
	}

	@Override
	void work() {
		if (!USES_DEFAULTS) {
			this.worker.concurrency(1000);
		}
		this.worker.start();
	}

}
