package compare;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.modulith.events.ApplicationModuleListener;

/**
 * Spring Modulith's JDBC registry, with 16 threads for its listener. It keeps completed
 * publications, as it does by default.
 */
@EnableAutoConfiguration
class SpringModulith {

	public static void main(String[] arguments) throws Exception {
		String threads = "spring.task.execution.pool.core-size=" + SpringAdapter.LISTENERS;
		SpringAdapter.start(SpringModulith.class, threads).serve(arguments);
	}

	@ApplicationModuleListener
	public void on(Order order) {
		Adapter.handle(order);
	}

}
