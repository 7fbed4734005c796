package com.example.shop;

import io.github.postrider.spring.test.AutoConfigurePostriderTester;
import io.github.postrider.spring.test.PostriderTester;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

@SpringBootTest
@AutoConfigurePostriderTester
class WholeApplicationTests {

	@Test
	void theTesterWorksBesideEveryAutoConfiguration(@Autowired Orders orders, @Autowired PostriderTester postrider,
			ApplicationContext context) {
		orders.place(42);

		assertThat(postrider.runDue()).hasSize(1);
		assertThat(context.getBeanDefinitionNames()).contains("storefront", "postriderHealthIndicator");
	}

}
