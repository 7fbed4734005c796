package io.github.postrider;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

import org.postgresql.ds.PGSimpleDataSource;
import tools.jackson.databind.JsonNode;

/** The worker for the table of scenarios in clients/conformance. */
public final class ConformanceWorker {

	private static final Postrider POSTRIDER = Postrider.create();

	private static final Policy POLICY = Policy.defaults()
		.maxAttempts(3)
		.backoff(Duration.ofHours(2))
		.timeout(Duration.ofHours(1))
		.version(Integer.parseInt(System.getenv("CONFORMANCE_VERSION")));

	private static final JobKind<Script> KIND = JobKind.of("test.job", Script.class).policy(POLICY);

	private static final EventType<Script> SINGLE = EventType.of("test.single", Script.class);

	private static final PGSimpleDataSource DATABASE = new PGSimpleDataSource();

	private static final ExecutorService BRANCHES = Executors.newCachedThreadPool();

	private final String name;

	private final Message message;

	/** What the action `complete` applies to. */
	private final Attempt completed;

	private final Connection connection;

	private ConformanceWorker(String name, Message message, Attempt completed, Connection connection) {
		this.name = name;
		this.message = message;
		this.completed = completed;
		this.connection = connection;
	}

	public static void main(String[] arguments) throws Exception {
		DATABASE.setUrl(Program.create().jdbcUrl());
		Worker.Builder builder = POSTRIDER.worker()
			.strict(true)
			.continueAfterRollback(isReleased("continue"))
			.concurrency(50)
			.migrate(false)
			.grace(Duration.ofMillis(Long.parseLong(System.getenv("CONFORMANCE_GRACE_MS"))));
		for (String type : List.of("signal", "card.declined", "single", "batched", "both")) {
			builder.type(EventType.of("test." + type, Object.class));
		}

		var brief = JobKind.of("test.brief", Script.class).policy(POLICY.timeout(Duration.ofSeconds(1)));
		var deliveries = Subscription.of("test.deliveries", Script.class, "test.single", "test.both");
		var batches = Subscription.of("test.batches", Script.class, "test.batched", "test.both");
		OutputHandler<Job<Script>> jobs = (job) -> handle(job, job.arguments(), Map.of());

		builder.jobWithOutput(KIND, jobs)
			.jobWithOutput(brief, jobs)
			.subscription(deliveries.policy(POLICY),
					(each) -> handle(each, each.data(), Map.of("type", each.eventType(), "is_replay", each.isReplay())))
			.batchSubscription(batches.policy(POLICY).batch(10), ConformanceWorker::handleBatch);

		// After a signal a JVM exits with 128 and its number, but the table expects 0.
		CompletableFuture<Integer> code = new CompletableFuture<>();
		Runtime.getRuntime().addShutdownHook(new Thread(() -> Runtime.getRuntime().halt(code.join())));
		try {
			if (isReleased("rehearse")) {
				var affected = builder.rehearse().findings().stream().flatMap((each) -> each.jobIds().stream());
				new ConformanceWorker("", null, null, null).report("affected", affected.toList());
			}
			else {
				builder.run();
			}
			code.complete(0);
		}
		finally {
			code.complete(1);
			BRANCHES.shutdown();
		}
	}

	private static Object handle(Message message, Script script, Map<String, Object> more) throws Exception {
		Map<String, Object> fields = new HashMap<>(more);
		fields.put("attempt", message.attempt());
		fields.put("idempotency_key", message.idempotencyKey());
		fields.put("tenant", message.tenant());
		fields.put("key", message.key());
		fields.put("headers", message.headers());
		fields.put("value", POSTRIDER.json().write(script.value()));

		ConformanceWorker run = new ConformanceWorker(script.name(), message, message, null);
		run.report("runs", fields);
		return run.performAll(script.does());
	}

	private static void handleBatch(Batch<Script> batch) throws Exception {
		for (Delivery<Script> each : batch.deliveries()) {
			try {
				handle(each, each.data(), Map.of("batch", batch.deliveries().size()));
			}
			catch (Exception error) {
				batch.fail(each, error);
			}
		}

		for (Delivery<Script> each : batch.deliveries()) {
			new ConformanceWorker(each.data().name(), each, batch, null).performAll(each.data().batch_does());
		}
	}

