package io.github.postrider.spring;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.kafka.listener.BatchListenerFailedException;

/** A call of a batch listener, which can be repeated with a part of its records. */
final class KafkaBatch {

	private final ProxyMethodInvocation invocation;

	private final List<ConsumerRecord<?, ?>> records = new ArrayList<>();

	KafkaBatch(ProxyMethodInvocation invocation, Iterable<?> records) {
		this.invocation = invocation;
		records.forEach((record) -> this.records.add((ConsumerRecord<?, ?>) record));

		if (Arrays.stream(invocation.getArguments())
			.anyMatch((argument) -> argument instanceof List<?> list && list.size() != size())) {
			throw new SetupException(invocation.getMethod(), "got a list that does not match its container's records.",
					"Let the filter remove records from the list that it is given.");
		}
	}

	/** Refuses a method with a parameter from which records cannot be removed. */
	static void requireLists(Method method) {
		List<Class<?>> types = List.of(method.getParameterTypes());
		boolean hasRecords = types.contains(List.class) || types.contains(ConsumerRecords.class);

		if (!hasRecords
				|| !Set.of(List.class, ConsumerRecords.class, Consumer.class, String.class).containsAll(types)) {
			throw new SetupException(method, "gets batches in a form from which the inbox cannot remove duplicates.",
					"Take the payloads, records or messages as a List, and each header as another.");
		}
	}

	int size() {
		return this.records.size();
	}

	ConsumerRecord<?, ?> get(int index) {
		return this.records.get(index);
	}

	/**
	 * Returns the call with only these records, in the payloads and in each list of
	 * headers.
	 */
	MethodInvocation callWith(List<Integer> indexes) {
		@Nullable Object[] arguments = this.invocation.getArguments().clone();
		for (int position = 0; position < arguments.length; position++) {
			if (arguments[position] instanceof List<?> list) {
				List<?> all = new ArrayList<>(list);
				arguments[position] = new ArrayList<>(indexes.stream().map(all::get).toList());
			}
			else if (arguments[position] instanceof ConsumerRecords<?, ?>) {
				arguments[position] = pollOf(indexes);
			}
		}
		return this.invocation.invocableClone(arguments);
	}

	/**
	 * Returns the index of the record that a failure blames, or throws the failure if it
	 * blames none.
	 * @param failure what the call threw
	 * @param passed the indexes of the records that the listener got
	 * @param end the number of records that were tried
	 */
	int blamedIndex(Exception failure, List<Integer> passed, int end) throws Exception {
		Throwable cause = failure;
		while (cause != null && !(cause instanceof BatchListenerFailedException)) {
			cause = cause.getCause();
		}
		if (!(cause instanceof BatchListenerFailedException blame)) {
			throw failure;
		}

		ConsumerRecord<?, ?> record = blame.getRecord();
		if (record == null && blame.getIndex() >= 0 && blame.getIndex() < passed.size()) {
			return passed.get(blame.getIndex());
		}
		for (int index = 0; record != null && index < end; index++) {
			if (get(index).offset() == record.offset() && partition(get(index)).equals(partition(record))) {
				return index;
			}
		}

		// As a cause, the blame would make Spring Kafka skip records that were rolled
		// back.
		IllegalStateException unplaced = new IllegalStateException("The listener blamed a record that it did not get");
		unplaced.addSuppressed(failure);
		throw unplaced;
	}

	// The constructor that replaces this one is missing in the Kafka client of Spring
	// Boot 3.
	@SuppressWarnings({ "unchecked", "removal" })
	private ConsumerRecords<Object, Object> pollOf(List<Integer> indexes) {
		Map<TopicPartition, List<ConsumerRecord<Object, Object>>> partitions = new LinkedHashMap<>();
		for (int index : indexes) {
			partitions.computeIfAbsent(partition(get(index)), (_) -> new ArrayList<>())
				.add((ConsumerRecord<Object, Object>) get(index));
		}
		return new ConsumerRecords<>(partitions);
	}

	private static TopicPartition partition(ConsumerRecord<?, ?> record) {
		return new TopicPartition(record.topic(), record.partition());
	}

}
