package io.github.postrider;

/** The level of a logger's line in a job's log. */
public enum LogLevel {

	DEBUG, INFO, WARNING, ERROR

}
