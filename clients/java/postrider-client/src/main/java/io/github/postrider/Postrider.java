package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Records events and enqueues jobs in the caller's transaction, builds workers, and waits
 * for jobs. It holds no connection, never commits or closes one, and any thread may use
 * it. Share one in your application.
 */
public final class Postrider {

	private static final String ENQUEUE = "select coalesce(json_agg(j order by batch_place), '[]') from {schema}.enqueue_many(?::jsonb) j";

	private final String schema;

	private final JsonCodec json;

	final Sql sql;

	final Values values;

	final Program program;

	final Supplier<Map<String, String>> headers;

	final Follower follower;

	private Postrider(Builder builder) {
		this.schema = builder.schema;
		this.json = (builder.json != null) ? builder.json : findCodec();
		this.sql = new Sql(schema);
		this.values = new Values(json, builder.isStrict);
		this.program = builder.program.environment("POSTRIDER_SCHEMA", schema);
		this.headers = builder.headers;
		this.follower = new Follower(program);
	}

	private Postrider(Postrider original, Sql sql, Values values) {
		this.schema = original.schema;
		this.json = original.json;
		this.sql = sql;
		this.values = values;
		this.program = original.program;
		this.headers = original.headers;
		this.follower = original.follower;
	}

	/** Uses the Jackson on the class path, and {@code DATABASE_URL} for the engine. */
	public static Postrider create() {
		return builder().build();
	}

	public static Builder builder() {
		return new Builder();
	}

	public String schema() {
		return schema;
	}

	public JsonCodec json() {
		return json;
	}

	public boolean isStrict() {
		return values.strictness.isOn;
	}

	Postrider withStrict(boolean isStrict) {
		return new Postrider(this, sql, values.withStrict(isStrict));
	}

	/**
	 * Returns a copy whose calls set no savepoint, so that a refusal by the database
	 * aborts the transaction. The listener hears of each failed statement, except a
	 * refusal in a transaction without writes. See to it that no commit follows: the
	 * driver would roll back, and report success.
	 */
	public Postrider withoutSavepoints(Consumer<Exception> onAbort) {
		return new Postrider(this, sql.withoutSavepoints(onAbort), values);
	}

	/** Installs or upgrades the schema. Several processes may do so at once. */
	public void migrate() {
		if (program.passwordCallback == null) {
			program.run("migrate");
		}
		else {
			// Only a worker's engine can ask the callback.
			worker().declare();
		}
	}

	/** Returns a script that brings a schema of any version up to date. */
	public String migrationSql() {
		return program.run("migrate", "--print");
	}

	public Worker.Builder worker() {
		return new Worker.Builder(this);
	}

	/** Returns the inbox of a consumer, whose name you choose. */
	public Inbox inbox(String consumer) {
		return new Inbox(sql, consumer);
	}

	/** Records an event, and returns its id. */
	public UUID record(Connection connection, NewEvent event) throws SQLException {
		JsonFields fields = new JsonFields(event.draft.write("data", values, headers.get()).toString());

		// The function for one event costs the database less than that for many.
		String statement = "select {schema}.record(?, ?, ?::jsonb, ?, coalesce(?, ''), ?::jsonb, ?::uuid, decode(?, 'hex'), ?)";
		return UUID.fromString(sql.value(connection, statement, fields.text("type"), fields.text("subject"),
				fields.has("body") ? "{}" : fields.json("data"), fields.textOrNull("key"), fields.textOrNull("tenant"),
				fields.textOrNull("headers"), fields.textOrNull("id"), fields.textOrNull("body"),
				fields.textOrNull("content_type")));
	}

	/** Records up to 10,000 events in one statement, and returns their ids in order. */
	public List<UUID> recordAll(Connection connection, List<NewEvent> events) throws SQLException {
		String input = write(events.stream().map((event) -> event.draft), "data");
		String ids = sql.value(connection, "select to_json({schema}.record_many(?::jsonb))", input);
		return JsonFields.elements(ids).stream().map(JsonText::unquote).map(UUID::fromString).toList();
	}

