package agency;

import java.time.Duration;
import java.util.List;

import io.github.postrider.Job;
import io.github.postrider.NewJob;
import io.github.postrider.Program;
import io.github.postrider.RunReport;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.PostriderTemplate;
import io.github.postrider.spring.PostriderWorker;
import io.github.postrider.spring.RecordedEvent;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/**
 * A travel agency written against the Spring Boot starter: events, listeners and a job, in a single
 * run. Needs `postrider` on the PATH, and DATABASE_URL.
 */
@SpringBootApplication(proxyBeanMethods = false)
public class SpringAgency {

	@RecordedEvent(type = "room.booked", subject = "room:#{number}")
	public record RoomBooked(long number) {
	}

	@Component
	public static class Rooms {

		private final JdbcTemplate jdbc;

		private final ApplicationEventPublisher events;

		private final PostriderTemplate postrider;

		public Rooms(JdbcTemplate jdbc, ApplicationEventPublisher events, PostriderTemplate postrider) {
			this.jdbc = jdbc;
			this.events = events;
			this.postrider = postrider;
		}

		@Transactional
		public void book(long number) {
			this.events.publishEvent(new RoomBooked(number));
			if (number == 0) {
				throw new IllegalArgumentException("no such room");
			}
		}

		@PostriderListener("receipts")
		@Transactional
		public void writeReceipt(RoomBooked room) {
			this.jdbc.update("insert into note values (?)", "receipt " + room.number());
			this.postrider.enqueue(NewJob.of("room.clean", room).header("locale", "de"));
		}

		@PostriderListener(value = "statistics", batch = 10)
		@Transactional
		public void count(List<RoomBooked> rooms) {
			rooms.forEach((room) -> this.jdbc.update("insert into note values (?)", "counted " + room.number()));
		}

		@PostriderJob(value = "room.clean", queue = "staff", maxAttempts = 3)
		public void clean(Job<RoomBooked> job) throws Exception {
			String note = "cleaned " + job.arguments().number() + " in " + job.headers().get("locale");
			job.step("clean", () -> this.jdbc.update("insert into note values (?)", note));
		}

	}

	public static void main(String[] arguments) {
		String[] settings = { "--spring.datasource.url=" + Program.create().jdbcUrl(), "--spring.main.banner-mode=off",
				"--logging.level.root=off", "--postrider.worker.auto-startup=false",
				"--postrider.worker.concurrency=2", "--postrider.worker.grace=60s" };

		try (ConfigurableApplicationContext context = SpringApplication.run(SpringAgency.class, settings)) {
			JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
			jdbc.execute("create table note (text text)");
			for (long number : new long[] { 1, 0, 2 }) {
				try {
					context.getBean(Rooms.class).book(number);
				}
				catch (IllegalArgumentException refusal) {
					System.out.println(refusal.getMessage());
				}
			}

			RunReport report = context.getBean(PostriderWorker.class).runOnce(Duration.ofMinutes(4));
			System.out.println(report.isFinished() + " " + report.fannedOut() + " " + report.failed());
			jdbc.queryForList("select text from note order by 1", String.class).forEach(System.out::println);
		}
	}

}
