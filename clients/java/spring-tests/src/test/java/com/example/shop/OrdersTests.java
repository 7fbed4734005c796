package com.example.shop;

import io.github.postrider.Testing.Run;
import io.github.postrider.spring.test.PostriderTest;
import io.github.postrider.spring.test.PostriderTester;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;

import static org.assertj.core.api.Assertions.assertThat;

@PostriderTest({ Orders.class, Receipts.class })
class OrdersTests {

	@Test
	void anOrderGetsAReceipt(@Autowired Orders orders, @Autowired PostriderTester postrider) {
		orders.place(42);

		assertThat(postrider.recorded(OrderPlaced.class)).containsExactly(new OrderPlaced(42));
		assertThat(postrider.runDue()).extracting(Run::name).containsExactly("receipts");
	}

}
