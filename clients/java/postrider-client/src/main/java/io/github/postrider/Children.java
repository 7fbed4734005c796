package io.github.postrider;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.IntFunction;

import org.jspecify.annotations.Nullable;

/**
 * The results of children in order. They are read a page at a time, until the handler
 * ends.
 */
public final class Children<T> implements Iterable<Children.Result<T>> {

	private final int size;

	private final int failed;

	private final IntFunction<List<Result<T>>> pageFrom;

	Children(int size, int failed, IntFunction<List<Result<T>>> pageFrom) {
		this.size = size;
		this.failed = failed;
		this.pageFrom = pageFrom;
	}

	public int size() {
		return size;
	}

	/** Returns how many children were discarded or cancelled. */
	public int failed() {
		return failed;
	}

	/** Returns all outputs, or throws the first {@link ChildFailedException}. */
	public List<@Nullable T> outputs() {
		List<@Nullable T> outputs = new ArrayList<>(size);
		for (Result<T> result : this) {
			ChildFailedException failure = result.failure();
			if (failure != null) {
				throw failure;
			}
			outputs.add(result.output());
		}
		return outputs;
	}

	@Override
	public Iterator<Result<T>> iterator() {
		return new Iterator<>() {
			private Iterator<Result<T>> page = Collections.emptyIterator();

			private int index;

			@Override
			public boolean hasNext() {
				return index < size;
			}

			@Override
			public Result<T> next() {
				if (!hasNext()) {
					throw new NoSuchElementException();
				}
				if (!page.hasNext()) {
					page = pageFrom.apply(index).iterator();
				}
				index++;
				return page.next();
			}
		};
	}

	/** The output or the failure of one child. */
	public record Result<T>(long jobId, @Nullable T output, @Nullable ChildFailedException failure) {
	}

}
