package guides;

import java.util.ArrayList;
import java.util.List;

import io.github.postrider.DiscardException;
import io.github.postrider.EventType;
import io.github.postrider.Subscription;
import io.github.postrider.Testing;
import io.github.postrider.Worker;

import static guides.Support.connect;
import static guides.Support.postrider;

/** The examples of docs/application/batches.md. */
final class BatchesGuide {

	// [start handler]
	record Product(String name) {
	}

	// [end handler]

	// [start pipelined]
	record Move(int amount) {
	}

	// [end pipelined]

	static Worker.Builder worker() {
		// [start handler]
		var worker = postrider.worker();
		var changed = EventType.of("product.changed", Product.class);

		worker.batchSubscription(Subscription.of("search", changed).batch(200), batch -> {
			var names = new ArrayList<String>();
			for (var delivery : batch) {
				if (delivery.data().name().isEmpty()) {
					batch.fail(delivery, new DiscardException("the product has no name"));
				}
				else {
					names.add(delivery.data().name());
				}
			}
			addToIndex(names);
		});
		// [end handler]

		// [start pipelined]
		var moved = EventType.of("stock.moved", Move.class);
		var sql = "update stock set count = count + ? where item = ? and count + ? >= 0";

		worker.batchSubscription(Subscription.of("stock", moved).pipelined(), batch -> {
			try (var db = connect(); var move = db.prepareStatement(sql)) {
				for (var delivery : batch) {
					move.setInt(1, delivery.data().amount());
					move.setString(2, delivery.event().key());
					move.setInt(3, delivery.data().amount());
					if (move.executeUpdate() == 0) {
						batch.fail(delivery, new IllegalStateException("not enough in stock"));
					}
				}
				batch.complete(db);
				db.commit();
			}
		});
		// [end pipelined]
		return worker;
	}

	static void addToIndex(List<String> names) {
		System.out.println("one request indexes " + String.join(", ", names));
	}

	static void declare() {
		worker().declare();
	}

	static void work() {
		new Testing(worker()).runDueAllowingFailures();
	}

}
