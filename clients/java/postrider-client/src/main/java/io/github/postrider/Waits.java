package io.github.postrider;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

import org.jspecify.annotations.Nullable;

/** Runs a handler's sleeps, and its waits for events, conditions and children. */
final class Waits {

	private static final int CHILDREN_MAX = 100_000;

	/** What one line of children may have, unless a single job is larger. */
	private static final int PART_JOBS_MAX = 1000;

	private static final int PART_BYTES_MAX = 4 * 1024 * 1024;

	private static final int CHILD_BYTES_MAX = 15 * 1024 * 1024;

	private final Lease lease;

	Waits(Lease lease) {
		this.lease = lease;
	}

	void sleep(String name, Duration duration) {
		ask("sleep", name, JsonObject.EMPTY.with("delay_ms", Limits.timeLeft("duration", duration)));
	}

	<T> @Nullable Event<T> forEvent(String name, Wait<T> wait) {
		JsonFields reply = ask("wait", name, wait.fields);
		if (!reply.has("output")) {
			return null;
		}

		JsonFields event = storedAs(name, reply, "seq");
		try {
			return new Event<>(event, lease.values, wait.payload);
		}
		catch (PostriderException error) {
			// `jobs retry` looks for the words "passes over event" and the id.
			String hint = "a retry with --from-step `" + name + "` passes over event " + event.text("id")
					+ " once a correct one is recorded. If the event is right, mend the code and retry without a step";
			throw new PostriderException(error.kind(), error.getMessage() + "\nhint: " + hint, error.getCause());
		}
	}

	/** The check runs after the engine has opened the wait, so no change is missed. */
	<T> @Nullable T until(String name, Wait<?> wait, TypeRef<T> result, Callable<@Nullable T> check) throws Exception {
		String json = OpenCall.during(lease, name, (call) -> {
			JsonFields reply = call.begin(call.request("until").withAll(wait.fields));
			return Channel.mustRun(reply) ? check(call, result, check) : reply.json("output");
		});
		return lease.readResult(name, json, result);
	}

	private String check(OpenCall call, TypeRef<?> result, Callable<?> check) throws Exception {
		try {
			Object value = check.call();
			if (value != null && !value.equals(false)) {
				String json = lease.writeResult(call.name, value, result);
				call.ask(call.request("save").withJson("output", json));
				return json;
			}
		}
		catch (Throwable error) {
			lease.flow.cutIfInterrupted(error);
			throw error;
		}

		return call.ask(call.request("not_yet")).json("output");
	}

	<T> Children<T> forChildren(ChildStep<T> step, List<NewJob> children) {
		if (children.size() > CHILDREN_MAX) {
			throw new UnstorableException(
					"step `" + step.name + "`: may have " + CHILDREN_MAX + " children; give each child several items");
		}

		JsonFields reply = OpenCall.during(lease, step.name, (call) -> send(call, step, children));
		JsonFields counts = storedAs(step.name, reply, "total");
		return new Children<>((int) counts.number("total"), (int) counts.number("failed"),
				(first) -> page(step, first));
	}

	/** Writes parts on demand, because a later run needs only the first. */
	private JsonFields send(OpenCall call, ChildStep<?> step, List<NewJob> children) {
		JsonFields reply;
		int from = 0;
		do {
			List<JsonObject> part = firstPart(step.name, children.subList(from, children.size()));
			JsonObject fields = JsonObject.EMPTY.with("detached", step.isDetached)
				.with("from", from)
				.with("jobs", part);
			from += part.size();
			reply = call.begin(call.request("children").withAll(fields).with("more", from < children.size()));
		}
		while (Channel.mustRun(reply) && from < children.size());
		return reply;
	}

	private List<JsonObject> firstPart(String name, List<NewJob> children) {
		Map<String, String> context = lease.headers.get();
		List<JsonObject> part = new ArrayList<>();
		long bytes = 0;

		for (NewJob child : children) {
			JsonObject job = child.draft.write("arguments", lease.values, context);
			bytes += JsonText.bytes(job.toString());
			if (!part.isEmpty() && (part.size() == PART_JOBS_MAX || bytes > PART_BYTES_MAX)) {
				break;
			}
			if (bytes > CHILD_BYTES_MAX) {
				throw new UnstorableException("step `" + name + "`: a child is too large; pass it a reference");
			}
			part.add(job);
		}
		return part;
	}

	private <T> List<Children.Result<T>> page(ChildStep<T> step, int from) {
		lease.flow.checkNotCompleted();
		JsonFields reply = lease.channel.ask(Channel.request("results", step.name).with("from", from));

		List<JsonFields> rows = JsonFields.objects(reply.json("output"));
		if (rows.isEmpty()) {
			throw PostriderException.ofStep(step.name, "the results of its children are gone");
		}
		return rows.stream().map((row) -> resultOf(step, row)).toList();
	}

	private <T> Children.Result<T> resultOf(ChildStep<T> step, JsonFields row) {
		long id = row.number("job_id");
		if (row.has("error")) {
			return new Children.Result<>(id, null, new ChildFailedException(step.name, row.text("error"), id));
		}
		if (row.has("erased")) {
			return new Children.Result<>(id, null, null);
		}
		return new Children.Result<>(id, lease.readResult(step.name, row.json("output"), step.output), null);
	}

	/** Before a deployment, the name may have been that of another kind of step. */
	private static JsonFields storedAs(String name, JsonFields reply, String expectedField) {
		if (!reply.json("output").startsWith("{") || !reply.object("output").has(expectedField)) {
			throw PostriderException.ofStep(name, "was stored by another kind of step; use another name");
		}
		return reply.object("output");
	}

	private JsonFields ask(String type, String name, JsonObject fields) {
		return OpenCall.during(lease, name, (call) -> call.begin(call.request(type).withAll(fields)));
	}

}
