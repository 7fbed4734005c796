package io.github.postrider;

/** Work without a result. */
@FunctionalInterface
public interface Action {

	void run() throws Exception;

}
