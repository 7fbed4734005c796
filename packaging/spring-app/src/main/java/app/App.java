package app;

import java.util.concurrent.CountDownLatch;

import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderTemplate;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs one job with the packaged libraries and program, for the installation test. */
@SpringBootApplication
public class App {

	private static final CountDownLatch greeted = new CountDownLatch(1);

	public static void main(String[] arguments) throws InterruptedException {
		try (var context = SpringApplication.run(App.class, arguments)) {
			var postrider = context.getBean(PostriderTemplate.class);
			var transactions = context.getBean(TransactionTemplate.class);
			transactions.execute((status) -> postrider.enqueue("guest.greet", new Guest("Ada")));
			greeted.await();
		}
	}

	@PostriderJob("guest.greet")
	void greet(Guest guest) {
		System.out.println("Hello, " + guest.name());
		greeted.countDown();
	}

	record Guest(String name) {
	}

}
