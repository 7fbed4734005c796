package compare;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

import javax.sql.DataSource;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A system under test, with the commands that {@code compare/README.md} describes. Every
 * system gets its connections from HikariCP, and its transactions from Spring.
 */
abstract class Adapter {

	/**
	 * Whether the system runs with its default settings, and not those for throughput.
	 */
	static final boolean USES_DEFAULTS = "default".equals(System.getenv("SETTINGS"));

	/** The most connections that the driver asks for in {@code write}. */
	static final int WRITERS = 16;

	private static final Duration WARM_UP = Duration.ofMillis(500);

	private static final AtomicLong handled = new AtomicLong();

	private static volatile boolean isTracing;

	final DataSource pool;

	final JdbcTemplate jdbc;

	final TransactionTemplate transactions;

	Adapter() {
		this(Database.fromEnvironment().pool(WRITERS));
	}

	private Adapter(DataSource pool) {
		this(pool, new TransactionTemplate(new JdbcTransactionManager(pool)));
	}

	Adapter(DataSource pool, TransactionTemplate transactions) {
		this.pool = pool;
		this.jdbc = new JdbcTemplate(pool);
		this.transactions = transactions;
	}

	/** Creates the system's tables. */
	abstract void install();

	/** Adds one job within the open transaction. */
	abstract void send(Order order);

	/** Adds jobs within the open transaction, in the fastest documented way. */
	abstract void sendBatch(List<Order> orders);

	/** Starts a worker in the background that calls {@link #handle} for each job. */
	abstract void work() throws Exception;

	/** The handler of every job. */
	static void handle(Order order) {
		Objects.requireNonNull(order.note(), "the payload has not arrived");
		handled.incrementAndGet();
		if (isTracing) {
			System.out.println("handled");
		}
	}

	/** Installs the system if {@code install} is an argument, or answers commands. */
	final void serve(String[] arguments) throws Exception {
		// The systems' threads would keep a failed adapter alive.
		Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
			error.printStackTrace();
			Runtime.getRuntime().halt(1);
		});

		if (List.of(arguments).contains("install")) {
			install();
		}
		else {
			answerCommands();
		}
		System.exit(0);
	}

	private void answerCommands() throws Exception {
		this.pool.getConnection().close();
		System.out.println(0);

		BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
		for (String line = input.readLine(); line != null; line = input.readLine()) {
			System.out.println(answer(line.split(" ", -1)));
		}
	}

	/** Runs a command, and returns its answer. */
	double answer(String[] words) throws Exception {
		double answer = 0;
		switch (words[0]) {
			case "write" ->
				answer = write(words[1].equals("job"), Integer.parseInt(words[2]), Double.parseDouble(words[3]));
			case "send" -> transact(Order.next(), true);
			case "batch" -> {
				List<Order> orders = Order.next(Integer.parseInt(words[1]));
				this.transactions.executeWithoutResult((status) -> sendBatch(orders));
			}
			case "work" -> work();
			case "trace" -> isTracing = true;
			case "count" -> answer = handled.doubleValue();
			default -> throw new IllegalArgumentException("unknown command " + words[0]);
		}
		return answer;
	}

	/** Commits a business row with a job, or with a bare insert of the same payload. */
	final void transact(Order order, boolean withJob) {
		this.transactions.executeWithoutResult((status) -> {
			this.jdbc.update("insert into orders (customer) values (?)", order.customer());
			if (withJob) {
				send(order);
			}
			else {
				this.jdbc.update("insert into bare (payload) values (?::jsonb)", order.toJson());
			}
		});
	}

	/**
	 * Repeats the transaction on several threads, and returns transactions per second.
	 */
	private double write(boolean withJob, int connections, double seconds) throws Exception {
		long start = System.nanoTime() + WARM_UP.toNanos();
		Callable<Integer> writer = () -> {
			int count = 0;
			while (secondsSince(start) < seconds) {
				transact(Order.next(), withJob);
				count += (secondsSince(start) >= 0) ? 1 : 0;
			}
			return count;
		};

		ExecutorService threads = Executors.newFixedThreadPool(connections);
		int total = 0;
		for (Future<Integer> count : threads.invokeAll(Collections.nCopies(connections, writer))) {
			total += count.get();
		}
		threads.shutdown();

		return total / secondsSince(start);
	}

	private static double secondsSince(long start) {
		return (System.nanoTime() - start) / 1e9;
	}

}
