package io.github.postrider;

/** The name of a step that runs children, and the class of their outputs. */
public final class ChildStep<T> {

	final String name;

	final TypeRef<T> output;

	final boolean isDetached;

	private ChildStep(String name, TypeRef<T> output, boolean isDetached) {
		this.name = name;
		this.output = output;
		this.isDetached = isDetached;
	}

	public static <T> ChildStep<T> of(String name, Class<T> output) {
		return of(name, TypeRef.of(output));
	}

	public static <T> ChildStep<T> of(String name, TypeRef<T> output) {
		return new ChildStep<>(name, output, false);
	}

	/** Returns a copy whose children go on if their parent is cancelled. */
	public ChildStep<T> detached() {
		return new ChildStep<>(name, output, true);
	}

}
