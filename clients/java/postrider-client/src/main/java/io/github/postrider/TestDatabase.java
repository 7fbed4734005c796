package io.github.postrider;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** A new, migrated database. It is dropped when it is closed, or this process ends. */
public final class TestDatabase implements AutoCloseable {

	private final Process lender;

	private final String url;

	private TestDatabase(Process lender, String url) {
		this.lender = lender;
		this.url = url;
	}

	/** Creates it on the server of {@code DATABASE_URL}, whose user needs CREATEDB. */
	public static TestDatabase create() {
		return create(Program.create());
	}

	/** Creates it on the server, and with the schema, of these settings. */
	public static TestDatabase create(Postrider postrider) {
		return create(postrider.program);
	}

	private static TestDatabase create(Program program) {
		Process lender = program.startLender();
		try {
			String url = lender.inputReader(StandardCharsets.UTF_8).readLine();
			if (url == null) {
				throw Program.exited(lender.waitFor(), "");
			}
			return new TestDatabase(lender, url);
		}
		catch (IOException error) {
			lender.destroy();
			throw new UncheckedIOException(error);
		}
		catch (InterruptedException error) {
			throw Program.interrupted(error);
		}
	}

	/** Returns the URL for the program. */
	public String url() {
		return url;
	}

	/** Returns the URL for JDBC, with the user and password. */
	public String jdbcUrl() {
		return Urls.forJdbc(url);
	}

	@Override
	public void close() {
		try {
			lender.getOutputStream().close();
			lender.waitFor(1, TimeUnit.MINUTES);
		}
		catch (IOException error) {
			throw new UncheckedIOException(error);
		}
		catch (InterruptedException error) {
			throw Program.interrupted(error);
		}
	}

}
