package io.github.postrider;

/**
 * A service that gives Postrider its loggers in place of {@link System#getLogger}. The
 * Spring Boot starter provides one.
 */
public interface Loggers {

	System.Logger named(String name);

}
