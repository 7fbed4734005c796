package io.github.postrider.spring;

import java.util.function.Supplier;

import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;

/** Records the application events that have {@link RecordedEvent}. */
final class EventRecorder implements ApplicationListener<ApplicationEvent>, Ordered {

	private final Supplier<PostriderTemplate> template;

	EventRecorder(Supplier<PostriderTemplate> template) {
		this.template = SingletonSupplier.of(template);
	}

	@Override
	public void onApplicationEvent(ApplicationEvent event) {
		Object data = (event instanceof PayloadApplicationEvent<?> wrapper) ? wrapper.getPayload() : event;
		if (EventClass.isMarked(data.getClass())) {
			this.template.get().record(data);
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
