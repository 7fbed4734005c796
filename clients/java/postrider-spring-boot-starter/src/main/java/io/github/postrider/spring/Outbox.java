package io.github.postrider.spring;

import java.util.List;
import java.util.UUID;

import io.github.postrider.Enqueued;
import io.github.postrider.JobHandle;
import io.github.postrider.JobKind;
import io.github.postrider.JsonCodec;
import io.github.postrider.NewEvent;
import io.github.postrider.NewJob;
import io.github.postrider.NewSchedule;
import io.github.postrider.Schedule;
import org.jspecify.annotations.Nullable;

/** Where a {@link PostriderTemplate} puts events, jobs and schedules. */
interface Outbox {

	JsonCodec json();

	UUID record(NewEvent event);

	List<UUID> recordAll(List<NewEvent> events);

	Enqueued enqueue(NewJob job);

	List<Enqueued> enqueueAll(List<NewJob> jobs);

	JobHandle job(JobKind<?> kind, long id);

	@Nullable Long findJob(JobKind<?> kind, String key, String tenant);

	Schedule.Change setSchedule(NewSchedule schedule);

	boolean deleteSchedule(JobKind<?> kind, String key, String tenant);

	<A> List<Schedule<A>> schedules(JobKind<A> kind, String tenant);

	<T extends @Nullable Object> T execute(PostriderTemplate.Callback<T> callback);

	<T extends @Nullable Object> T query(PostriderTemplate.Callback<T> callback);

}