	public Enqueued enqueue(Connection connection, NewJob job) throws SQLException {
		return enqueueAll(connection, List.of(job)).get(0);
	}

	/** Enqueues up to 10,000 jobs in one statement, and returns them in order. */
	public List<Enqueued> enqueueAll(Connection connection, List<NewJob> jobs) throws SQLException {
		String input = write(jobs.stream().map((job) -> job.draft), "arguments");
		return JsonFields.objects(sql.value(connection, ENQUEUE, input))
			.stream()
			.map((row) -> new Enqueued(row.number("job_id"), row.constant("result", Enqueued.Result.class)))
			.toList();
	}

	/**
	 * Returns a job's state, or null unless it has this kind and tenant. The tenant of a
	 * job without one is empty.
	 */
	public @Nullable JobStatus jobStatus(Connection connection, JobKind<?> kind, long id, String tenant)
			throws SQLException {
		String statement = "select to_json(s) from {schema}.job_status(?::bigint, ?, ?) s";
		String found = sql.query(connection, statement, Long.toString(id), tenant, kind.name());
		if (found == null) {
			return null;
		}

		JsonFields row = new JsonFields(found);
		return new JobStatus(row.constant("state", JobState.class), (int) row.number("attempt"),
				values.read("progress", row.json("progress"), Values.ANY), row.textOrNull("waits_in"),
				values.read("output", row.json("output"), Values.ANY), row.textOrNull("error"));
	}

	/**
	 * Returns the id of the newest unfinished job with this key, or else of the newest
	 * finished one, or null.
	 */
	public @Nullable Long findJob(Connection connection, JobKind<?> kind, String key, String tenant)
			throws SQLException {
		String id = sql.query(connection, "select {schema}.find_job(?, ?, ?)", kind.name(), key, tenant);
		return (id != null) ? Long.valueOf(id) : null;
	}

	/**
	 * Names a committed job, to wait for its result or follow its log. The first wait
	 * starts an engine that serves all waits of this instance.
	 */
	public JobHandle job(JobKind<?> kind, long id) {
		return JobHandle.of(this, kind.name(), id);
	}

	/** Names a job of any kind. Its id must not come from a stranger. */
	public JobHandle job(long id) {
		return JobHandle.of(this, null, id);
	}

	/**
	 * Ends all waits for jobs, and their engine, as the end of the JVM does. Workers go
	 * on, and the instance can still be used.
	 */
	public void close() {
		follower.close();
	}

	/** Creates or changes a schedule when the transaction commits. */
	public Schedule.Change setSchedule(Connection connection, NewSchedule schedule) throws SQLException {
		return new Schedules(sql, values).set(connection, schedule);
	}

	/** Deletes a schedule, and returns whether it existed. */
	public boolean deleteSchedule(Connection connection, JobKind<?> kind, String key, String tenant)
			throws SQLException {
		return new Schedules(sql, values).delete(connection, kind.name(), key, tenant);
	}

	/** Returns a tenant's schedules of one kind, oldest first. */
	public <A> List<Schedule<A>> schedules(Connection connection, JobKind<A> kind, String tenant) throws SQLException {
		return new Schedules(sql, values).list(connection, kind.name(), kind.arguments, tenant);
	}

	/** Returns a tenant's schedules of all kinds. */
	public List<Schedule<Object>> schedules(Connection connection, String tenant) throws SQLException {
		return new Schedules(sql, values).list(connection, null, Values.ANY, tenant);
	}

	/** Cancels a job when the transaction commits. Call it last: it locks the job. */
	public Cancellation cancelJob(Connection connection, JobKind<?> kind, long id, String tenant) throws SQLException {
		String statement = "select {schema}.cancel_job(?::bigint, ?, ?)";
		return cancellation(sql.value(connection, statement, Long.toString(id), tenant, kind.name()));
	}

