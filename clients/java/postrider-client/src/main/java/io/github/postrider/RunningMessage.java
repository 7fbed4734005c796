package io.github.postrider;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/** What a running job and a running delivery have in common. */
abstract class RunningMessage extends RunningAttempt implements Message {

	/** The job's line or the event, whichever has the tenant, key and headers. */
	final JsonFields source;

	private final boolean isInBatch;

	/** The name that each renamed step had at first. */
	private final Map<String, String> firstNames = new ConcurrentHashMap<>();

	RunningMessage(JsonFields line, JsonFields source, Lease lease, boolean isInBatch) {
		super(line, lease);
		this.source = source;
		this.isInBatch = isInBatch;
	}

	@Override
	public long id() {
		return line.number("id");
	}

	@Override
	public int attempt() {
		return (int) line.number("attempt");
	}

	@Override
	public boolean isLastAttempt() {
		if (lease.retriedStep != null) {
			return false;
		}
		lease.canRenew = false;
		return line.flag("is_last_attempt");
	}

	@Override
	public String tenant() {
		return source.text("tenant");
	}

	@Override
	public @Nullable String key() {
		return source.textOrNull("key");
	}

	@Override
	public Map<String, String> headers() {
		return source.headers();
	}

	@Override
	public UUID idempotencyKey() {
		return UUID.fromString(line.text("idempotency_key"));
	}

	@Override
	public UUID stepIdempotencyKey(String name) {
		MessageDigest sha1;
		try {
			sha1 = MessageDigest.getInstance("SHA-1");
		}
		catch (NoSuchAlgorithmException error) {
			throw new IllegalStateException("every Java platform has SHA-1", error);
		}

		sha1.update(HexFormat.of().parseHex(line.text("idempotency_key").replace("-", "")));
		byte[] hash = sha1.digest(firstNames.getOrDefault(name, name).getBytes(StandardCharsets.UTF_8));

		// Version 5, and the variant of RFC 9562.
		hash[6] = (byte) ((hash[6] & 0x0f) | 0x50);
		hash[8] = (byte) ((hash[8] & 0x3f) | 0x80);
		ByteBuffer bytes = ByteBuffer.wrap(hash);
		return new UUID(bytes.getLong(), bytes.getLong());
	}

	@Override
	public int firstVersion() {
		return line.has("first_version") ? (int) line.number("first_version") : 1;
	}

	@Override
	public void renameStep(String former, String name) {
		ownLease().channel.tell(Channel.request("rename", name).with("former", Limits.text("former", former)));
		firstNames.put(name, firstNames.getOrDefault(former, former));
	}

	@Override
	public void dropStep(String name) {
		ownLease().channel.tell(Channel.request("drop", name));
	}

	@Override
	public void complete(Connection connection) throws SQLException {
		complete(connection, null);
	}

	@Override
	public void complete(Connection connection, @Nullable Object output) throws SQLException {
		ownLease().complete(connection, output);
	}

	@Override
	public <T extends @Nullable Object> T step(Step<T> step, Callable<T> work) throws Exception {
		return new StepRunner<>(ownLease(), step).run(work);
	}

	@Override
	public <T extends @Nullable Object> T stepInTransaction(Step<T> step, Transactions.Work<T> work) throws Exception {
		return new StepRunner<>(ownLease(), step).runInTransaction(work);
	}

	@Override
	public void sleep(String name, Duration duration) {
		new Waits(ownLease()).sleep(name, duration);
	}

	@Override
	public <T> @Nullable Event<T> waitForEvent(String name, Wait<T> wait) {
		return new Waits(ownLease()).forEvent(name, wait);
	}

	@Override
	public <T> @Nullable T waitUntil(String name, Wait<?> wait, Class<T> result, Callable<@Nullable T> check)
			throws Exception {
		return new Waits(ownLease()).until(name, wait, TypeRef.of(result), check);
	}

	@Override
	public <T> Children<T> map(ChildStep<T> step, List<NewJob> children) {
		return new Waits(ownLease()).forChildren(step, children);
	}

	@Override
	public <T extends @Nullable Object> Winner<T> race(String name, Map<String, Callable<T>> branches)
			throws Exception {
		return new Race<>(ownLease(), name, branches).run();
	}

	@Override
	public void reportProgress(Object progress) {
		ownLease().flow.checkNotCompleted();
		lease.channel
			.ask(JsonObject.line("progress").withJson("output", lease.values.writeOrNote("progress", progress)));
	}

	@Override
	public void log(@Nullable Object value) {
		if (isInBatch) {
			String warning = "the handler of `" + line.text("subscription")
					+ "` calls `log`, which stores nothing in a batch handler: use your logger";
			lease.values.strictness.warn(warning, warning);
		}
		else if (lease.log != null) {
			lease.log.append(value);
		}
	}

	private Lease ownLease() {
		if (isInBatch) {
			throw new PostriderException(Kind.STEP, "a delivery in a batch has no steps, progress or completion; "
					+ "complete the batch, or handle single deliveries");
		}
		return lease;
	}

}
