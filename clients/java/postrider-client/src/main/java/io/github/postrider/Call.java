package io.github.postrider;

import java.lang.reflect.UndeclaredThrowableException;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;

/** One call of a handler inside its interceptors, and the answer for the engine. */
final class Call {

	/**
	 * For all errors of a batch. A line has 16 MiB, and JSON writes a byte as up to six.
	 */
	private static final int BATCH_ERRORS_BYTES_MAX = 2_500_000;

	final Lease lease;

	private final JsonFields line;

	private final Interceptor observer;

	private final List<Interceptor> interceptors;

	private boolean hasBegun;

	private @Nullable String observedAnswer;

	@Nullable RunningAttempt attempt;

	@Nullable Object output;

	@Nullable Throwable error;

	Call(JsonFields line, Lease lease, Interceptor observer, List<Interceptor> interceptors) {
		this.line = line;
		this.lease = lease;
		this.observer = observer;
		this.interceptors = interceptors;
	}

	/** Returns the answer, whatever the application's code does. */
	<M extends RunningAttempt> String run(Route<M> route) {
		try {
			M given = route.reader().apply(line, lease);
			attempt = given;
			observer.intercept(given, () -> runObserved(given, route.handler()));
			if (observedAnswer == null) {
				throw PostriderException.invalid("observer", "must call `next`, or throw");
			}
		}
		catch (Throwable thrown) {
			if (observedAnswer == null) {
				error = Failures.unwrap(thrown);
			}
		}
		return (observedAnswer != null) ? observedAnswer : conclude();
	}

	/** Finds the answer, which logs a failure, and then shows the observer the error. */
	private <M extends RunningAttempt> void runObserved(M given, OutputHandler<? super M> handler) throws Exception {
		if (observedAnswer != null) {
			throw PostriderException.invalid("observer", "may call `next` only once");
		}

		try {
			intercept(0, given, () -> handle(given, handler));
			if (!hasBegun && error == null) {
				throw PostriderException.invalid("interceptor", "must call `next`, or throw");
			}
		}
		catch (Throwable thrown) {
			error = Failures.unwrap(thrown);
		}
		observedAnswer = conclude();

		if (error instanceof Error unchecked) {
			throw unchecked;
		}
		if (error != null) {
			throw (error instanceof Exception exception) ? exception : new UndeclaredThrowableException(error);
		}
	}

	private String conclude() {
		try {
			Throwable late = (error == null && !lease.channel.isSuspended()) ? lease.flow.lateFailure() : null;
			lease.channel.close(Flow.ENDED);
			return answer(late);
		}
		catch (Throwable thrown) {
			// Writing an output runs the application's code too, and needs memory.
			lease.channel.close(Flow.ENDED);
			error = thrown;
			return failure(thrown);
		}
	}

	private void intercept(int index, Attempt given, Action handler) throws Exception {
		try {
			if (index == interceptors.size()) {
				handler.run();
			}
			else {
				interceptors.get(index).intercept(given, () -> intercept(index + 1, given, handler));
			}
		}
		catch (Throwable thrown) {
			// An outer interceptor that only logs the error must not lose it.
			error = Failures.unwrap(thrown);
			throw thrown;
		}
	}

	private <M extends RunningAttempt> void handle(M given, OutputHandler<? super M> handler) throws Exception {
		if (hasBegun) {
			throw PostriderException.invalid("interceptor", "may call `next` only once");
		}
		hasBegun = true;

		lease.flow.beginHandler();
		JobLog former = JobLog.makeCurrent(lease.log);
		try {
			output = given.prepare() ? handler.handle(given) : null;
		}
		finally {
			JobLog.makeCurrent(former);
			lease.flow.endHandler();
		}
	}

	private String answer(@Nullable Throwable lateFailure) {
		if (lease.channel.isSuspended()) {
			// The engine chooses the delay.
			error = (lease.retriedStep != null) ? lease.retriedStep : new Suspended();
			return JsonObject.line("snoozed")
				.with("id", lease.id)
				.with("delay_ms", 0)
				.with("renew", lease.canRenew)
				.toString();
		}

		Throwable hidden = lease.flow.hiddenError();
		if (hidden == null) {
			hidden = lateFailure;
		}
		if (hidden != null) {
			error = Failures.unwrap(hidden);
		}

		@SuppressWarnings("ReferenceEquality") // An equal object may have other JSON.
		boolean hasNewOutput = output != null && output != lease.givenOutput;
		if (error == null && !hasNewOutput && !(attempt instanceof RunningBatch)) {
			// The usual answer is built without a map.
			return "{\"type\":\"done\",\"id\":" + lease.id
					+ (lease.completesItself ? ",\"in_transaction\":true}" : "}");
		}

		JsonObject answer = (error != null) ? unfinished(toString(), error, Failures.BYTES_MAX)
				: JsonObject.line("done");
		if (attempt instanceof RunningBatch<?> batch) {
			answer = answer.with("except", exceptions(batch));
		}
		else if (error != null) {
			answer = answer.with("renew", lease.canRenew);
		}
		else {
			answer = answer.withJson("output", lease.values.writeOrNote("output", output));
		}
		return addressed(answer);
	}

	/** Returns the answer for an error that did not come from the handler's end. */
	String failure(Throwable thrown) {
		return addressed(unfinished(toString(), thrown, Failures.BYTES_MAX));
	}

	private String addressed(JsonObject answer) {
		return answer.with("id", lease.id).with("in_transaction", lease.completesItself).toString();
	}

	private static List<JsonObject> exceptions(RunningBatch<?> batch) {
		int bytesMax = Math.min(Failures.BYTES_MAX, BATCH_ERRORS_BYTES_MAX / Math.max(1, batch.failures.size()));

		List<JsonObject> answers = new ArrayList<>();
		for (RunningDelivery<?> delivery : batch.withoutHeldBack()) {
			Throwable failure = batch.failures.get(delivery);
			if (failure != null) {
				answers.add(unfinished(delivery.toString(), failure, bytesMax).with("id", delivery.id()));
			}
		}
		return answers;
	}

	private static JsonObject unfinished(String subject, Throwable thrown, int bytesMax) {
		if (thrown instanceof SnoozeException snooze) {
			return JsonObject.line("snoozed").with("delay_ms", snooze.delay().toMillis());
		}
		return JsonObject.line("failed").withAll(Failures.report(subject, thrown, bytesMax));
	}

	@Override
	public String toString() {
		return "job " + lease.id + " of " + RunningAttempt.nameIn(line);
	}

}
