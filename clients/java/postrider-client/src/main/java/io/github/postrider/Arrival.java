package io.github.postrider;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

/**
 * Compares a value with the copy that was read from its JSON, field by field. A class's
 * own {@code equals} would not do: that of an entity looks only at its id.
 */
final class Arrival {

	/** Deeper parts are not judged. The JSON itself has no more levels. */
	private static final int DEPTH_MAX = 500;

	/** Limits the search for the copies of a set's elements, which is quadratic. */
	private static final int TRIALS_MAX = 100_000;

	private static final String FILL = "let the mapper write and fill it, as by @JsonProperty, a setter or a record, "
			+ "or leave it out with @JsonIgnore or transient";

	private final JsonCodec codec;

	private final ClassFields fields;

	private final List<Loss> losses = new ArrayList<>();

	/** The pairs that have been compared, so that a cycle ends. */
	private final Set<Pair> seen = new HashSet<>();

	/** The same pairs in order, so that a trial can forget its own. */
	private final List<Pair> trail = new ArrayList<>();

	private int trials;

	private Arrival(JsonCodec codec, ClassFields fields) {
		this.codec = codec;
		this.fields = fields;
	}

	/** Returns the parts of a value that differ in its copy. */
	static List<Loss> losses(String name, Object sent, @Nullable Object arrived, JsonCodec codec, ClassFields fields) {
		Arrival arrival = new Arrival(codec, fields);
		try {
			arrival.compare(sent, arrived, new Place(null, name, null, 0), Set.of());
		}
		catch (RuntimeException | StackOverflowError unjudged) {
			// The application's collections and `equals` may throw, and that is no loss.
			return List.of();
		}
		return arrival.losses;
	}

	/** {@code omitted} has the fields that the value's holder leaves out on purpose. */
	@SuppressWarnings("ReferenceEquality") // An application's `equals` may ignore fields.
	private void compare(@Nullable Object given, @Nullable Object arrived, Place place, Set<String> omitted) {
		if (given == arrived || place.depth > DEPTH_MAX) {
			return;
		}
		if (given == null) {
			if (!isEmpty(arrived)) {
				lose(place, "is null, and would arrive with a value; let the mapper write null");
			}
			return;
		}
		if (LazyEntities.isUnloaded(given)) {
			lose(place, "is not loaded, and would not arrive; fetch it first, or mark it with @JsonIgnore");
			return;
		}

		Object sent = LazyEntities.unproxied(given);
		if (arrived == null) {
			// JSON has one null for an absent value and an empty Optional.
			if (!Optional.empty().equals(sent)) {
				lose(place, "would arrive as null; " + FILL);
			}
		}
		else if (PlatformValues.isScalar(sent)) {
			compareScalars(sent, arrived, place);
		}
		else if (isNew(new Pair(sent, arrived))) {
			compareParts(sent, arrived, place, omitted);
		}
	}

	private void compareScalars(Object sent, Object arrived, Place place) {
		if (!PlatformValues.isSame(sent, arrived) && !PlatformValues.isConverted(sent, arrived)) {
			lose(place,
					PlatformValues.describeChange(sent, arrived).orElse("would arrive with another value; " + FILL));
		}
	}

	private void compareParts(Object sent, Object arrived, Place place, Set<String> omitted) {
		if (sent instanceof Map<?, ?> map && arrived instanceof Map<?, ?> copy) {
			compareUnordered(entries(map), entries(copy), place, omitted);
		}
		else if (sent instanceof Map.Entry<?, ?> entry && arrived instanceof Map.Entry<?, ?> copy) {
			compare(entry.getKey(), copy.getKey(), place, omitted);
			compare(entry.getValue(), copy.getValue(), place, omitted);
		}
		else if (isSequence(sent) && isSequence(arrived)) {
			compareSequences(sent, arrived, place, omitted);
		}
		else if (sent instanceof Optional<?> || sent instanceof AtomicReference<?>) {
			compare(content(sent), content(arrived), place, omitted);
		}
		else if (sent.getClass().equals(arrived.getClass())) {
			compareFields(sent, arrived, place, omitted);
		}
		else if (PlatformValues.isPlainJson(arrived)) {
			compareUntyped(sent, arrived, place, omitted);
		}
		else if (!PlatformValues.isPlainJson(sent)) {
			lose(place, otherClass(sent, arrived));
		}

		if (sent.getClass().equals(arrived.getClass()) && PlatformValues.extendsCollection(sent.getClass())) {
			compareFields(sent, arrived, place, omitted);
		}
	}

