package io.github.postrider;

import org.jspecify.annotations.Nullable;

/** A delivery whose payload is read inside the interceptors, which so see a misfit. */
final class RunningDelivery<T> extends RunningMessage implements Delivery<T> {

	private final TypeRef<T> type;

	private @Nullable Event<T> event;

	RunningDelivery(JsonFields line, Lease lease, TypeRef<T> type, boolean isInBatch) {
		super(line, line.object("event"), lease, isInBatch);
		this.type = type;
	}

	@Override
	boolean prepare() {
		event();
		return true;
	}

	@Override
	public Event<T> event() {
		if (event == null) {
			event = new Event<>(source, lease.values, type);
		}
		return event;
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