	private Object performAll(Iterable<JsonNode> actions) throws Exception {
		Object output = null;
		for (JsonNode action : actions) {
			output = perform(action);
		}
		return output;
	}

	private Object perform(JsonNode action) throws Exception {
		String verb = action.get("action").asString();
		JsonNode argument = action.get(verb);
		String text = argument.asString("");

		switch (verb) {
			case "output" -> {
				return valueOf(argument);
			}
			case "fail" -> explode(text, action.get("cause"));
			case "discard" -> throw new DiscardException(text);
			case "retry" -> throw new RetryException(text, hours(action));
			case "snooze_hours" -> throw new SnoozeException(Duration.ofHours(argument.asLong()));
			case "panic" -> throw new OutOfMemoryError(text);
			case "crash" -> Runtime.getRuntime().halt(9);

			case "effect" -> report("effects", text);
			case "is_last_attempt" -> reportResult(message.isLastAttempt());
			case "hold" -> hold();
			case "in_attempt" -> {
				return (message.attempt() == argument.asInt()) ? performAll(action.get("does")) : null;
			}
			case "when" -> {
				return isReleased(text) ? performAll(action.get("does")) : null;
			}
			case "begun_by" -> {
				return (message.firstVersion() == argument.asInt()) ? performAll(action.get("does")) : null;
			}
			case "try" -> attempt(argument, action.get("catch"));
			case "together" -> together(argument);
			case "sequence" -> {
				return performAll(argument);
			}
			case "pause_ms" -> Thread.sleep(argument.asLong());

			case "step" -> step(text, action);
			case "step_key" -> report("effects", message.stepIdempotencyKey(text));
			case "rename_step" -> message.renameStep(text, action.get("to").asString());
			case "drop_step" -> message.dropStep(text);
			case "sleep" -> message.sleep(text, hours(action));
			case "wait" -> waitForEvent(text, action);
			case "wait_until" -> waitUntil(text, action);
			case "call" -> call(text, action);
			case "map" -> map(text, action.get("children"));
			case "race" -> race(text, action.get("branches"));
			case "progress" -> message.reportProgress(valueOf(argument));

			case "transaction" -> Transactions.of(DATABASE)
				.run((opened) -> new ConformanceWorker(name, message, completed, opened).performAll(argument));
			case "write" -> write(text);
			case "complete" -> complete(action);
			case "enqueue", "record" -> send(text, action);
			default -> throw new IllegalArgumentException(verb);
		}
		return null;
	}

	private static void explode(String text, JsonNode cause) {
		throw new IllegalStateException(text, (cause != null) ? new IOException(cause.asString()) : null);
	}

	private static boolean isReleased(String gate) {
		return Files.exists(Path.of(System.getenv("CONFORMANCE_GATES"), gate));
	}

	private void hold() throws Exception {
		report("effects", "held");
		try {
			while (!isReleased(name)) {
				Thread.sleep(50);
			}
		}
		catch (InterruptedException error) {
			report("effects", "interrupted");
			throw error;
		}
	}

	private void attempt(JsonNode actions, JsonNode afterError) throws Exception {
		try {
			performAll(actions);
		}
		catch (Exception error) {
			if (error instanceof StepFailedException failure) {
				reportFailure(failure);
			}
			performAll(afterError);
		}
	}

	private void together(JsonNode actions) throws Exception {
		List<Callable<Object>> branches = new ArrayList<>();
		actions.forEach((action) -> branches.add(() -> perform(action)));
		for (var branch : BRANCHES.invokeAll(branches)) {
			try {
				branch.get();
			}
			catch (ExecutionException wrapper) {
				if (wrapper.getCause() instanceof Error error) {
					throw error;
				}
				throw (Exception) wrapper.getCause();
			}
		}
	}

	private void race(String step, JsonNode branches) throws Exception {
		Map<String, Callable<Object>> works = new HashMap<>();
		branches.forEach((each) -> works.put(each.get("name").asString(), () -> performAll(each.get("does"))));
		report("winners", step + ": " + message.race(step, works).branch());
	}

	private void step(String stepName, JsonNode action) throws Exception {
		Step<Object> step = (connection != null) ? Step.of(stepName).on(connection) : Step.of(stepName);
		if (action.has("max_attempts")) {
			step = step.maxAttempts(action.get("max_attempts").asInt());
		}
		if (action.has("timeout_ms")) {
			step = step.timeout(Duration.ofMillis(action.get("timeout_ms").asLong()));
		}

		reportResult(message.step(step, () -> {
			report("effects", stepName);
			performAll(action.path("does"));
			return valueOf(action.path("result"));
		}));
	}

