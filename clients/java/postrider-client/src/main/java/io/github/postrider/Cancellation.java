package io.github.postrider;

/** The result of cancelling a job or a group. A running job is asked to stop. */
public enum Cancellation {

	CANCELLED, ASKED_TO_STOP, ALREADY_FINISHED, NOT_FOUND

}
