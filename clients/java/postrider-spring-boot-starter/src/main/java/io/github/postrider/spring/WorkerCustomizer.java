package io.github.postrider.spring;

import io.github.postrider.Worker;

/** A bean that adds types, handlers, interceptors or options to the worker. */
@FunctionalInterface
public interface WorkerCustomizer {

	/**
	 * Changes the builder, which already has the properties and the annotated methods.
	 */
	void customize(Worker.Builder worker);

}
