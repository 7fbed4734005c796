package compare;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import io.github.postrider.spring.RecordedEvent;
import tools.jackson.databind.json.JsonMapper;

/** The payload of every job, about 120 bytes of JSON. */
@RecordedEvent(type = "order.placed", subject = "order:#{id}")
public record Order(long id, String customer, String currency, long cents, String note) {

	private static final AtomicLong ids = new AtomicLong(10_000_000);

	/** Returns an order with a new id, which some systems use as a key. */
	static Order next() {
		long id = ids.incrementAndGet();
		return new Order(id, "customer-" + id, "EUR", 1250, "Please ring twice and wait a moment.");
	}

	static List<Order> next(int count) {
		return Stream.generate(() -> next()).limit(count).toList();
	}

	String toJson() {
		return JsonMapper.shared().writeValueAsString(this);
	}

}
