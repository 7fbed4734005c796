package io.github.postrider;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * One pass over a job's log. It asks for a page only when the last is used up, so a slow
 * reader piles nothing up, and one that leaves its loop has nothing to close.
 */
final class LogReader implements Iterator<LogEntry> {

	private final JobHandle job;

	private final Queue<LogEntry> page = new ArrayDeque<>();

	private int lastNumber;

	private boolean isLastPage;

	private volatile @Nullable CompletableFuture<JsonFields> awaited;

	LogReader(JobHandle job, int after) {
		this.job = job;
		this.lastNumber = after;
	}

	@Override
	public boolean hasNext() {
		while (page.isEmpty() && !isLastPage) {
			take(Replies.await(job.askEntries(lastNumber)));
		}
		return !page.isEmpty();
	}

	@Override
	public LogEntry next() {
		if (!hasNext()) {
			throw new NoSuchElementException("the log of " + job + " has ended");
		}
		return page.remove();
	}

	/** Gives all entries to the listener, without a thread while there is none. */
	CompletableFuture<@Nullable Void> feed(Consumer<LogEntry> listener) {
		CompletableFuture<@Nullable Void> outcome = new CompletableFuture<>();
		var _ = outcome.whenComplete((_, _) -> giveUp());

		feedNextPage(listener, outcome);
		return outcome;
	}

	private void feedNextPage(Consumer<LogEntry> listener, CompletableFuture<@Nullable Void> outcome) {
		CompletableFuture<JsonFields> reply = job.askEntries(lastNumber);
		awaited = reply;
		if (outcome.isDone()) {
			// It has ended just now, and may have seen only the request before this one.
			giveUp();
		}

		Replies.then(reply, outcome, (fields) -> {
			take(fields);
			while (!page.isEmpty() && !outcome.isDone()) {
				listener.accept(page.remove());
			}

			if (isLastPage) {
				outcome.complete(null);
			}
			else if (!outcome.isDone()) {
				feedNextPage(listener, outcome);
			}
		});
	}

	private void giveUp() {
		CompletableFuture<JsonFields> reply = awaited;
		if (reply != null) {
			reply.cancel(false);
		}
	}

	private void take(JsonFields reply) {
		for (LogEntry entry : job.entriesIn(reply)) {
			page.add(entry);
			lastNumber = entry.number();
		}
		isLastPage = reply.flag("is_last");
	}

}
