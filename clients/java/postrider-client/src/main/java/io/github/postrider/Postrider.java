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
 * The library's entry point. It records events and enqueues jobs in your JDBC
 * transaction, builds {@linkplain #worker workers}, and {@linkplain #job(JobKind, long)
 * waits for jobs}. Any thread may use it, so share one instance in your application.
 *
 * <pre>{@code
 * Postrider postrider = Postrider.builder().strict(true).build();
 *
 * try (Connection db = dataSource.getConnection()) {
 *     db.setAutoCommit(false);
 *     orders.insert(db, order);
 *     postrider.record(db, PLACED.event("order:42", order));
 *     db.commit();
 * }
 * }</pre>
 * <h2>Connections</h2>
 * <p>
 * A call that takes a {@code Connection} runs in that connection's transaction, and never
 * commits or closes it. In autocommit mode, the call commits by itself.
 * <h2>Errors</h2>
 * <p>
 * When Postrider refuses a call, it throws a {@link PostriderException}, and the
 * transaction can go on without that call. Any call on a connection is refused with the
 * kind {@link PostriderException.Kind#SCHEMA SCHEMA} if the database lacks Postrider's
 * schema. Other errors of the database, such as a serialization failure, stay
 * {@code SQLException}s; roll back after those.
 * <p>
 * So that the transaction can go on, each call sets a savepoint. More than 64 in one
 * transaction slow other sessions down, so use {@link #recordAll recordAll} and
 * {@link #enqueueAll enqueueAll} for many events or jobs.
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

	/**
	 * Returns an instance with the defaults of {@link Builder}. It uses the Jackson on
	 * the class path, and its engine connects to {@code DATABASE_URL}.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if there is no Jackson
	 */
	public static Postrider create() {
		return builder().build();
	}

	/** Returns a builder with the default settings. */
	public static Builder builder() {
		return new Builder();
	}

	/** Returns the name of the database schema that has Postrider's tables. */
	public String schema() {
		return schema;
	}

	/** Returns the codec that was set, or the one that was found on the class path. */
	public JsonCodec json() {
		return json;
	}

	/** Returns the setting of {@link Builder#strict Builder.strict}. */
	public boolean isStrict() {
		return values.strictness.isOn;
	}

	Postrider withStrict(boolean isStrict) {
		return new Postrider(this, sql, values.withStrict(isStrict));
	}

	/**
	 * Returns a copy whose calls set no savepoint, for code that never commits after a
	 * failure. A refusal by the database then aborts the transaction. <b>Make sure that
	 * no commit follows</b>: the driver would roll back, and report success.
	 * @param onAbort gets the exception of each failed statement before it is thrown, so
	 * that a framework can mark its transaction for rollback. It is not called for a
	 * refusal in a transaction that has written nothing
	 */
	public Postrider withoutSavepoints(Consumer<Exception> onAbort) {
		return new Postrider(this, sql.withoutSavepoints(onAbort), values);
	}

	/**
	 * Installs or upgrades Postrider's schema in the database of the {@link Program}, and
	 * waits for that. Several processes may do so at once. A worker does it too when it
	 * starts.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
	 * ENGINE} if the program cannot start, cannot connect, or fails
	 */
	public void migrate() {
		if (program.passwordCallback == null) {
			program.run("migrate");
		}
		else {
			// Only a worker's engine can ask the callback.
			worker().declare();
		}
	}

	/**
	 * Returns an SQL script that brings a schema of any release up to date, for your own
	 * migration tool. It runs the program, but does not connect to the database.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
	 * ENGINE} if the program cannot start
	 */
	public String migrationSql() {
		return program.run("migrate", "--print");
	}

	/**
	 * Returns a new builder of a worker, without handlers. It uses this instance's
	 * schema, codec and program.
	 */
	public Worker.Builder worker() {
		return new Worker.Builder(this);
	}

	/**
	 * Returns the inbox of a consumer, which lets that apply each event once.
	 * @param consumer a name of your choice, of 1 to 128 letters, digits, {@code .},
	 * {@code _} and {@code -}. Consumers with different names are independent
	 */
	public Inbox inbox(String consumer) {
		return new Inbox(sql, consumer);
	}

	/**
	 * Records an event in the connection's transaction, and returns its id. Subscriptions
	 * get the event only if the transaction commits.
	 * @throws PostriderException of the kind
	 * {@link PostriderException.Kind#UNDECLARED_TYPE UNDECLARED_TYPE} ({@code PR001}) if
	 * the type is not declared; {@link PostriderException.Kind#INVALID INVALID} if the
	 * payload cannot be written or read back, or if it violates the type's schema or an
	 * option is invalid ({@code PR002}); {@link PostriderException.Kind#TOO_LARGE
	 * TOO_LARGE} ({@code PR003}) if the payload exceeds {@code data_bytes_max}, by
	 * default 256 KiB; {@link PostriderException.Kind#ID_TAKEN ID_TAKEN} ({@code PR004})
	 * if its id was recorded with other content;
	 * {@link PostriderException.Kind#BACKPRESSURE BACKPRESSURE} ({@code PR010}) if a
	 * backlog limit is reached
	 * @throws SQLException for any other error of the database
	 */
	public UUID record(Connection connection, NewEvent event) throws SQLException {
		JsonFields fields = new JsonFields(event.draft.write("data", values, headers.get()).toString());

		// The function for one event costs the database less than that for many.
		String statement = "select {schema}.record(?, ?, ?::jsonb, ?, coalesce(?, ''), ?::jsonb, ?::uuid, decode(?, 'hex'), ?)";
		return UUID.fromString(sql.value(connection, statement, fields.text("type"), fields.text("subject"),
				fields.has("body") ? "{}" : fields.json("data"), fields.textOrNull("key"), fields.textOrNull("tenant"),
				fields.textOrNull("headers"), fields.textOrNull("id"), fields.textOrNull("body"),
				fields.textOrNull("content_type")));
	}

	/**
	 * Records up to 10,000 events in one statement, and returns their ids in the same
	 * order. It records all or none. The errors are those of {@link #record record}; one
	 * from the database names the event's position, from 1.
	 */
	public List<UUID> recordAll(Connection connection, List<NewEvent> events) throws SQLException {
		String input = write(events.stream().map((event) -> event.draft), "data");
		String ids = sql.value(connection, "select to_json({schema}.record_many(?::jsonb))", input);
		return JsonFields.elements(ids).stream().map(JsonText::unquote).map(UUID::fromString).toList();
	}

	/**
	 * Enqueues a job in the connection's transaction. The job exists, and can start, only
	 * once that commits. Returns the job's id, and whether a {@linkplain NewJob#uniqueBy
	 * duplicate} was found instead.
	 * @throws PostriderException of the kind
	 * {@link PostriderException.Kind#UNDECLARED_KIND UNDECLARED_KIND} ({@code PR007}) if
	 * the kind is not declared; {@link PostriderException.Kind#INVALID INVALID} if the
	 * arguments cannot be written or read back, or if an option is invalid
	 * ({@code PR002}); {@link PostriderException.Kind#TOO_LARGE TOO_LARGE}
	 * ({@code PR003}) if the arguments exceed {@code data_bytes_max}, by default 256 KiB
	 * @throws SQLException for any other error of the database
	 */
	public Enqueued enqueue(Connection connection, NewJob job) throws SQLException {
		return enqueueAll(connection, List.of(job)).getFirst();
	}

	/**
	 * Enqueues up to 10,000 jobs in one statement, and returns their results in the same
	 * order. It enqueues all or none. The errors are those of {@link #enqueue enqueue}.
	 */
	public List<Enqueued> enqueueAll(Connection connection, List<NewJob> jobs) throws SQLException {
		String input = write(jobs.stream().map((job) -> job.draft), "arguments");
		return JsonFields.objects(sql.value(connection, ENQUEUE, input))
			.stream()
			.map((row) -> new Enqueued(row.number("job_id"), row.constant("result", Enqueued.Result.class)))
			.toList();
	}

	/**
	 * Returns the current state of an enqueued job, without waiting. Returns null if no
	 * job has this id, kind and tenant, or if retention has deleted it. By default, a
	 * completed job is kept for a day.
	 * @param tenant the job's tenant, or {@code ""} if it has none
	 */
	public @Nullable JobStatus jobStatus(Connection connection, JobKind<?> kind, long id, String tenant)
			throws SQLException {
		JobDetails details = jobDetails(connection, kind, id, tenant);
		return (details != null) ? details.status() : null;
	}

	/**
	 * Returns the same as {@link #jobStatus jobStatus}, with the job's due time, its
	 * deadline, and the reason of its end.
	 * @param tenant the job's tenant, or {@code ""} if it has none
	 */
	public @Nullable JobDetails jobDetails(Connection connection, JobKind<?> kind, long id, String tenant)
			throws SQLException {
		String statement = "select to_json(s) from {schema}.job_details(?::bigint, ?, ?) s";
		String found = sql.query(connection, statement, Long.toString(id), tenant, kind.name());
		if (found == null) {
			return null;
		}

		JsonFields row = new JsonFields(found);
		JobStatus status = new JobStatus(row.constant("state", JobState.class), (int) row.number("attempt"),
				values.read("progress", row.json("progress"), Values.ANY), row.textOrNull("waits_in"),
				values.read("output", row.json("output"), Values.ANY), row.textOrNull("error"));
		return new JobDetails(status, EndReason.named(row.textOrNull("reason")), row.timeOrNull("due_at"),
				row.timeOrNull("expires_at"));
	}

	/**
	 * Finds a job by its {@linkplain NewJob#key key}, so that you need not store its id.
	 * Returns the id of the newest unfinished job with that key, or else of the newest
	 * finished one, or null.
	 * @param tenant the job's tenant, or {@code ""} if it has none
	 * @throws PostriderException of the kind
	 * {@link PostriderException.Kind#UNDECLARED_KIND UNDECLARED_KIND} ({@code PR007}) if
	 * the kind is not declared, or {@link PostriderException.Kind#INVALID INVALID}
	 * ({@code PR002}) if the key or tenant is invalid
	 */
	public @Nullable Long findJob(Connection connection, JobKind<?> kind, String key, String tenant)
			throws SQLException {
		String id = sql.query(connection, "select {schema}.find_job(?, ?, ?)", kind.name(), key, tenant);
		return (id != null) ? Long.valueOf(id) : null;
	}

	/**
	 * Returns a handle to wait for a job's result or to follow its log. Wait only after
	 * the transaction that enqueued the job has committed. If the job has a tenant, add
	 * {@link JobHandle#tenant JobHandle.tenant}. This call itself checks nothing.
	 */
	public JobHandle job(JobKind<?> kind, long id) {
		return JobHandle.of(this, kind.name(), id);
	}

	/**
	 * Like {@link #job(JobKind, long)}, for a job of any kind. Ids can be guessed, so do
	 * not use this with an id that a user has sent.
	 */
	public JobHandle job(long id) {
		return JobHandle.of(this, null, id);
	}

	/**
	 * Ends all open waits for jobs, and the child process that serves them. The waits
	 * fail with the kind {@link PostriderException.Kind#ENGINE ENGINE}. Their jobs and
	 * all workers go on, and the instance can still be used. The end of the JVM does the
	 * same, so you need this only if the JVM outlives the application.
	 */
	public void close() {
		follower.close();
	}

	/**
	 * Creates a schedule in the connection's transaction, or changes the one with the
	 * same tenant, kind and key. A change keeps the next tick, unless it changes the
	 * times.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} ({@code PR002}) for a wrong cron expression or time zone, with a message
	 * that you can show to the customer; {@link PostriderException.Kind#UNDECLARED_KIND
	 * UNDECLARED_KIND} ({@code PR007}) if the kind is not declared;
	 * {@link PostriderException.Kind#TOO_LARGE TOO_LARGE} ({@code PR003}) if the
	 * arguments are too large
	 */
	public Schedule.Change setSchedule(Connection connection, NewSchedule schedule) throws SQLException {
		return new Schedules(sql, values).set(connection, schedule);
	}

	/**
	 * Deletes a schedule in the connection's transaction, and returns whether it existed.
	 * The jobs that it has enqueued stay.
	 * @param tenant the schedule's tenant, or {@code ""} if it has none
	 */
	public boolean deleteSchedule(Connection connection, JobKind<?> kind, String key, String tenant)
			throws SQLException {
		return new Schedules(sql, values).delete(connection, kind.name(), key, tenant);
	}

	/**
	 * Returns all of a tenant's schedules of one kind, oldest first.
	 * @param tenant the tenant, or {@code ""} for the schedules without one
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if a schedule's arguments do not fit the kind's class
	 */
	public <A> List<Schedule<A>> schedules(Connection connection, JobKind<A> kind, String tenant) throws SQLException {
		return new Schedules(sql, values).list(connection, kind.name(), kind.arguments, tenant);
	}

	/**
	 * Returns a tenant's schedules of all kinds, oldest first. Their arguments are plain
	 * JSON values, such as maps.
	 * @param tenant the tenant, or {@code ""} for the schedules without one
	 */
	public List<Schedule<Object>> schedules(Connection connection, String tenant) throws SQLException {
		return new Schedules(sql, values).list(connection, null, Values.ANY, tenant);
	}

	/**
	 * Cancels an enqueued job when the connection's transaction commits. A running
	 * handler is interrupted within five seconds, and begins no further step. The job's
	 * children are cancelled too, unless they are detached.
	 * <p>
	 * The call locks the job until the transaction ends. So make it last, and cancel
	 * several jobs in the order of their ids.
	 * @param tenant the job's tenant, or {@code ""} if it has none
	 */
	public Cancellation cancelJob(Connection connection, JobKind<?> kind, long id, String tenant) throws SQLException {
		String statement = "select {schema}.cancel_job(?::bigint, ?, ?)";
		return cancellation(sql.value(connection, statement, Long.toString(id), tenant, kind.name()));
	}

	/**
	 * Locks an ordering key until the transaction ends. Events that writers record after
	 * taking the lock are in the order of their commits. You need this only if the
	 * writers of a key do not already lock a common row. Lock several keys in a
	 * consistent order to avoid deadlocks.
	 * @param tenant the events' tenant, or {@code ""} if they have none
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the connection is in autocommit mode
	 */
	public void lockKey(Connection connection, String key, String tenant) throws SQLException {
		Sql.requireTransaction(connection, "the events of a locked key");
		sql.query(connection, "select {schema}.lock_key(?, ?)", key, tenant);
	}

	/**
	 * Closes a {@linkplain NewJob#group group} in the connection's transaction. Once all
	 * its jobs have ended, exactly one event is recorded. Its subject is the group's
	 * name, and its payload has the counts {@code total}, {@code completed},
	 * {@code discarded} and {@code cancelled}. Closing twice changes nothing, and closing
	 * an empty group finishes it.
	 *
	 * <pre>{@code
	 * postrider.enqueueAll(db, files.stream().map(file -> IMPORT.job(file).group("import:42")).toList());
	 * postrider.closeGroup(db, "import:42", IMPORT_FINISHED, "");
	 * }</pre>
	 * @param type the declared type of that event
	 * @param tenant the tenant of the group's jobs, or {@code ""} if they have none
	 * @throws PostriderException of the kind
	 * {@link PostriderException.Kind#UNDECLARED_TYPE UNDECLARED_TYPE} ({@code PR001}) if
	 * the type is not declared; {@link PostriderException.Kind#INVALID INVALID}
	 * ({@code PR002}) if the group was closed with another type, or if it is empty while
	 * an open group of the same name suggests that you forgot the tenant
	 */
	public void closeGroup(Connection connection, String name, EventType<?> type, String tenant) throws SQLException {
		String strictly = "select {schema}.close_group(?, ?, ?) from set_config('postrider.strict', 'on', true)";
		sql.query(connection, strictly, name, type.name(), tenant);
	}

	/**
	 * Cancels the unfinished jobs of a group, which then refuses new ones. The
	 * connection's transaction cancels up to 1,000, and the engine cancels the rest. A
	 * closed group still finishes with its event.
	 * @param tenant the tenant of the group's jobs, or {@code ""} if they have none
	 */
	public Cancellation cancelGroup(Connection connection, String name, String tenant) throws SQLException {
		return cancellation(sql.value(connection, "select {schema}.cancel_group(?, ?)", name, tenant));
	}

	/**
	 * Returns the state of a group and the counts of its jobs, or null if there is no
	 * such group. It reads all the group's jobs, so it takes longer for a large one.
	 * @param tenant the tenant of the group's jobs, or {@code ""} if they have none
	 */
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

	/**
	 * The settings of a {@link Postrider}. Each has a default, and changes this builder.
	 */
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

		/**
		 * Sets the database schema that has Postrider's tables, in 1 to 63 bytes. The
		 * default is the variable {@code POSTRIDER_SCHEMA}, or else {@code postrider}.
		 */
		public Builder schema(String schema) {
			this.schema = schema;
			return this;
		}

		/**
		 * Sets the codec for payloads, arguments and results, such as
		 * {@code new Jackson3Codec(mapper)} for your own mapper. The default is a
		 * {@link Jackson3Codec} if Jackson 3 is on the class path, and otherwise a
		 * {@link Jackson2Codec}.
		 */
		public Builder json(JsonCodec json) {
			this.json = json;
			return this;
		}

		/**
		 * Sets whether to refuse a value that would not arrive as it was sent, such as an
		 * object with a field that the mapper leaves out. The refusal has the kind
		 * {@link PostriderException.Kind#INVALID INVALID}. Otherwise the value is stored,
		 * and the log warns once of each class and field.
		 * <p>
		 * Turn it on in every new application. It is also the default of
		 * {@link Worker.Builder#strict Worker.Builder.strict}. By default it is off,
		 * unless the variable {@code POSTRIDER_STRICT} is {@code 1}, {@code true},
		 * {@code yes} or {@code on}.
		 */
		public Builder strict(boolean isStrict) {
			this.isStrict = isStrict;
			return this;
		}

		/**
		 * Sets where the program {@code postrider} is, and which database it connects to.
		 * Workers, migrations, waits and test helpers start it. The default is
		 * {@link Program#create Program.create}, which uses {@code DATABASE_URL}.
		 */
		public Builder program(Program program) {
			this.program = program;
			return this;
		}

		/**
		 * Sets a source of headers for each event, job and child, such as the current
		 * {@code traceparent}. By default there is none. The supplier runs on the
		 * sender's thread. A header of the {@link NewEvent} or {@link NewJob} itself wins
		 * over one of the same name.
		 */
		public Builder headers(Supplier<Map<String, String>> headers) {
			this.headers = headers;
			return this;
		}

		/**
		 * Returns the instance. It opens no connection and starts no process.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if the schema's name is empty or too long, or if no codec is set and
		 * there is no Jackson
		 */
		public Postrider build() {
			return new Postrider(this);
		}

	}

}
