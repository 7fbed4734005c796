package io.github.postrider;

import java.lang.reflect.Type;

import org.jspecify.annotations.Nullable;

/** A delivery whose payload is read inside the interceptors, which so see a misfit. */
final class RunningDelivery<T> extends RunningMessage implements Delivery<T> {

	private final Subscription<T> subscription;

	private @Nullable Event<T> event;

	RunningDelivery(JsonFields line, Lease lease, Subscription<T> subscription, boolean isInBatch) {
		super(line, line.object("event"), lease, isInBatch);
		this.subscription = subscription;
	}

	@Override
	boolean prepare() {
		Type chosen = chooseType();
		if (chosen != null && event == null) {
			event = Event.read(source, lease.values, subscription.payload, chosen);
		}
		return chosen != null;
	}

	@Override
	public Event<T> event() {
		if (event == null) {
			event = Event.read(source, lease.values, subscription.payload, chooseType());
		}
		return event;
	}

	private @Nullable Type chooseType() {
		return subscription.payloadTypes.of(eventType(), headers());
	}

	@Override
	public String eventType() {
		return source.text("type");
	}

	@Override
	public boolean isReplay() {
		return line.flag("is_replay");
	}

	@Override
	public @Nullable String replayId() {
		return line.textOrNull("replay_id");
	}

	@Override
	public String toString() {
		return "event " + source.text("id") + " of " + name();
	}

}
