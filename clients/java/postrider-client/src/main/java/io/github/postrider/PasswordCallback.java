package io.github.postrider;

/**
 * Gives the engine the password for new connections, such as a token of a cloud's login
 * service. It runs on a thread of its own, and may take 20 seconds.
 */
@FunctionalInterface
public interface PasswordCallback {

	String password(DatabaseLogin login) throws Exception;

}
