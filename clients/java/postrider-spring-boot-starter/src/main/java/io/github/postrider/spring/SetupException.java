package io.github.postrider.spring;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.util.ClassUtils;

/** A mistake in the application's code or settings, with advice. */
final class SetupException extends IllegalStateException {

	private final String problem;

	private final String advice;

	SetupException(String problem, String advice) {
		this(problem, advice, null);
	}

	SetupException(Method method, String problem, String advice) {
		this(ClassUtils.getQualifiedMethodName(method) + " " + problem, advice);
	}

	SetupException(String problem, String advice, @Nullable Throwable cause) {
		super(problem + "\n" + advice, cause);
		this.problem = problem;
		this.advice = advice;
	}

	/** Reports the mistake in place of a stack trace. */
	static final class Analyzer extends AbstractFailureAnalyzer<SetupException> {

		@Override
		protected FailureAnalysis analyze(Throwable rootFailure, SetupException cause) {
			return new FailureAnalysis(cause.problem, cause.advice, cause);
		}

	}

}
