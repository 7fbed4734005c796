package compare;

import java.util.List;

import javax.sql.DataSource;

import org.jobrunr.configuration.JobRunr;
import org.jobrunr.configuration.JobRunrConfiguration;
import org.jobrunr.jobs.lambdas.JobRequest;
import org.jobrunr.jobs.lambdas.JobRequestHandler;
import org.jobrunr.scheduling.JobRequestScheduler;
import org.jobrunr.server.BackgroundJobServerConfiguration;
import org.jobrunr.storage.StorageProviderUtils.DatabaseOptions;
import org.jobrunr.storage.sql.postgres.PostgresStorageProvider;
import org.jobrunr.utils.mapper.jackson3.Jackson3JsonMapper;

import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * JobRunr's free edition with job requests, which need no analysis of lambdas. It fetches
 * one job for each free worker, so it gets 100 workers, on 32 connections. It polls every
 * five seconds, as often as it allows.
 */
public final class JobRunrJobs extends Adapter {

	/**
	 * The free edition does not join transactions. Given the application's connection, it
	 * commits that itself, and so does the same work as the others.
	 */
	private final JobRequestScheduler scheduler;

	private JobRunrJobs(DatabaseOptions tables) {
		this.scheduler = configure(new TransactionAwareDataSourceProxy(this.pool), tables).initialize()
			.getJobRequestScheduler();
	}

	public static void main(String[] arguments) throws Exception {
		boolean installs = List.of(arguments).contains("install");
		new JobRunrJobs(installs ? DatabaseOptions.CREATE : DatabaseOptions.NO_VALIDATE).serve(arguments);
	}

	private static JobRunrConfiguration configure(DataSource connections, DatabaseOptions tables) {
		return JobRunr.configure()
			.useJsonMapper(new Jackson3JsonMapper())
			.useStorageProvider(new PostgresStorageProvider(connections, tables));
	}

	@Override
	void install() {
		// The storage provider has created the tables.
	}

	@Override
	void send(Order order) {
		this.scheduler.enqueue(new Ship(order));
	}

	@Override
	void sendBatch(List<Order> orders) {
		this.scheduler.enqueue(orders.stream().map(Ship::new));
	}

	@Override
	void work() throws InterruptedException {
		var server = BackgroundJobServerConfiguration.usingStandardBackgroundJobServerConfiguration();
		if (!USES_DEFAULTS) {
			server.andWorkerCount(Integer.getInteger("threads", 100)).andPollIntervalInSeconds(5);
		}

		DataSource connections = Database.fromEnvironment().pool(USES_DEFAULTS ? 10 : 32);
		var started = configure(connections, DatabaseOptions.NO_VALIDATE).useBackgroundJobServer(server)
			.initialize()
			.getBackgroundJobServer();

		// Its own first fetch comes after a second, which would count in a short drain.
		while (started.isNotReadyToProcessJobs()) {
			Thread.sleep(5);
		}
		started.getJobSteward().run();
	}

	public record Ship(Order order) implements JobRequest {

		@Override
		public Class<Shipping> getJobRequestHandler() {
			return Shipping.class;
		}

	}

	public static final class Shipping implements JobRequestHandler<Ship> {

		@Override
		public void run(Ship request) {
			handle(request.order());
		}

	}

}
