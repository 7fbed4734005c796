package io.github.postrider.spring;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import io.github.postrider.Action;
import io.github.postrider.Attempt;
import io.github.postrider.Interceptor;
import io.github.postrider.SnoozeException;
import io.github.postrider.Suspended;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;

import org.springframework.util.function.SingletonSupplier;

/**
 * Observes recording and handling with Micrometer, which passes the trace on in headers.
 */
final class Observations implements Interceptor {

	private final Supplier<ObservationRegistry> registry;

	Observations(Supplier<ObservationRegistry> registry) {
		this.registry = SingletonSupplier.of(registry);
	}

	<T> T send(String destination, Supplier<T> action) {
		Observation observation = Observation.createNotStarted("postrider.send", Sending::new, this.registry.get());
		return describe(observation, "send", destination).observe(action);
	}

	/** Returns the headers that continue the trace of the surrounding {@link #send}. */
	Map<String, String> headers() {
		Observation current = this.registry.get().getCurrentObservation();
		return (current != null && current.getContext() instanceof Sending sending)
				? Objects.requireNonNull(sending.getCarrier()) : Map.of();
	}

	@Override
	public void intercept(Attempt attempt, Action next) throws Exception {
		Observation observation = Observation.createNotStarted("postrider.process", () -> receiving(attempt),
				this.registry.get());
		describe(observation, "process", attempt.name()).start();

		Observation.Scope scope = observation.openScope();
		try (scope) {
			next.run();
		}
		catch (Throwable ex) {
			if (!(ex instanceof SnoozeException || ex instanceof Suspended)) {
				observation.error(ex);
			}
			throw ex;
		}
		finally {
			observation.stop();
		}
	}

	private static ReceiverContext<Map<String, String>> receiving(Attempt attempt) {
		ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get);
		context.setCarrier(attempt.headers());
		return context;
	}

	private static Observation describe(Observation observation, String operation, String destination) {
		return observation.contextualName(operation + " " + destination)
			.lowCardinalityKeyValue("messaging.system", "postrider")
			.lowCardinalityKeyValue("messaging.destination.name", destination);
	}

	private static final class Sending extends SenderContext<Map<String, String>> {

		Sending() {
			super((headers, name, value) -> Objects.requireNonNull(headers).put(name, value));
			setCarrier(new HashMap<>());
		}

	}

}
