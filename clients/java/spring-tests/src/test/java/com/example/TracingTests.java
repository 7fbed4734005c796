package com.example;

import java.util.List;

import com.example.Applications.Numbered;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.PostriderTemplate;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;

import static com.example.Applications.application;
import static com.example.Applications.clear;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;

class TracingTests {

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@Test
	void aTraceContinuesThroughAListenerIntoItsJob() {
		application("Observation", "Brave", "MicrometerTracing").withBean(Traced.class).run((context) -> {
			Traced traced = context.getBean(Traced.class);
			String trace = Observation.createNotStarted("request", context.getBean(ObservationRegistry.class))
				.observe(() -> {
					inTransaction(context, () -> context.publishEvent(new Numbered(1L)));
					return traced.traceId();
				});

			List<Testing.Run> runs = testing(context).runDue();
			assertThat(runs).extracting(Testing.Run::output).containsExactlyInAnyOrder(null, trace);
			assertThat(runs)
				.allSatisfy((run) -> assertThat(run.message().headers().get("traceparent")).contains(trace));
		});
	}

	static class Traced {

		@Autowired
		Tracer tracer;

		@Autowired
		PostriderTemplate postrider;

		@PostriderListener("traced")
		@Transactional
		void on(Numbered note) {
			this.postrider.enqueue("traced.job", null);
		}

		@PostriderJob("traced.job")
		String traceId() {
			return this.tracer.currentSpan().context().traceId();
		}

	}

}