	private void compareFields(Object sent, Object arrived, Place place, Set<String> omitted) {
		for (ClassFields.Member member : fields.of(sent.getClass())) {
			if (!omitted.contains(member.name())) {
				compare(member.read(sent), member.read(arrived), place.inside(member.field()), member.omittedInside());
			}
		}
	}

	/**
	 * Where no class is declared, plain JSON is what was asked for. But a reader may take
	 * the object's own class, so the object must survive as that, if it can be read.
	 */
	private void compareUntyped(Object sent, Object plain, Place place, Set<String> omitted) {
		List<ClassFields.Member> members = fields.of(sent.getClass());
		if (members.isEmpty()) {
			return;
		}

		Object copy;
		try {
			copy = codec.read(codec.write(plain), sent.getClass());
		}
		catch (Exception onlyWritable) {
			copy = null;
		}

		if (copy != null && copy.getClass().equals(sent.getClass())) {
			compareFields(sent, copy, place, omitted);
		}
		else if (plain.equals(Map.of())) {
			members.stream()
				.filter((member) -> !omitted.contains(member.name()) && !isEmpty(member.read(sent)))
				.forEach((member) -> lose(place.inside(member.field()), "would not be written; " + FILL));
		}
	}

	private void compareSequences(Object sent, Object arrived, Place place, Set<String> omitted) {
		if (sent instanceof byte[] bytes && arrived instanceof byte[] copy && Arrays.equals(bytes, copy)) {
			return;
		}

		List<?> elements = elements(sent);
		List<?> copies = elements(arrived);
		if (!(arrived instanceof List<?>) && arrived instanceof Collection<?> && !(arrived instanceof Deque<?>)) {
			compareUnordered(elements, copies, place, omitted);
		}
		else if (hasSameSize(elements, copies, place)) {
			for (int index = 0; index < elements.size(); index++) {
				compare(elements.get(index), copies.get(index), place.element(), omitted);
			}
		}
	}

	private void compareUnordered(List<?> elements, List<?> copies, Place place, Set<String> omitted) {
		if (!hasSameSize(elements, copies, place)) {
			return;
		}

		Map<@Nullable Object, Object> byKey = new HashMap<>();
		List<@Nullable Object> others = new ArrayList<>();
		for (Object copy : copies) {
			if (copy == null || byKey.putIfAbsent(keyOf(copy), copy) != null) {
				others.add(copy);
			}
		}

		List<@Nullable Object> unmatched = new ArrayList<>();
		for (Object element : elements) {
			Object copy = byKey.remove(keyOf(element));
			if (copy != null) {
				compare(element, copy, place.element(), omitted);
			}
			else {
				unmatched.add(element);
			}
		}

		others.addAll(byKey.values());
		for (Object element : unmatched) {
			if (trials < TRIALS_MAX) {
				Object copy = others.remove(closest(element, others, place, omitted));
				compare(element, copy, place.element(), omitted);
			}
		}
	}

	/** Returns the index of the candidate that differs least from the element. */
	private int closest(@Nullable Object element, List<?> candidates, Place place, Set<String> omitted) {
		int best = 0;
		int fewest = Integer.MAX_VALUE;

		int index = 0;
		for (Object candidate : candidates) {
			int differences = countLosses(element, candidate, place, omitted);
			if (differences == 0) {
				return index;
			}
			if (differences < fewest) {
				best = index;
				fewest = differences;
			}
			index++;
		}
		return best;
	}

