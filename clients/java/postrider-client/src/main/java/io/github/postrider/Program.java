package io.github.postrider;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * How to start the program {@code postrider}. Each option returns a copy. Settings go
 * into its environment, because every user of a machine can read its arguments.
 */
public final class Program {

	/** JDBC ignores these, so they would lead the engine to another database. */
	private static final Set<String> LIBPQ_TARGET = Set.of("PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGSERVICE");

	/** How the versions of Java report ENOENT from the start of a process. */
	private static final Pattern NO_SUCH_FILE = Pattern.compile("error(=|: )2\\b");

	private final @Nullable Path path;

	private final Map<String, String> environment;

	final @Nullable PasswordCallback passwordCallback;

	private Program(@Nullable Path path, Map<String, String> environment, @Nullable PasswordCallback passwordCallback) {
		this.path = path;
		this.environment = environment;
		this.passwordCallback = passwordCallback;
	}

	/** Passes on this process's environment, such as {@code DATABASE_URL}. */
	public static Program create() {
		return new Program(null, Map.of(), null);
	}

	/** Sets the database, by a JDBC URL or any other that the program reads. */
	public Program database(String url) {
		return database(url, null, null);
	}

	/** Sets the database and its login. As in JDBC, parameters of the URL win. */
	public Program database(String url, @Nullable String user, @Nullable String password) {
		String withUser = Urls.withParameter(Urls.forProgram(url), "user", user);
		return environment("DATABASE_URL", Urls.withParameter(withUser, "password", password));
	}

	/** Gives workers and migrations their passwords, if the database's login has none. */
	public Program password(PasswordCallback callback) {
		return new Program(path, environment, callback);
	}

	/** Returns the engine's database as a URL for JDBC, with the user and password. */
	public String jdbcUrl() {
		return Urls.forJdbc(url());
	}

	private String url() {
		return environment.getOrDefault("DATABASE_URL", System.getenv().getOrDefault("DATABASE_URL", ""));
	}

	public Program path(Path executable) {
		return new Program(executable, environment, passwordCallback);
	}

	/** Sets one of the program's variables, such as {@code POSTRIDER_POOL_SIZE}. */
	public Program environment(String name, String value) {
		if (value.indexOf('\0') >= 0) {
			// Java's own error would quote the value.
			throw PostriderException.invalid(name, "must not contain NUL");
		}

		Map<String, String> copy = new HashMap<>(environment);
		copy.put(name, value);
		return new Program(path, copy, passwordCallback);
	}

	/**
	 * Returns the first of these: the path that was set, {@code POSTRIDER_PROGRAM}, the
	 * program on the class path, and a name to look up in the {@code PATH}.
	 */
	public String locate() {
		if (path != null) {
			return path.toString();
		}

		String variable = environment.getOrDefault("POSTRIDER_PROGRAM", System.getenv("POSTRIDER_PROGRAM"));
		if (variable != null && !variable.isEmpty()) {
			return variable;
		}

		Path bundled = BundledProgram.find();
		return (bundled != null) ? bundled.toString() : Platform.PROGRAM_FILE;
	}

	/** Starts a command that logs to this process's standard error. */
	Process start(List<String> arguments) {
		return start(arguments, ProcessBuilder.Redirect.INHERIT);
	}

	private Process start(List<String> arguments, ProcessBuilder.Redirect log) {
		ProcessBuilder builder = new ProcessBuilder(locate()).redirectError(log);
		builder.command().addAll(arguments);
		if (url().startsWith("jdbc:")) {
			builder.environment().keySet().removeAll(LIBPQ_TARGET);
		}
		builder.environment().putAll(environment);
		builder.environment().computeIfPresent("DATABASE_URL", (name, url) -> Urls.forProgram(url));

		try {
			return builder.start();
		}
		catch (IOException error) {
			String hint = hintForStart(builder.command().get(0), error);
			throw new PostriderException(Kind.ENGINE, error.getMessage() + "\nhint: " + hint, error);
		}
	}

	private static String hintForStart(String program, IOException error) {
		if (!exists(program)) {
			return "Add the artifact postrider-server-all, or postrider-server for " + Platform.CLASSIFIER
					+ ", put `postrider` on the PATH, or set POSTRIDER_PROGRAM.";
		}

		if (NO_SUCH_FILE.matcher(String.valueOf(error.getMessage())).find()) {
			return "The file exists, but its loader does not. It needs glibc. On Alpine, add the artifact "
					+ "postrider-server for " + Platform.CLASSIFIER
					+ ", or set POSTRIDER_PROGRAM to the program from the archive for linux-musl.";
		}
		return "The file exists. Check that it is executable and built for " + Platform.CLASSIFIER
				+ ", and that its file system allows programs.";
	}

	/** Looks for a path, or for a bare name in the {@code PATH}. */
	private static boolean exists(String program) {
		if (new File(program).getParent() != null) {
			return new File(program).isFile();
		}

		String[] folders = System.getenv().getOrDefault("PATH", "").split(File.pathSeparator);
		return Stream.of(folders).anyMatch((folder) -> new File(folder, program).isFile());
	}

	/** Runs a command to its end. Returns its output, or throws what it has said. */
	String run(String... arguments) {
		Process process = start(List.of(arguments), ProcessBuilder.Redirect.PIPE);
		try {
			CompletableFuture<String> output = readAll(process.getInputStream());
			CompletableFuture<String> log = readAll(process.getErrorStream());

			int code = process.waitFor();
			if (code == 0) {
				return output.join();
			}

			String said = log.join().strip().replaceFirst("^error: ", "");
			throw said.isEmpty() ? exited(code) : new PostriderException(Kind.ENGINE, said);
		}
		catch (InterruptedException error) {
			throw interrupted(error);
		}
		finally {
			process.destroy();
		}
	}

	private static CompletableFuture<String> readAll(InputStream stream) {
		return CompletableFuture.supplyAsync(() -> {
			try (stream) {
				return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
			}
			catch (IOException error) {
				throw new UncheckedIOException(error);
			}
		}, (reading) -> Threads.daemon("output", reading).start());
	}

	static PostriderException exited(int code) {
		return new PostriderException(Kind.ENGINE,
				"the engine exited with code " + code + "\nhint: Its standard error may say why.");
	}

	static PostriderException interrupted(InterruptedException error) {
		Thread.currentThread().interrupt();
		return new PostriderException(Kind.ENGINE, "the thread that waited for the engine was interrupted", error);
	}

}
