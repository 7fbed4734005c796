package io.github.postrider;

import org.jspecify.annotations.Nullable;

/** Gives up on the job, whatever attempts it has left. */
public class DiscardException extends RuntimeException {

	public DiscardException(String reason) {
		super(reason);
	}

	public DiscardException(String reason, @Nullable Throwable cause) {
		super(reason, cause);
	}

}
