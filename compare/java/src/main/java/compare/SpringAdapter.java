package compare;

import java.util.List;

import javax.sql.DataSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A Spring Boot application that publishes application events and listens to them. Its
 * pool has a connection for each writer, and for each listener that needs one.
 */
final class SpringAdapter extends Adapter {

	/** How many listeners may use the database at once. */
	static final int LISTENERS = Integer.getInteger("threads", 16);

	private final ApplicationContext context;

	private SpringAdapter(ApplicationContext context) {
		super(context.getBean(DataSource.class), context.getBean(TransactionTemplate.class));
		this.context = context;
	}

	static SpringAdapter start(Class<?> application, String... properties) {
		Database database = Database.fromEnvironment();
		return new SpringAdapter(new SpringApplicationBuilder(application).web(WebApplicationType.NONE)
			.properties("spring.main.banner-mode=off")
			.properties("spring.datasource.url=" + database.jdbcUrl())
			.properties("spring.datasource.username=" + database.user())
			.properties("spring.datasource.password=" + database.password())
			.properties("spring.datasource.hikari.maximum-pool-size=" + (WRITERS + LISTENERS))
			.properties(properties)
			.run());
	}

	@Override
	void install() {
		// The context has created the tables.
	}

	@Override
	void send(Order order) {
		this.context.publishEvent(order);
	}

	@Override
	void sendBatch(List<Order> orders) {
		orders.forEach(this::send);
	}

	@Override
	void work() {
		// The listener has started with the context.
	}

}
