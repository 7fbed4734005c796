package io.github.postrider;

/** The server and the user that a password is needed for. */
public record DatabaseLogin(String host, int port, String user) {
}