	private int countLosses(@Nullable Object sent, @Nullable Object arrived, Place place, Set<String> omitted) {
		int earlierLosses = losses.size();
		int earlierPairs = trail.size();
		trials++;

		compare(sent, arrived, place.element(), omitted);
		int count = losses.size() - earlierLosses;

		losses.subList(earlierLosses, losses.size()).clear();
		List<Pair> tried = trail.subList(earlierPairs, trail.size());
		tried.forEach(seen::remove);
		tried.clear();
		return count;
	}

	private boolean hasSameSize(List<?> elements, List<?> copies, Place place) {
		if (elements.size() != copies.size()) {
			lose(place, "would arrive with " + ((copies.size() < elements.size()) ? "fewer" : "more") + " elements; "
					+ FILL);
		}
		return elements.size() == copies.size();
	}

	private boolean isNew(Pair pair) {
		return seen.add(pair) && trail.add(pair);
	}

	private void lose(Place place, String problem) {
		losses.add(new Loss(place, problem));
	}

	static String otherClass(Object sent, Object arrived) {
		String advice = arrived.getClass().isInstance(sent) ? "send that class, or let the mapper write the subtype"
				: "send that class";
		return "is a " + sent.getClass().getName() + ", which would arrive as a " + arrived.getClass().getName() + "; "
				+ advice;
	}

	private static @Nullable Object keyOf(@Nullable Object element) {
		Object key = (element instanceof Map.Entry<?, ?> entry) ? entry.getKey() : element;
		return (key != null) ? PlatformValues.comparable(key) : null;
	}

	/** A mapper may leave out null, and {@code get} then has the same answer. */
	private static List<?> entries(Map<?, ?> map) {
		return map.entrySet().stream().filter((entry) -> entry.getValue() != null).toList();
	}

	private static boolean isSequence(Object value) {
		return value instanceof Collection<?> || value.getClass().isArray();
	}

	private static List<?> elements(Object sequence) {
		if (sequence instanceof Collection<?> collection) {
			return Collections.unmodifiableList(new ArrayList<>(collection));
		}
		return IntStream.range(0, Array.getLength(sequence)).mapToObj((index) -> Array.get(sequence, index)).toList();
	}

	private static @Nullable Object content(@Nullable Object value) {
		return switch (value) {
			case Optional<?> optional -> optional.orElse(null);
			case AtomicReference<?> reference -> reference.get();
			case null, default -> value;
		};
	}

	private static boolean isEmpty(@Nullable Object value) {
		if (value == null || LazyEntities.isUnloaded(value)) {
			return value == null;
		}
		return content(value) == null || (value instanceof Collection<?> elements && elements.isEmpty())
				|| (value instanceof Map<?, ?> map && map.isEmpty()) || PlatformValues.isNullOfTree(value);
	}

	/** A part that would not arrive. Its text has no values, which may be secret. */
	record Loss(Place place, String problem) {

		/** Names the class and field, wherever in a value they are. */
		String key() {
			Field field = place.field;
			return (field != null) ? field.toString() : toString();
		}

		@Override
		public String toString() {
			Field field = place.field;
			String owner = (field != null) ? " (in " + field.getDeclaringClass().getName() + ")" : "";
			String path = place.path().replaceFirst("^\\.", "");
			return place.root() + ": " + (path.isEmpty() ? "" : path + owner + " ") + problem;
		}

	}

	/** The path to a part. {@code field} is the last one on that path. */
	record Place(@Nullable Place parent, String step, @Nullable Field field, int depth) {

		Place inside(Field inner) {
			return new Place(this, "." + inner.getName(), inner, depth + 1);
		}

		Place element() {
			return new Place(this, "[]", field, depth + 1);
		}

		String root() {
			return (parent != null) ? parent.root() : step;
		}

		String path() {
			return (parent != null) ? parent.path() + step : "";
		}

	}

	private record Pair(Object sent, Object arrived) {

		@Override
		@SuppressWarnings("ReferenceEquality") // Cycles are found by identity.
		public boolean equals(@Nullable Object other) {
			return other instanceof Pair pair && sent == pair.sent && arrived == pair.arrived;
		}

		@Override
		public int hashCode() {
			return System.identityHashCode(sent) * 31 + System.identityHashCode(arrived);
		}

	}

}
