package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A batch, and the deliveries of it that have failed alone or are held back. */
final class RunningBatch<T> extends RunningAttempt implements Batch<T> {

	final List<RunningDelivery<T>> all;

	final Map<Message, Throwable> failures = new ConcurrentHashMap<>();

	private final List<Delivery<T>> readable = new ArrayList<>();

	private final Set<Message> heldBack = ConcurrentHashMap.newKeySet();

	private final boolean isPipelined;

	RunningBatch(JsonFields line, Lease lease, Subscription<T> subscription) {
		super(line, lease);
		this.isPipelined = subscription.isPipelined();
		this.all = JsonFields.objects(line.json("deliveries"))
			.stream()
			.map((each) -> new RunningDelivery<>(each, lease, subscription, true))
			.toList();

		for (RunningDelivery<T> delivery : all) {
			if (heldBack.contains(delivery)) {
				continue;
			}

			try {
				if (delivery.prepare()) {
					readable.add(delivery);
				}
			}
			catch (RuntimeException misfit) {
				addFailure(delivery, misfit);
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
		if (isHeldBack(delivery)) {
			return;
		}

		if (!failures.containsKey(delivery)) {
			lease.flow.checkNotCompleted();
		}
		addFailure(delivery, Failures.unwrap(error));
	}

	@Override
	public boolean isHeldBack(Delivery<T> delivery) {
		return heldBack.contains(delivery);
	}

	/** Returns the deliveries for which this call has an outcome. */
	List<RunningDelivery<T>> withoutHeldBack() {
		return all.stream().filter((each) -> !isHeldBack(each)).toList();
	}

	@Override
	public void complete(Connection connection) throws SQLException {
		lease.completeAll(connection,
				withoutHeldBack().stream().filter((each) -> !failures.containsKey(each)).map(Message::id).toList());
	}

	private void addFailure(Delivery<T> failed, Throwable error) {
		failures.put(failed, error);
		if (!isPipelined) {
			return;
		}

		for (Message later : all.subList(all.indexOf(failed) + 1, all.size())) {
			if (Objects.equals(later.key(), failed.key()) && later.tenant().equals(failed.tenant())) {
				heldBack.add(later);
			}
		}
	}

}
