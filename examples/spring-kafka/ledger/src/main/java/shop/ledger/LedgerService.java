package shop.ledger;

import org.apache.kafka.clients.admin.NewTopic;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.converter.StringJacksonJsonMessageConverter;
import org.springframework.util.backoff.FixedBackOff;

@SpringBootApplication
public class LedgerService {

	public static void main(String[] arguments) {
		SpringApplication.run(LedgerService.class, arguments);
	}

	@Bean
	NewTopic topic(@Value("${ledger.topic}") String name) {
		return TopicBuilder.name(name).partitions(3).build();
	}

	@Bean
	StringJacksonJsonMessageConverter converter() {
		return new StringJacksonJsonMessageConverter();
	}

	/**
	 * By default, Spring skips a record after ten failures, which would lose orders while
	 * the database is down. A record that cannot be parsed is still logged and skipped.
	 */
	@Bean
	DefaultErrorHandler errorHandler() {
		return new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
	}

}