	/** Locks a key until the transaction ends, so that its events commit in order. */
	public void lockKey(Connection connection, String key, String tenant) throws SQLException {
		Sql.requireTransaction(connection, "the events of a locked key");
		sql.query(connection, "select {schema}.lock_key(?, ?)", key, tenant);
	}

	/** Closes a group. Once its jobs have ended, an event of this type counts them. */
	public void closeGroup(Connection connection, String name, EventType<?> type, String tenant) throws SQLException {
		String strictly = "select {schema}.close_group(?, ?, ?) from set_config('postrider.strict', 'on', true)";
		sql.query(connection, strictly, name, type.name(), tenant);
	}

	/** Cancels a group's unfinished jobs. It then refuses new ones. */
	public Cancellation cancelGroup(Connection connection, String name, String tenant) throws SQLException {
		return cancellation(sql.value(connection, "select {schema}.cancel_group(?, ?)", name, tenant));
	}

	/** Counts the jobs of a group. Returns null if there is no such group. */
	public @Nullable GroupStatus groupStatus(Connection connection, String name, String tenant) throws SQLException {
		String found = sql.query(connection, "select to_json(s) from {schema}.group_status(?, ?) s", name, tenant);
		if (found == null) {
			return null;
		}

		JsonFields row = new JsonFields(found);
		return new GroupStatus(row.constant("state", GroupStatus.State.class), row.number("total"),
				row.number("unfinished"), row.number("completed"), row.number("discarded"), row.number("cancelled"));
	}

	private String write(Stream<Draft> drafts, String payloadField) {
		Map<String, String> context = headers.get();
		return JsonObject.write(drafts.map((draft) -> draft.write(payloadField, values, context)).toList());
	}

	private static Cancellation cancellation(String result) {
		return Cancellation.valueOf(result.toUpperCase(Locale.ROOT));
	}

	private static JsonCodec findCodec() {
		if (isPresent("tools.jackson.databind.ObjectMapper")) {
			return new Jackson3Codec();
		}
		if (isPresent("com.fasterxml.jackson.databind.ObjectMapper")) {
			return new Jackson2Codec();
		}
		throw PostriderException.invalid("json", "no mapper was found; add jackson-databind, or pass a JsonCodec");
	}

	private static boolean isPresent(String className) {
		try {
			Class.forName(className, false, Postrider.class.getClassLoader());
			return true;
		}
		catch (ClassNotFoundException absent) {
			return false;
		}
	}

	/** The settings of a {@link Postrider}. */
	public static final class Builder {

		private String schema;

		private @Nullable JsonCodec json;

		private Program program = Program.create();

		private Supplier<Map<String, String>> headers = Map::of;

		private boolean isStrict = Strictness.isOnByVariable();

		private Builder() {
			String variable = System.getenv().getOrDefault("POSTRIDER_SCHEMA", "");
			this.schema = variable.isEmpty() ? "postrider" : variable;
		}

		/** Sets the schema, by default {@code POSTRIDER_SCHEMA} or {@code postrider}. */
		public Builder schema(String schema) {
			this.schema = schema;
			return this;
		}

		public Builder json(JsonCodec json) {
			this.json = json;
			return this;
		}

		/**
		 * Sets whether to refuse a value that would not arrive as it was sent. Otherwise
		 * the log warns. This is also the default of {@link Worker.Builder#strict}. Set
		 * it in every new application. The default is {@code POSTRIDER_STRICT}.
		 */
		public Builder strict(boolean isStrict) {
			this.isStrict = isStrict;
			return this;
		}

		/** Sets how the program starts for workers, migrations and tests. */
		public Builder program(Program program) {
			this.program = program;
			return this;
		}

		/**
		 * Adds headers, such as a {@code traceparent}, to each event, job and child. The
		 * supplier runs on the sender's thread, and the sender's own headers win.
		 */
		public Builder headers(Supplier<Map<String, String>> headers) {
			this.headers = headers;
			return this;
		}

		public Postrider build() {
			return new Postrider(this);
		}

	}

}
