package com.example.shop;

import java.time.Duration;

import io.github.postrider.Event;
import io.github.postrider.LogEntry;
import io.github.postrider.spring.PostriderWorker;
import io.github.postrider.spring.test.PostriderTest;
import io.github.postrider.spring.test.PostriderTester;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

@PostriderTest
class SliceTests {

	@Autowired
	Orders orders;

	@Autowired
	PostriderTester postrider;

	@Test
	void theSliceHasOnlyHandlersAndNoRunningWorker(ApplicationContext context) {
		assertThat(context.getBeanDefinitionNames()).contains("receipts", "entityManagerFactory")
			.doesNotContain("storefront", "healthEndpoint");
		assertThat(context.getBean(PostriderWorker.class).isRunning()).isFalse();
	}

	@RepeatedTest(2)
	void eachTestBeginsEmptyAndMovesTheTime() {
		this.orders.reserve(7);
		assertThat(this.postrider.enqueued("order.expire", Orders.Expiry.class)).containsExactly(new Orders.Expiry(7));
		assertThat(this.postrider.runDue()).isEmpty();

		this.postrider.advance(Duration.ofDays(1));
		assertThat(this.postrider.runDue()).hasSize(1);
		assertThat(this.postrider.log(this.postrider.enqueued().getFirst().id())).extracting(LogEntry::value)
			.containsExactly("expired");
	}

	@Test
	@Transactional
	void aTransactionalTestSeesItsEventsButCannotRunThem() {
		this.orders.place(7);

		assertThat(this.postrider.recorded()).extracting(Event::subject).containsExactly("order:7");
		assertThatIllegalStateException().isThrownBy(this.postrider::runDue).withMessageContaining("committed");
	}

}