	private Wait<Object> waitOf(JsonNode action) throws Exception {
		List<String> types = action.has("types") ? List.of(read(action.get("types"), String[].class))
				: List.of("test.signal");
		Wait<Object> wait = Wait.of(types, Object.class, name, hours(action));
		if (action.has("filter")) {
			wait = wait.filter(action.get("filter").asString());
		}
		return action.has("without_tenant") ? wait.withoutTenant() : wait;
	}

	private void waitForEvent(String step, JsonNode action) throws Exception {
		Event<Object> event = message.waitForEvent(step, waitOf(action));
		report("heard", (event != null) ? event.type() : null);
		reportResult((event != null) ? event.data() : null);
	}

	private void waitUntil(String step, JsonNode action) throws Exception {
		reportResult(message.waitUntil(step, waitOf(action), Object.class, () -> {
			boolean isReleased = isReleased(action.path("gate").asString(name));
			report("effects", step);
			return isReleased ? valueOf(action.get("result")) : null;
		}));
	}

	private void call(String stepName, JsonNode action) throws Exception {
		ChildStep<Object> step = ChildStep.of(stepName, Object.class);
		NewJob child = KIND.job(read(action.get("child"), Script.class));
		reportResult(message.call(action.has("detached") ? step.detached() : step, child));
	}

	private void map(String step, JsonNode payloads) throws Exception {
		List<NewJob> jobs = Stream.of(read(payloads, Script[].class)).map(KIND::job).toList();
		Children<Object> children = message.map(step, jobs, Object.class);
		report("effects", children.failed() + " of " + children.size() + " failed");

		for (Children.Result<Object> child : children) {
			if (child.failure() != null) {
				reportFailure(child.failure());
			}
			reportResult((child.failure() != null) ? "failed" : child.output());
		}
	}

	private void write(String text) throws SQLException {
		try (PreparedStatement insert = connection.prepareStatement("insert into written values (?, ?)")) {
			insert.setString(1, name);
			insert.setString(2, text);
			insert.execute();
		}
	}

	private void complete(JsonNode action) throws Exception {
		if (action.has("output")) {
			message.complete(connection, valueOf(action.get("output")));
		}
		else {
			completed.complete(connection);
		}
	}

	private void send(String sentName, JsonNode action) throws Exception {
		Script script = new Script(sentName, List.of(), List.of(), valueOf(action.path("value")));
		String tenant = action.path("tenant").asString("");
		String key = action.path("key").asString(sentName);
		Map<String, String> headers = new HashMap<>();
		action.path("headers").forEachEntry((header, value) -> headers.put(header, value.asString()));

		if (action.has("record")) {
			POSTRIDER.record(connection, SINGLE.event(sentName, script).tenant(tenant).key(key).headers(headers));
		}
		else {
			POSTRIDER.enqueue(connection,
					KIND.job(script).tenant(tenant).key(key).headers(headers).delay(hours(action)));
		}
	}

	private void report(String field, Object value) throws Exception {
		String line = POSTRIDER.json().write(Arrays.asList(name, field, value)) + "\n";
		System.out.write(line.getBytes(StandardCharsets.UTF_8));
	}

	private void reportResult(Object value) throws Exception {
		report("results", POSTRIDER.json().write(value));
	}

	private void reportFailure(StepFailedException failure) throws Exception {
		report("failures", Map.of("step", failure.step(), "error", failure.error(), "attempts", failure.attempts(),
				"is_child", failure instanceof ChildFailedException));
	}

	private static Duration hours(JsonNode action) {
		return Duration.ofHours(action.path("hours").asLong(0));
	}

	private static Object valueOf(JsonNode node) throws Exception {
		String text = node.asString("null");
		return switch (text) {
			case "NaN" -> Double.NaN;
			case "LARGE" -> "x".repeat(300_000);
			default -> POSTRIDER.json().read(text, Object.class);
		};
	}

	private static <T> T read(JsonNode node, Class<T> type) throws Exception {
		return type.cast(POSTRIDER.json().read(node.toString(), type));
	}

	record Script(String name, List<JsonNode> does, List<JsonNode> batch_does, Object value) {
	}

}
