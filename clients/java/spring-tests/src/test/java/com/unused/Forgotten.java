package com.unused;

import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.RecordedEvent;

import org.springframework.context.annotation.Profile;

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

	@Profile("other")
	public static class Conditional {

		@PostriderJob("unused.conditional")
		void inOtherProfile() {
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
