package io.github.postrider;

/** A step cannot be stored. Its work may be done, so that is not its own failure. */
final class UnstorableException extends DiscardException {

	UnstorableException(String reason) {
		super(reason);
	}

	UnstorableException(String step, PostriderException cause) {
		super("step `" + step + "`: " + cause.getMessage(), cause.getCause());
	}

}
