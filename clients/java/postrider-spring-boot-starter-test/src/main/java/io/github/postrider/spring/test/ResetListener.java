package io.github.postrider.spring.test;

import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;

import io.github.postrider.spring.PostriderWorker;

import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.AbstractTestExecutionListener;
import org.springframework.test.context.transaction.TransactionalTestExecutionListener;

/**
 * Deletes events and jobs before each test that has a {@link PostriderTester}. It also
 * stops the workers of other cached contexts, which would take that test's jobs, until
 * they are used again.
 */
final class ResetListener extends AbstractTestExecutionListener {

	/** The workers of other tests, and whether this class has stopped each. */
	private static final Map<PostriderWorker, Boolean> WAS_STOPPED = Collections.synchronizedMap(new WeakHashMap<>());

	// The reset must precede the test's transaction and its @Sql scripts.
	@Override
	public int getOrder() {
		return TransactionalTestExecutionListener.ORDER - 1;
	}

	@Override
	public void beforeTestMethod(TestContext test) {
		if (TestContextAnnotationUtils.hasAnnotation(test.getTestClass(), AutoConfigurePostriderTester.class)) {
			WAS_STOPPED.replaceAll(ResetListener::pause);
			test.getApplicationContext().getBean(PostriderTester.class).reset();
		}
		else if (test.hasApplicationContext()) {
			test.getApplicationContext()
				.getBeansOfType(PostriderWorker.class, false, false)
				.values()
				.forEach(ResetListener::resume);
		}
	}

	private static void resume(PostriderWorker worker) {
		if (Boolean.TRUE.equals(WAS_STOPPED.put(worker, false))) {
			worker.start();
		}
	}

	private static boolean pause(PostriderWorker worker, boolean wasStopped) {
		boolean wasRunning = worker.isRunning();
		worker.stop();
		return wasStopped || wasRunning;
	}

}
