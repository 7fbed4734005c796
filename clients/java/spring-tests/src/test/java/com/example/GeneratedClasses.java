package com.example;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;

import javax.tools.ToolProvider;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Writes and compiles random classes, with a value of each. Their {@code toString} shows
 * the class and all that is meant to arrive, and so judges without Postrider's own
 * comparison.
 */
public final class GeneratedClasses {

	static final String OUTER = "generated.Model";

	static final String SECRET = "s3cret";

	private static final List<Part> SCALARS = List.of(new Part("String", '"' + SECRET + " \\\"ü\\n\""),
			new Part("long", "9007199254740993L"), new Part("Integer", "-7"), new Part("double", "0.1"),
			new Part("float", "0.3f"), new Part("boolean", "true"), new Part("char", "'c'"),
			new Part("BigDecimal", "new BigDecimal(\"12.50\")"), new Part("UUID", "new UUID(1, 2)"),
			new Part("DayOfWeek", "DayOfWeek.FRIDAY"), new Part("byte[]", "new byte[] { 0, -1 }"),
			new Part("Instant", "Instant.parse(\"2027-01-01T00:00:00.123456789Z\")"),
			new Part("LocalDate", "LocalDate.of(2027, 2, 28)"),
			new Part("LocalDateTime", "LocalDateTime.of(2027, 3, 28, 2, 30)"),
			new Part("Duration", "Duration.ofNanos(1_000_000_001)"), new Part("Date", "new Date(1234567)"),
			new Part("OffsetDateTime", "OffsetDateTime.parse(\"2027-01-01T00:30+05:45\")"),
			new Part("ZonedDateTime", "ZonedDateTime.parse(\"2027-01-01T00:30-03:00\")"),
			new Part("ZonedDateTime", "ZonedDateTime.parse(\"2027-01-01T00:30+01:00[Europe/Berlin]\")"));

	/** How the child of a pair of entities refers to its parent. */
	private static final List<String> CYCLES = List.of("", "@JsonIgnore", "@JsonBackReference",
			"@JsonIgnoreProperties(\"children\")", "identity");

	private final Random random;

	private final StringBuilder source = new StringBuilder();

	private int count;

	final List<String> entities = new ArrayList<>();

	GeneratedClasses(long seed) {
		this.random = new Random(seed);
	}

	/** Returns a loader whose class {@link #OUTER} has {@code values()}. */
	URLClassLoader compile(Path directory, int events) throws IOException {
		List<String> values = IntStream.range(0, events).mapToObj((index) -> event(index, part(0))).toList();
		for (String cycle : CYCLES) {
			for (String collection : List.of("List", "Set")) {
				entities(cycle, collection, true);
				entities(cycle, collection, false);
			}
		}

		Path file = Files.writeString(directory.resolve("Model.java"),
				"""
						package generated;
						import static com.example.GeneratedClasses.show;
						import com.fasterxml.jackson.annotation.*;
						import io.github.postrider.spring.*;
						import jakarta.persistence.*;
						import java.math.*;
						import java.time.*;
						import java.util.*;
						public class Model {
						public sealed interface Any {}
						public record Box<T>(T content) { public String toString() { return "Box" + show(content); } }
						public static class Listener {
						  public final List<Object> heard = Collections.synchronizedList(new ArrayList<>());
						  @PostriderListener(value = "any", types = "generated.*") public void on(Any event) { heard.add(event); }
						}
						public static List<Object> values() { return List.of(%s); }
						%s}"""
					.formatted(String.join(",\n", values), this.source));

		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		int status = ToolProvider.getSystemJavaCompiler()
			.run(null, null, errors, "-proc:none", "-parameters", "-encoding", "UTF-8", "-cp",
					System.getProperty("java.class.path"), "-d", directory.toString(), file.toString());
		assertThat(status).as(errors.toString()).isZero();
		return new URLClassLoader(new URL[] { directory.toUri().toURL() }, getClass().getClassLoader());
	}

