package compare;

import java.util.concurrent.atomic.AtomicLong;

import io.github.postrider.spring.RecordedEvent;
import tools.jackson.databind.json.JsonMapper;

/** The payload of every job, about 120 bytes of JSON. */
@RecordedEvent(type = "order.placed", subject = "order:#{id}")
public record Order(long id, String customer, String currency, long cents, String note) {

	private static final long KEYS = Long.getLong("keys", Long.MAX_VALUE);

	private static final AtomicLong ids = new AtomicLong(10_000_000);

	/** Returns an order with a new id, which some systems use as a key. */
	static Order next() {
		long id = ids.incrementAndGet();
		return new Order(id, "customer-" + id, "EUR", 1250, "Please ring twice and wait a moment.");
	}

	/** Returns the key in Kafka. By default, each order has its own. */
	String key() {
		return Long.toString(this.id % KEYS);
	}

	String toJson() {
		return JsonMapper.shared().writeValueAsString(this);
	}

}
