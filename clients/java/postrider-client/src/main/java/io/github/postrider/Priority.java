package io.github.postrider;

/** The priority of a job within its queue. */
public enum Priority {

	HIGH, NORMAL, LOW, BULK

}
