package io.github.postrider.spring;

import java.util.List;
import java.util.UUID;

import io.github.postrider.Enqueued;
import io.github.postrider.JsonCodec;
import io.github.postrider.NewEvent;
import io.github.postrider.NewJob;
import org.jspecify.annotations.Nullable;

/** Where a {@link PostriderTemplate} puts events and jobs. */
interface Outbox {

	JsonCodec json();

	UUID record(NewEvent event);

	List<UUID> recordAll(List<NewEvent> events);

	Enqueued enqueue(NewJob job);

	List<Enqueued> enqueueAll(List<NewJob> jobs);

	<T extends @Nullable Object> T execute(PostriderTemplate.Callback<T> callback);

	<T extends @Nullable Object> T query(PostriderTemplate.Callback<T> callback);

}
