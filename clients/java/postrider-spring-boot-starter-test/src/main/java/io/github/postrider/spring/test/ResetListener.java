package io.github.postrider.spring.test;

import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.AbstractTestExecutionListener;
import org.springframework.test.context.transaction.TransactionalTestExecutionListener;

/** Deletes events and jobs before each test that has a {@link PostriderTester}. */
final class ResetListener extends AbstractTestExecutionListener {

	// The reset must precede the test's transaction and its @Sql scripts.
	@Override
	public int getOrder() {
		return TransactionalTestExecutionListener.ORDER - 1;
	}

	@Override
	public void beforeTestMethod(TestContext test) {
		if (TestContextAnnotationUtils.hasAnnotation(test.getTestClass(), AutoConfigurePostriderTester.class)) {
			test.getApplicationContext().getBean(PostriderTester.class).reset();
		}
	}

}
