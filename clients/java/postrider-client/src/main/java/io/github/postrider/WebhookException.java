package io.github.postrider;

/** A webhook is not authentic, or not recent. Answer it with the status 401. */
public final class WebhookException extends Exception {

	WebhookException(String reason) {
		super(reason);
	}

}
