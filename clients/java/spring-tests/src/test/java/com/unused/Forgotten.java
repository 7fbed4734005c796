package com.unused;

import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.RecordedEvent;

import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;

/** An application's package with methods and events that nothing uses. */
public class Forgotten {

	@PostriderJob("unused.forgotten")
	void withoutBean() {
	}

	public static class Hidden {

		@PostriderJob("unused.hidden")
		void behindLazyInterface() {
		}

	}

	@ConditionalOnBean(name = "absent")
	public static class Conditional {

		@PostriderJob("unused.conditional")
		void underCondition() {
		}

	}

	public abstract static class Base {

		@PostriderJob("unused.base")
		void inherited() {
		}

	}

	public static class Used extends Base {

	}

	@RecordedEvent(type = "news.heard", subject = "news")
	public record Heard() {
	}

	@RecordedEvent(type = "news.unheard", subject = "news")
	public record Unheard() {
	}

}
