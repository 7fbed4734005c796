package compare;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerBuilder;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.serializer.Serializer;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * db-scheduler with settings of its own benchmark: lock-and-fetch, 20 threads, and the
 * limits 4 and 20. Each thread has a connection. It polls every 50 ms, and stores JSON.
 */
final class DbScheduler extends Adapter {

	private static final int THREADS = Integer.getInteger("threads", 20);

	/** The documented table, without the index that only priorities use. */
	private static final String TABLE = """
			create table scheduled_tasks (
			  task_name text, task_instance text, task_data bytea, execution_time timestamptz not null,
			  picked boolean not null, picked_by text, last_success timestamptz, last_failure timestamptz,
			  consecutive_failures int, last_heartbeat timestamptz, version bigint not null, priority smallint,
			  primary key (task_name, task_instance));
			create index on scheduled_tasks (execution_time);
			create index on scheduled_tasks (last_heartbeat)""";

	private final OneTimeTask<Order> ship = Tasks.oneTime("ship", Order.class)
		.execute((task, context) -> handle(task.getData()));

	private final SchedulerClient client = SchedulerClient.Builder
		.create(new TransactionAwareDataSourceProxy(this.pool), this.ship)
		.serializer(new JsonSerializer())
		.build();

	public static void main(String[] arguments) throws Exception {
		new DbScheduler().serve(arguments);
	}

	@Override
	void install() {
		this.jdbc.execute(TABLE);
	}

	/** A batch of one saves the query with which the other calls look for the task. */
	@Override
	void send(Order order) {
		sendBatch(List.of(order));
	}

	@Override
	void sendBatch(List<Order> orders) {
		Stream<TaskInstance<?>> tasks = orders.stream()
			.map((order) -> this.ship.instance(Long.toString(order.id()), order));
		this.client.scheduleBatch(tasks.toList(), Instant.now());
	}

	@Override
	void work() {
		DataSource connections = Database.fromEnvironment().pool(USES_DEFAULTS ? 10 : THREADS + 2);
		SchedulerBuilder scheduler = Scheduler.create(connections, this.ship).serializer(new JsonSerializer());
		if (!USES_DEFAULTS) {
			scheduler.threads(THREADS).pollUsingLockAndFetch(4, 20).pollingInterval(Duration.ofMillis(50));
		}
		scheduler.build().start();
	}

	/** Uses Jackson 3, as the other adapters do. */
	private static final class JsonSerializer implements Serializer {

		@Override
		public byte[] serialize(Object data) {
			return JsonMapper.shared().writeValueAsBytes(data);
		}

		@Override
		public <T> T deserialize(Class<T> type, byte[] json) {
			return JsonMapper.shared().readValue(json, type);
		}

	}

}
