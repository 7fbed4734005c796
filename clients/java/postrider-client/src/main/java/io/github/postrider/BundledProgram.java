package io.github.postrider;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the program from its artifact, into a directory that only this user can enter.
 * The file is named by its hash, so restarts and kills leave one copy of each release.
 */
final class BundledProgram {

	private static @Nullable Path extracted;

	private BundledProgram() {
	}

	static synchronized @Nullable Path find() {
		if (extracted != null && Files.isExecutable(extracted)) {
			return extracted;
		}

		URL resource = resource(BundledProgram.class.getClassLoader(), Platform.CLASSIFIERS);
		if (resource == null) {
			return null;
		}

		try (InputStream content = resource.openStream()) {
			extracted = extract(content, Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
			return extracted;
		}
		catch (IOException | NoSuchAlgorithmException error) {
			throw new PostriderException(Kind.ENGINE, "cannot extract the program: " + error
					+ "\nhint: Set java.io.tmpdir to a writable directory without noexec, or set POSTRIDER_PROGRAM.",
					error);
		}
	}

	/** Returns the program of the first classifier that is on the class path. */
	static @Nullable URL resource(ClassLoader loader, List<String> classifiers) {
		for (String classifier : classifiers) {
			URL found = loader.getResource("io/github/postrider/program/" + classifier + "/" + Platform.PROGRAM_FILE);
			if (found != null) {
				return found;
			}
		}
		return null;
	}

	static Path extract(InputStream content, Path parent) throws IOException, NoSuchAlgorithmException {
		Path directory = privateDirectory(parent);
		Path part = Platform.createExecutable(directory);

		try {
			MessageDigest hash = MessageDigest.getInstance("SHA-256");
			try (OutputStream file = Files.newOutputStream(part)) {
				new DigestInputStream(content, hash).transferTo(file);
			}
			if (!Files.isExecutable(part)) {
				throw new IOException(parent + " does not allow programs");
			}

			Path version = Files.createDirectories(directory.resolve(HexFormat.of().formatHex(hash.digest(), 0, 16)));
			return install(part, version.resolve(Platform.PROGRAM_FILE));
		}
		finally {
			Files.deleteIfExists(part);
		}
	}

	private static Path install(Path part, Path program) throws IOException {
		try {
			return Files.move(part, program, StandardCopyOption.ATOMIC_MOVE);
		}
		catch (IOException error) {
			// Windows cannot replace a program while another application runs it.
			if (Files.isRegularFile(program) && Files.mismatch(part, program) < 0) {
				return program;
			}
			throw error;
		}
	}

	/** Returns the user's lasting directory, or a new one if another has its name. */
	private static Path privateDirectory(Path parent) throws IOException {
		Path fresh = Platform.createPrivateDirectory(parent.resolve("postrider-" + UUID.randomUUID()));
		Path lasting = parent.resolve("postrider-java-" + Files.getOwner(fresh).getName().replaceAll("\\W", "_"));

		try {
			Platform.createPrivateDirectory(lasting);
		}
		catch (FileAlreadyExistsException exists) {
			BasicFileAttributes found = Files.readAttributes(lasting, BasicFileAttributes.class,
					LinkOption.NOFOLLOW_LINKS);

			// A junction of Windows is both a directory and "other".
			if (!found.isDirectory() || found.isOther() || !access(lasting).equals(access(fresh))) {
				return fresh;
			}
		}

		Files.delete(fresh);
		return lasting;
	}

	private static Map<String, Object> access(Path directory) throws IOException {
		return Files.readAttributes(directory, Platform.ACCESS_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
	}

}
