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
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Set;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the program from its artifact, into a directory that only this user can enter.
 * The file is named by its hash, so restarts and kills leave one copy of each version.
 */
final class BundledProgram {

	private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rwx------");

	private static @Nullable Path extracted;

	private BundledProgram() {
	}

	static String platform() {
		String system = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
		String processor = System.getProperty("os.arch", "").replace("amd64", "x86_64").replace("aarch64", "aarch_64");
		return (system.startsWith("mac") ? "osx" : system) + "-" + processor;
	}

	static synchronized @Nullable Path find() {
		if (extracted != null && Files.isExecutable(extracted)) {
			return extracted;
		}

		URL resource = BundledProgram.class.getClassLoader()
			.getResource("io/github/postrider/program/" + platform() + "/postrider");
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

	static Path extract(InputStream content, Path parent) throws IOException, NoSuchAlgorithmException {
		Path directory = privateDirectory(parent);
		Path part = Files.createTempFile(directory, "postrider-", ".part",
				PosixFilePermissions.asFileAttribute(PRIVATE));

		try {
			MessageDigest hash = MessageDigest.getInstance("SHA-256");
			try (OutputStream file = Files.newOutputStream(part)) {
				new DigestInputStream(content, hash).transferTo(file);
			}
			if (!Files.isExecutable(part)) {
				throw new IOException(parent + " does not allow programs");
			}

			Path version = Files.createDirectories(directory.resolve(HexFormat.of().formatHex(hash.digest(), 0, 16)));
			return Files.move(part, version.resolve("postrider"), StandardCopyOption.ATOMIC_MOVE);
		}
		finally {
			Files.deleteIfExists(part);
		}
	}

	/** Returns the user's lasting directory, or a new one if another has its name. */
	private static Path privateDirectory(Path parent) throws IOException {
		Path fresh = Files.createTempDirectory(parent, "postrider-");
		Path lasting = parent.resolve("postrider-java-" + Files.getOwner(fresh).getName().replaceAll("\\W", "_"));

		try {
			Files.createDirectory(lasting, PosixFilePermissions.asFileAttribute(PRIVATE));
		}
		catch (FileAlreadyExistsException exists) {
			PosixFileAttributes found = Files.readAttributes(lasting, PosixFileAttributes.class,
					LinkOption.NOFOLLOW_LINKS);
			if (!found.isDirectory() || !found.owner().equals(Files.getOwner(fresh))
					|| !found.permissions().equals(PRIVATE)) {
				return fresh;
			}
		}

		Files.delete(fresh);
		return lasting;
	}

}
