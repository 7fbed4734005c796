package com.example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The code blocks of the manual. */
final class Manual {

	static final String STARTER = "application/spring.md";

	static final String MODULITH = "start/migrating/spring-modulith.md";

	private Manual() {
	}

	static List<String> blocks(String page, String language) throws IOException {
		String text = Files.readString(Path.of("../../../../docs", page));
		return Pattern.compile("(?s)```" + language + "\n(.*?)```")
			.matcher(text)
			.results()
			.map((block) -> block.group(1))
			.toList();
	}

}
