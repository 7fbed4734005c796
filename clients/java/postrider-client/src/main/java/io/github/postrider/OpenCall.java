package io.github.postrider;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/** The exchange with the engine for one step, sleep, wait or race, on one thread. */
final class OpenCall {

	final String name;

	final Thread thread = Thread.currentThread();

	private final Lease lease;

	/** The fields that say where in its handler the call begins. */
	private JsonObject place = JsonObject.EMPTY;

	/** Whether the engine may take the call for open. */
	private boolean isOpen;

	private OpenCall(Lease lease, String name) {
		this.lease = lease;
		this.name = Limits.text("name", name);
	}

	/** Runs an exchange, and tells the engine if it fails before its last reply. */
	static <T extends @Nullable Object, E extends Exception> T during(Lease lease, String name, Exchange<T, E> exchange)
			throws E {
		OpenCall call = new OpenCall(lease, name);
		call.place = lease.flow.beginCall(call);
		JobLog former = JobLog.makeCurrent(lease.log);

		try {
			return exchange.run(call);
		}
		catch (Throwable error) {
			if (call.isOpen) {
				lease.channel.tell(call.request("leave").with("failed", true));
			}
			lease.flow.noteFailure(name, error);
			throw error;
		}
		finally {
			JobLog.makeCurrent(former);
			lease.flow.endCall(call);
		}
	}

	JsonObject request(String type) {
		return Channel.request(type, name);
	}

	/** Makes the first request. */
	JsonFields begin(JsonObject request) {
		return ask(request.withAll(place));
	}

	/** Returns the reply {@code run} or {@code finished}. */
	JsonFields ask(JsonObject request) {
		return ask(request, null);
	}

	/** {@code cause} is that of a stored failure. */
	JsonFields ask(JsonObject request, @Nullable Throwable cause) {
		JsonFields reply = lease.channel.exchange(request);
		isOpen = Channel.mustRun(reply);

		String result = reply.text("result");
		if (result.equals("step_failed")) {
			throw new StepFailedException(name, reply.text("error"), (int) reply.number("attempts"), cause);
		}
		if (result.equals("closed")) {
			lease.flow.cutIfInterrupted(null);
		}
		if (reply.flag("fails_attempt")) {
			throw lease.flow.noteMistake(new PostriderException(Kind.STEP, reply.text("error")));
		}
		return Channel.checked(reply);
	}

	/** Makes a request whose reply matters only if other calls are open. */
	void announce(JsonObject request, boolean isLast) {
		if (lease.flow.hasOneCall()) {
			isOpen = !isLast;
			lease.channel.tell(request);
		}
		else {
			ask(request);
		}
	}

	interface Exchange<T extends @Nullable Object, E extends Exception> {

		T run(OpenCall call) throws E;

	}

}
