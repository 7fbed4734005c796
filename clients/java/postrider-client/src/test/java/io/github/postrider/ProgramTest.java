package io.github.postrider;

import java.io.ByteArrayInputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class ProgramTest {

	private static final String SCRIPT = "#!/bin/sh\nprintf %s \"$DATABASE_URL\"";

	@TempDir
	Path directory;

	private Path extract() throws Exception {
		return BundledProgram.extract(new ByteArrayInputStream(SCRIPT.getBytes(StandardCharsets.UTF_8)), directory);
	}

	private Path create(String name) throws Exception {
		Path file = directory.resolve(name);
		Files.createDirectories(file.getParent());
		return Files.createFile(file);
	}

	@ParameterizedTest
	@CsvSource({ "//db/shop, //db/shop?user=ada&password=a%20%2B%26%40",
			"shop?, //localhost/shop?user=ada&password=a%20%2B%26%40",
			"///shop?password=own, //localhost/shop?password=own&user=ada" })
	void theLoginReachesTheProgramInItsEnvironment(String given, String seen) throws Exception {
		Program program = Program.create().path(extract()).database("jdbc:postgresql:" + given, "ada", "a +&@");
		assertThat(program.run()).isEqualTo("jdbc:postgresql:" + seen);
	}

	@Test
	void theLoginOfAUrlBecomesParametersForJdbc() {
		assertThat(Urls.forJdbc("postgres://ada@[::1]:1,b")).isEqualTo("jdbc:postgresql://[::1]:1,b/?user=ada");
		assertThat(Urls.forJdbc("postgres://ada:a+&%40@db:1/shop?sslmode=require"))
			.isEqualTo("jdbc:postgresql://db:1/shop?sslmode=require&user=ada&password=a%2B%26%40");
	}

	@ParameterizedTest
	@CsvSource({ "a@hunter@db/shop", "hunter?@db/shop", "hunter%@db/shop", "hunter@db/shop?host=/run", "hunter@/shop" })
	void aUrlThatJdbcWouldMisreadIsRefusedWithoutBeingQuoted(String rest) {
		assertThatThrownBy(() -> Urls.forJdbc("postgres://ada:" + rest)).isInstanceOf(PostriderException.class)
			.hasMessageNotContaining("hunter");
	}

	@ParameterizedTest
	@CsvSource({ "Linux, amd64, linux-x86_64", "Linux, aarch64, linux-aarch_64", "Mac OS X, x86_64, osx-x86_64",
			"Mac OS X, aarch64, osx-aarch_64", "Windows 11, amd64, windows-x86_64",
			"Windows Server 2022, amd64, windows-x86_64" })
	void eachPlatformHasTheClassifierOfItsArtifact(String system, String architecture, String classifier) {
		assertThat(Platform.classifier(system, architecture)).isEqualTo(classifier);
	}

	@Test
	void theProgramForMuslComesFirstOnAlpineAndWhereverGlibcIsMissing() throws Exception {
		assertThat(Platform.classifiers("osx-x86_64", directory)).containsExactly("osx-x86_64");
		assertThat(Platform.classifiers("linux-x86_64", directory)).containsExactly("linux-x86_64-musl",
				"linux-x86_64");

		create("lib64/ld-linux-x86-64.so.2");
		assertThat(Platform.classifiers("linux-x86_64", directory)).containsExactly("linux-x86_64",
				"linux-x86_64-musl");

		create("etc/alpine-release");
		assertThat(Platform.classifiers("linux-x86_64", directory)).containsExactly("linux-x86_64-musl",
				"linux-x86_64");
	}

	@Test
	void theBestProgramOnTheClassPathIsTaken() throws Exception {
		List<String> classifiers = List.of("best", "other");
		try (URLClassLoader loader = new URLClassLoader(new URL[] { directory.toUri().toURL() }, null)) {
			assertThat(BundledProgram.resource(loader, classifiers)).isNull();

			for (String classifier : List.of("other", "best")) {
				Path program = create("io/github/postrider/program/" + classifier + "/" + Platform.PROGRAM_FILE);
				assertThat(BundledProgram.resource(loader, classifiers)).isEqualTo(program.toUri().toURL());
			}
		}
	}

	@Test
	void aProgramThatDoesNotStartGetsTheAdviceForItsCause() throws Exception {
		Path file = Files.writeString(extract(), "#!/absent/ld-linux.so.2\n");
		Program program = Program.create().path(file);
		assertThatThrownBy(program::run).hasMessageContainingAll("needs glibc", "linux-musl");

		Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
		assertThatThrownBy(program::run).hasMessageContaining("Check that it is executable");

		Files.delete(file);
		assertThatThrownBy(program::run).hasMessageContaining("Add the artifact");
	}

	@Test
	void extractingAgainReplacesTheOneCopy() throws Exception {
		Path first = Files.writeString(extract(), "damaged");
		assertThat(extract()).isEqualTo(first).hasContent(SCRIPT).isExecutable();
		assertThat(directory.toFile().list()).hasSize(1);
	}

	@Test
	void aDirectoryThatOthersCanWriteOrALinkIsNotUsed() throws Exception {
		Path lasting = extract().getParent().getParent();
		Files.setPosixFilePermissions(lasting, PosixFilePermissions.fromString("rwxrwxrwx"));
		Path fresh = extract().getParent().getParent();
		assertThat(fresh).isNotEqualTo(lasting);

		Files.move(lasting, directory.resolve("moved"));
		Files.createSymbolicLink(lasting, fresh);
		assertThat(extract().getParent().getParent()).isNotIn(List.of(lasting, fresh));
	}

}