	public static String show(Object value) {
		if (value instanceof Map<?, ?> map) {
			return map.entrySet().stream().map((each) -> each.getKey() + show(each.getValue())).sorted().toList() + "";
		}
		if (value instanceof Collection<?> elements) {
			List<String> shown = elements.stream().map(GeneratedClasses::show).toList();
			return ((value instanceof List<?>) ? shown : shown.stream().sorted().toList()).toString();
		}
		if (value instanceof Optional<?> optional) {
			return show(optional.orElse(null));
		}
		return "(" + ((value instanceof byte[] bytes) ? Arrays.toString(bytes) : value) + ")";
	}

	private String event(Object name, Part part) {
		this.source.append("""
				@RecordedEvent(type = "generated.e%1$s", subject = "any")
				public record Event%1$s(%2$s part) implements Any {
				  public String toString() { return "Event%1$s" + show(part); }
				}
				""".formatted(name.toString().toLowerCase(), part.type()));
		return "new Event%s(%s)".formatted(name.toString().toLowerCase(), part.value());
	}

	private Part part(int depth) {
		if (depth > 0 && (depth == 3 || this.random.nextBoolean())) {
			return SCALARS.get(this.random.nextInt(SCALARS.size()));
		}

		return switch (this.random.nextInt(11)) {
			case 0 -> wrap("List<%s>", "List.of(%1$s, %1$s)", depth);
			case 1 -> wrap("Set<%s>", "new HashSet<>(List.of(%1$s, %1$s))", depth);
			case 2 -> wrap("Map<String, %s>", "Map.of(\"" + SECRET + "\", %1$s, \"b\", %1$s)", depth);
			case 3 -> this.random.nextBoolean() ? wrap("Optional<%s>", "Optional.of(%s)", depth)
					: new Part(part(depth + 1).boxed(), "null").inBox();
			case 4 -> part(depth + 1).inBox();
			case 5, 6 -> record(depth, "");
			case 7, 8 -> bean(depth, "");
			case 9 -> sealed(depth);
			default -> subclass(depth);
		};
	}

	private Part wrap(String type, String value, int depth) {
		Part inner = part(depth + 1);
		return new Part(type.formatted(inner.boxed()), value.formatted(inner.value()));
	}

	private Part record(int depth, String supertype) {
		Part first = part(depth + 1);
		Part second = part(depth + 1);
		String name = "Record" + this.count++;
		this.source.append("""
				public record %1$s(%2$s first, %3$s second, @JsonIgnore String hidden) %4$s {
				  public String toString() { return "%1$s" + show(first) + show(second); }
				}
				""".formatted(name, first.type(), second.type(), supertype));
		return new Part(name, "new %s(%s, %s, \"hidden\")".formatted(name, first.value(), second.value()));
	}

	private Part bean(int depth, String supertype) {
		List<Part> parts = List.of(part(depth + 1), part(depth + 1));
		String name = "Bean" + this.count++;

		StringBuilder members = new StringBuilder();
		List<String> shown = new ArrayList<>(List.of('"' + name + '"'));
		StringBuilder filling = new StringBuilder();
		for (Part part : parts) {
			String field = "field" + this.count++;
			int style = this.random.nextInt(12);
			members.append(member(style).formatted(part.type(), field, "F" + field.substring(1), part.boxed()));

			String statement = (style == 0) ? "made.%s.add(%s);" : "made.%s = %s;";
			filling.append(statement.formatted(field, part.value()));
			if (style < 9) {
				shown.add("show(" + field + ")");
			}
		}

		this.source.append("""
				public static class %1$s %2$s {
				  %3$s
				  static %1$s make%1$s() { %1$s made = new %1$s(); %4$s return made; }
				  public String toString() { return %5$s; }
				}
				""".formatted(name, supertype, members, filling, String.join(" + ", shown)));
		return new Part(name, "%1$s.make%1$s()".formatted(name));
	}

