package com.example.shop;

import io.github.postrider.spring.PostriderWorker;
import io.github.postrider.spring.test.PostriderTest;
import org.junit.jupiter.api.Test;

import org.springframework.beans.BeanUtils;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.TestContextManager;

import static org.assertj.core.api.Assertions.assertThat;

class CachedContextTests {

	@Test
	void theWorkerOfAnotherContextRestsDuringASliceTest() throws Exception {
		try (ConfigurableApplicationContext other = begin(WithWorker.class)) {
			PostriderWorker worker = other.getBean(PostriderWorker.class);

			assertThat(begin(Slice.class).getBeansOfType(Unscanned.class)).hasSize(1);
			assertThat(worker.isRunning()).isFalse();

			begin(WithWorker.class);
			assertThat(worker.isRunning()).isTrue();
		}
	}

	private static ConfigurableApplicationContext begin(Class<?> testClass) throws Exception {
		TestContextManager manager = new TestContextManager(testClass);
		Object test = BeanUtils.instantiateClass(testClass);
		manager.prepareTestInstance(test);
		manager.beforeTestMethod(test, testClass.getMethod("toString"));
		return (ConfigurableApplicationContext) manager.getTestContext().getApplicationContext();
	}

	@SpringBootTest
	static class WithWorker {

	}

	@PostriderTest(Unscanned.class)
	static class Slice {

	}

	static class Unscanned {

	}

}
