package io.github.postrider;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * How to start the program {@code postrider}, which is the engine of workers, migrations
 * and waits. It runs as a child process, with connections of its own. Pass this to
 * {@link Postrider.Builder#program Postrider.Builder.program}. It is immutable: each
 * option returns a copy.
 *
 * <pre>{@code
 * Program program = Program.create()
 *     .database("jdbc:postgresql://db.internal/shop", "shop", password)
 *     .sameDatabaseAs(dataSource);
 * }</pre>
 * <p>
 * Settings go into the program's environment, because every user of a machine can read
 * its arguments.
 */
public final class Program {

	/** JDBC ignores these, so they would lead the engine to another database. */
	private static final Set<String> LIBPQ_TARGET = Set.of("PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGSERVICE");

	/** How the versions of Java report ENOENT from the start of a process. */
	private static final Pattern NO_SUCH_FILE = Pattern.compile("error(=|: )2\\b");

	private static final Pattern ABOUT_CONNECTION = Pattern
		.compile("another database than the application|PostgreSQL (at|answers)|database URL");

	private static final String COMES_FROM = "the database URL comes from ";

	private final @Nullable Path path;

	private final Map<String, String> environment;

	final @Nullable PasswordCallback passwordCallback;

	private final @Nullable String origin;

	private final @Nullable DataSource application;

	private Program(@Nullable Path path, Map<String, String> environment, @Nullable PasswordCallback passwordCallback,
			@Nullable String origin, @Nullable DataSource application) {
		this.path = path;
		this.environment = environment;
		this.passwordCallback = passwordCallback;
		this.origin = origin;
		this.application = application;
	}

	/**
	 * Returns the defaults. The program inherits this process's environment, connects to
	 * {@code DATABASE_URL}, and is found as {@link #locate} describes.
	 */
	public static Program create() {
		return new Program(null, Map.of(), null, null, null);
	}

	/**
	 * Sets the database in place of {@code DATABASE_URL}. The URL begins with
	 * {@code jdbc:postgresql:} or {@code postgres://}. The program does not start if the
	 * URL has a parameter that it does not know.
	 */
	public Program database(String url) {
		return database(url, null, null);
	}

	/**
	 * Like {@link #database(String)}, with a login. As in JDBC, a user or password among
	 * the URL's parameters wins. Null or an empty text adds nothing.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if there is a login and the text is no URL
	 */
	public Program database(String url, @Nullable String user, @Nullable String password) {
		String withUser = Urls.withParameter(Urls.forProgram(url), "user", user);
		return environment("DATABASE_URL", Urls.withParameter(withUser, "password", password))
			.origin("Program.database()");
	}

	/**
	 * Names the setting that the database's URL comes from, such as a framework's
	 * property. Errors about the connection then mention it. Call this after
	 * {@link #database(String)}, which resets it.
	 */
	public Program origin(String setting) {
		return new Program(path, environment, passwordCallback, setting, application);
	}

	/**
	 * Makes each start of the program prove that it reaches the database of this data
	 * source, before it writes anything. Otherwise a wrong URL would leave a worker idle
	 * on another database. The proof borrows a connection for one query. If it fails, so
	 * does the start, with the kind {@link PostriderException.Kind#ENGINE ENGINE}. By
	 * default there is no proof.
	 */
	public Program sameDatabaseAs(DataSource dataSource) {
		return new Program(path, environment, passwordCallback, origin, dataSource);
	}

	/**
	 * Sets a source of short-lived passwords, such as tokens of a cloud's login service.
	 * The engine asks it only if the database's URL has no password. By default there is
	 * none.
	 */
	public Program password(PasswordCallback callback) {
		return new Program(path, environment, callback, origin, application);
	}

	/**
	 * Returns the engine's database as a URL for JDBC, with the user and password. For
	 * example, it converts a {@code DATABASE_URL} that begins with {@code postgres://}.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if no database is set, or if its URL cannot be converted
	 */
	public String jdbcUrl() {
		return Urls.forJdbc(url());
	}

	private String url() {
		return environment.getOrDefault("DATABASE_URL", System.getenv().getOrDefault("DATABASE_URL", ""));
	}

	/** Sets the program's file, in place of the search of {@link #locate}. */
	public Program path(Path executable) {
		return new Program(executable, environment, passwordCallback, origin, application);
	}

	/**
	 * Sets one of the program's environment variables, such as
	 * {@code POSTRIDER_POOL_SIZE}. It wins over this process's variable of that name.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the value contains NUL
	 */
	public Program environment(String name, String value) {
		if (value.indexOf('\0') >= 0) {
			// Java's own error would quote the value.
			throw PostriderException.invalid(name, "must not contain NUL");
		}

		Map<String, String> copy = new HashMap<>(environment);
		copy.put(name, value);
		return new Program(path, copy, passwordCallback, origin, application);
	}

	/**
	 * Returns the program that would be started. It is the first of these:
	 * <ul>
	 * <li>The {@link #path path} that was set.</li>
	 * <li>The variable {@code POSTRIDER_PROGRAM}.</li>
	 * <li>The program in the artifact {@code postrider-server} for this platform, which
	 * is extracted into {@code java.io.tmpdir}.</li>
	 * <li>The name {@code postrider}, to be looked up in the {@code PATH}.</li>
	 * </ul>
	 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
	 * ENGINE} if the artifact cannot be extracted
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

	/** Starts a command. The caller lets an {@link EngineLog} follow it. */
	Process start(List<String> arguments) {
		ProcessBuilder builder = command(arguments);
		EngineLog.configure(builder.environment());

		boolean connects = !arguments.contains("--print");
		if (application != null && connects) {
			requireIdentity(application, builder.environment());
		}
		return start(builder);
	}

	private void requireIdentity(DataSource dataSource, Map<String, String> variables) {
		try {
			variables.put(DatabaseIdentity.VARIABLE, DatabaseIdentity.of(dataSource));
		}
		catch (SQLException error) {
			throw new PostriderException(Kind.ENGINE, "the application's own data source does not reach its database: "
					+ error.getMessage() + originHint(), error);
		}
		catch (RuntimeException error) {
			// A data source may lend connections only within a request, as for its
			// tenant.
			Failures.LOG.log(Level.WARNING,
					"cannot prove that the engine reaches the application's database: " + error);
		}
	}

	/** Starts the command that lends a new database. It may outlive this process. */
	Process startLender() {
		return start(command(List.of("testing", "database")).redirectError(ProcessBuilder.Redirect.INHERIT));
	}

	private ProcessBuilder command(List<String> arguments) {
		ProcessBuilder builder = new ProcessBuilder(locate());
		builder.command().addAll(arguments);
		if (url().startsWith("jdbc:")) {
			builder.environment().keySet().removeAll(LIBPQ_TARGET);
		}
		builder.environment().putAll(environment);
		builder.environment().computeIfPresent("DATABASE_URL", (_, url) -> Urls.forProgram(url));
		return builder;
	}

	private static Process start(ProcessBuilder builder) {
		try {
			return builder.start();
		}
		catch (IOException error) {
			String hint = hintForStart(builder.command().getFirst(), error);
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
		Process process = start(List.of(arguments));
		try {
			CompletableFuture<String> output = readAll(process.getInputStream());
			EngineLog log = EngineLog.follow(process, false);

			int code = process.waitFor();
			String said = log.awaitEnd();
			if (code == 0) {
				return output.join();
			}

			throw said.isEmpty() ? exited(code, "") : new PostriderException(Kind.ENGINE, withOrigin(said));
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

	/** Returns the error that a line of the engine reports. */
	PostriderException failure(Kind kind, JsonFields line, @Nullable Throwable cause) {
		String hint = line.has("hint") ? "\nhint: " + line.text("hint") : "";
		return new PostriderException(kind, withOrigin(line.text("message") + hint), cause);
	}

	/** The program blames its variable, which the user has then not set. */
	String withOrigin(String error) {
		if (origin != null && error.contains(COMES_FROM + "DATABASE_URL")) {
			return error.replace(COMES_FROM + "DATABASE_URL", COMES_FROM + origin);
		}
		return ABOUT_CONNECTION.matcher(error).find() ? error + originHint() : error;
	}

	private String originHint() {
		return (origin != null) ? "\nhint: " + COMES_FROM + origin : "";
	}

	static PostriderException exited(int code, String said) {
		return new PostriderException(Kind.ENGINE, "the engine exited with code " + code
				+ (said.isEmpty() ? "\nhint: Its log may say why." : ": " + said));
	}

	static PostriderException interrupted(InterruptedException error) {
		Thread.currentThread().interrupt();
		return new PostriderException(Kind.ENGINE, "the thread that waited for the engine was interrupted", error);
	}

}