	/** The first styles may lose their field, and the last three omit it on purpose. */
	private static String member(int style) {
		return switch (style) {
			case 0 -> "private final List<%4$s> %2$s = new ArrayList<>(); public List<%4$s> get%3$s() { return %2$s; }";
			case 1 -> "private %1$s %2$s; public %1$s %2$s() { return %2$s; }";
			case 2 -> "private %1$s %2$s; public %1$s get%3$s() { return %2$s; }";
			case 3 -> "private %1$s %2$s; public %1$s get%3$s() { return %2$s; } public void set%3$s(%1$s ignored) {}";
			case 4, 5 -> "public %1$s %2$s;";
			case 6 -> "@JsonProperty(\"other_%2$s\") private %1$s %2$s;";
			case 7, 8 -> "private %1$s %2$s; public %1$s get%3$s() { return %2$s; } "
					+ "public void set%3$s(%1$s value) { %2$s = value; }";
			case 9 -> "private transient %1$s %2$s;";
			case 10 -> "@JsonIgnore public %1$s %2$s;";
			default -> "private %1$s %2$s; @JsonIgnore public %1$s get%3$s() { return %2$s; }";
		};
	}

	private Part sealed(int depth) {
		String name = "Sealed" + this.count++;
		String typed = (this.random.nextInt(4) > 0) ? "@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)" : "";
		this.source.append("%s public sealed interface %s {}\n".formatted(typed, name));
		return new Part(name, record(depth, "implements " + name).value());
	}

	private Part subclass(int depth) {
		String name = "Base" + this.count++;
		String typed = this.random.nextBoolean() ? "@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)" : "";
		this.source.append("%s public static class %s { public int base = 1; }\n".formatted(typed, name));
		return new Part(name, bean(depth, "extends " + name).value());
	}

	private void entities(String cycle, String collection, boolean hasGetter) {
		String name = "Parent" + this.count++;
		boolean hasIdentity = cycle.equals("identity");
		this.entities.add(name);

		this.source.append("""
				@Entity(name = "%1$s") %2$s public static class %1$s {
				  @Id private long id = 1;
				  private String name;
				  @OneToMany(mappedBy = "parent", cascade = CascadeType.ALL) %3$s
				  private %4$s<%1$sChild> children = new %5$s<>();
				  public static %1$s make() {
				    %1$s made = new %1$s();
				    made.name = "%9$s";
				    for (long id = 1; id <= 3; id++) {
				      %1$sChild child = new %1$sChild();
				      child.id = id;
				      child.parent = made;
				      made.children.add(child);
				    }
				    return made;
				  }
				  public long getId() { return id; }
				  public String getName() { return name; }
				  public %4$s<%1$sChild> %6$s() { return children; }
				  public boolean equals(Object other) { return other instanceof %1$s; }
				  public int hashCode() { return 1; }
				  public String toString() { return name + show(new HashSet<>(children)); }
				}
				@Entity(name = "%1$sChild") public static class %1$sChild {
				  @Id private long id;
				  @ManyToOne(fetch = FetchType.LAZY) %7$s private %1$s parent;
				  public long getId() { return id; }
				  public %1$s getParent() { return parent; }
				  public String toString() { return id + %8$s; }
				}
				""".formatted(name,
				hasIdentity ? "@JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)" : "",
				(cycle.contains("Back") && hasGetter) ? "@JsonManagedReference" : "", collection,
				collection.equals("List") ? "ArrayList" : "HashSet", hasGetter ? "getChildren" : "children",
				hasIdentity ? "" : cycle, cycle.matches("@JsonIgnore|.*Back.*") ? "\"\"" : "parent.getName()", SECRET));
		event(name, new Part(name, ""));
	}

	/** A declared type, and an expression for a value of it. */
	private record Part(String type, String value) {

		String boxed() {
			return Map
				.of("long", "Long", "double", "Double", "float", "Float", "boolean", "Boolean", "char", "Character")
				.getOrDefault(this.type, this.type);
		}

		Part inBox() {
			return new Part("Box<" + boxed() + ">", "new Box<" + boxed() + ">(" + this.value + ")");
		}

	}

}
