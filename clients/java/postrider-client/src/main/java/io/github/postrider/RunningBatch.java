package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A batch, and the deliveries of it that have failed alone. */
final class RunningBatch<T> extends RunningAttempt implements Batch<T> {

	final List<RunningDelivery<T>> all;

	final Map<Message, Throwable> failures = new ConcurrentHashMap<>();

	private final List<Delivery<T>> readable = new ArrayList<>();

	RunningBatch(JsonFields line, Lease lease, TypeRef<T> type) {
		super(line, lease);
		this.all = JsonFields.objects(line.json("deliveries"))
			.stream()
			.map((each) -> new RunningDelivery<>(each, lease, type, true))
			.toList();

		for (RunningDelivery<T> delivery : all) {
			try {
				delivery.prepare();
				readable.add(delivery);
			}
			catch (PostriderException misfit) {
				failures.put(delivery, misfit);
			}
		}
	}

	@Override
	boolean prepare() {
		return !readable.isEmpty();
	}

	@Override
	public Map<String, String> headers() {
		return Map.of();
	}

	@Override
	public List<Delivery<T>> deliveries() {
		return Collections.unmodifiableList(readable);
	}

	@Override
	public void fail(Delivery<T> delivery, Throwable error) {
		if (!readable.contains(delivery)) {
			throw PostriderException.invalid("delivery", "must be one of this batch's deliveries");
		}
		if (!failures.containsKey(delivery)) {
			lease.flow.checkNotCompleted();
		}
		failures.put(delivery, Failures.unwrap(error));
	}

	@Override
	public void complete(Connection connection) throws SQLException {
		lease.completeAll(connection,
				all.stream().filter((each) -> !failures.containsKey(each)).map(Message::id).toList());
	}

}
