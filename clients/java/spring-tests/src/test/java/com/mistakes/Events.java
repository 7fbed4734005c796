package com.mistakes;

import io.github.postrider.spring.RecordedEvent;

import org.springframework.context.ApplicationEvent;

/** Events that are refused, outside the packages that other tests scan. */
public interface Events {

	@RecordedEvent(type = "base", subject = "base")
	interface Base {

	}

	record Inheriting() implements Base {
	}

	@RecordedEvent(type = "special", subject = "special")
	record Special() implements Base {
	}

	@RecordedEvent(type = "base", subject = "base")
	record Copy() {
	}

	@RecordedEvent(type = "classic", subject = "classic")
	class Classic extends ApplicationEvent {

		Classic(Object source) {
			super(source);
		}

	}

}
