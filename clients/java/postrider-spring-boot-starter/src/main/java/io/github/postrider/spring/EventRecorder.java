package io.github.postrider.spring;

import java.util.function.Consumer;

import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;

/** Records the application events that have {@link RecordedEvent}. */
final class EventRecorder implements ApplicationListener<ApplicationEvent>, Ordered {

	private final Consumer<Object> recorder;

	EventRecorder(Consumer<Object> recorder) {
		this.recorder = recorder;
	}

	@Override
	public void onApplicationEvent(ApplicationEvent event) {
		Object data = (event instanceof PayloadApplicationEvent<?> wrapper) ? wrapper.getPayload() : event;
		if (EventClass.isMarked(data.getClass())) {
			this.recorder.accept(data);
		}
	}

	// The transaction belongs to the publisher's thread.
	@Override
	public boolean supportsAsyncExecution() {
		return false;
	}

	// An event must precede those that its other listeners publish.
	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

}
