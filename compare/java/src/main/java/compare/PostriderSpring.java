package compare;

import java.util.List;

import io.github.postrider.spring.PostriderListener;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.transaction.annotation.Transactional;

/**
 * Postrider's starter, with batches of 500 and a concurrency of 1,000. The listener is
 * still called for each event. With the argument {@code transactional}, 16 listeners
 * complete each delivery in a transaction of its own.
 */
final class PostriderSpring {

	private PostriderSpring() {
	}

	public static void main(String[] arguments) throws Exception {
		boolean isTransactional = List.of(arguments).contains("transactional");
		Class<?> application = isTransactional ? ExactlyOnce.class : AtLeastOnce.class;
		int concurrency = isTransactional ? SpringAdapter.LISTENERS : 1000;
		SpringAdapter.start(application, "postrider.worker.concurrency=" + concurrency).serve(arguments);
	}

	@EnableAutoConfiguration
	static class AtLeastOnce {

		@PostriderListener(value = "shipping", batch = 500)
		public void on(Order order) {
			Adapter.handle(order);
		}

	}

	@EnableAutoConfiguration
	static class ExactlyOnce {

		@PostriderListener("shipping")
		@Transactional
		public void on(Order order) {
			Adapter.handle(order);
		}

	}

}
