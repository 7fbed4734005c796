package org.springframework.samples;

import io.github.postrider.spring.PostriderJob;

/** Spring's own sample applications are in this package. */
public class Clinic {

	@PostriderJob("found.sample")
	String run() {
		return "sample";
	}

}
