package io.github.postrider;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** What differs between Linux, macOS and Windows. */
final class Platform {

	/** The classifiers of the artifacts whose program may run here, the best first. */
	static final List<String> CLASSIFIERS = classifiers(
			classifier(System.getProperty("os.name", ""), System.getProperty("os.arch", "")), Path.of("/"));

	static final String CLASSIFIER = CLASSIFIERS.getFirst();

	private static final boolean IS_WINDOWS = CLASSIFIER.startsWith("windows-");

	static final String PROGRAM_FILE = IS_WINDOWS ? "postrider.exe" : "postrider";

	/** The exit codes after Ctrl-C and SIGTERM, before a process handles them. */
	static final Set<Integer> STOPPED_CODES = IS_WINDOWS ? Set.of(0xC000013A) : Set.of(130, 143);

	/** The file attributes that say who may use a file. */
	static final String ACCESS_ATTRIBUTES = IS_WINDOWS ? "acl:owner,acl" : "posix:owner,permissions";

	private Platform() {
	}

	static String classifier(String systemName, String architecture) {
		String system = systemName.toLowerCase(Locale.ROOT)
			.replaceFirst("^mac.*", "osx")
			.replaceFirst("^windows.*", "windows");
		return system + "-" + architecture.replace("amd64", "x86_64").replace("aarch64", "aarch_64");
	}

	/** Adds the classifier of the static program on Linux, first if glibc is missing. */
	static List<String> classifiers(String plain, Path root) {
		if (!plain.startsWith("linux-")) {
			return List.of(plain);
		}

		boolean hasLoader = Files.exists(root.resolve("lib64/ld-linux-x86-64.so.2"))
				|| Files.exists(root.resolve("lib/ld-linux-aarch64.so.1"));
		// Alpine's package gcompat has a loader of that name, but only a part of glibc.
		boolean hasGlibc = hasLoader && !Files.exists(root.resolve("etc/alpine-release"));

		String musl = plain + "-musl";
		return hasGlibc ? List.of(plain, musl) : List.of(musl, plain);
	}

	/** Creates a directory that only its owner can enter. */
	static Path createPrivateDirectory(Path directory) throws IOException {
		if (!IS_WINDOWS) {
			return Files.createDirectory(directory, ownerOnly());
		}

		// A list that is given at the creation could be merged with the parent's.
		Files.createDirectory(directory);
		AclEntry owner = AclEntry.newBuilder()
			.setType(AclEntryType.ALLOW)
			.setPrincipal(Files.getOwner(directory))
			.setPermissions(AclEntryPermission.values())
			.setFlags(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT)
			.build();
		return Files.setAttribute(directory, "acl:acl", List.of(owner));
	}

	/** Creates an empty file in a private directory, with the permission to run it. */
	static Path createExecutable(Path directory) throws IOException {
		return IS_WINDOWS ? Files.createTempFile(directory, "postrider-", ".part.exe")
				: Files.createTempFile(directory, "postrider-", ".part", ownerOnly());
	}

	private static FileAttribute<?> ownerOnly() {
		return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
	}

}
