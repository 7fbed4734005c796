package io.github.postrider;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * One process of {@code postrider pipe --follow}. It ends with its input, as with the
 * JVM.
 */
final class FollowerProcess {

	private final Program program;

	private final Process process;

	private final EngineLog log;

	private final LineWriter writer;

	private final Passwords passwords;

	FollowerProcess(Program program) {
		this.program = program;
		this.process = program.start(List.of("pipe", "--follow"));
		this.log = EngineLog.follow(process, true);
		this.writer = new LineWriter(process);
		this.passwords = new Passwords(program.passwordCallback, writer::send);

		send(passwords.offerIn(JsonObject.line("start").with("protocol", 1)));
	}

	/** Reads the replies on a thread of its own, and then says why the run has ended. */
	void serve(Consumer<JsonFields> onReply, Consumer<End> onEnd) {
		Threads.daemon("follower", () -> onEnd.accept(readToEnd(onReply))).start();
	}

	void send(JsonObject line) {
		writer.send(line.toString());
	}

	/** It only reads, so nothing is lost. */
	void kill() {
		process.toHandle().destroyForcibly();
	}

	private End readToEnd(Consumer<JsonFields> onReply) {
		try {
			PostriderException refusal = read(onReply);
			return (refusal != null) ? new End(refusal, true)
					: new End(Program.exited(process.waitFor(), log.awaitEnd()), false);
		}
		catch (Throwable error) {
			return new End(new PostriderException(Kind.ENGINE,
					"cannot read the engine's output; it may have been killed: " + error, error), false);
		}
		finally {
			writer.close();
			kill();
		}
	}

	/** Returns the engine's fatal error, if it has sent one. */
	private @Nullable PostriderException read(Consumer<JsonFields> onReply) throws IOException {
		try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
			for (String text = lines.readLine(); text != null; text = lines.readLine()) {
				JsonFields line = new JsonFields(text);
				switch (line.text("type")) {
					case "reply" -> onReply.accept(line);
					case "password" -> passwords.take(line);
					case "error" -> {
						return program.failure(Kind.ENGINE, line, passwords.lastError);
					}
					default -> {
						// Requests need not wait for `ready`.
					}
				}
			}
			return null;
		}
	}

	/** Why a run has ended, and whether the next one would end in the same way. */
	record End(PostriderException error, boolean isFatal) {
	}

}
