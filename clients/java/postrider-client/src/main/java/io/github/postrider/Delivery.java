package io.github.postrider;

import org.jspecify.annotations.Nullable;

/** The delivery of an event to a subscription. */
public interface Delivery<T> extends Message {

	Event<T> event();

	/** Returns the event's payload. */
	default T data() {
		return event().data();
	}

	/** Returns the event's type, also if its payload cannot be read. */
	String eventType();

	boolean isReplay();

	@Nullable String replayId();

}
