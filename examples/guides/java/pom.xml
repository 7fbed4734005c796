<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
	<modelVersion>4.0.0</modelVersion>
	<parent>
		<groupId>io.github.postrider</groupId>
		<artifactId>postrider-parent</artifactId>
		<version>0.5.0</version>
		<relativePath>../../../clients/java</relativePath>
	</parent>
	<artifactId>postrider-guides</artifactId>

	<description>The Java examples of the manual</description>

	<dependencies>
		<dependency>
			<groupId>io.github.postrider</groupId>
			<artifactId>postrider-client</artifactId>
			<version>${project.version}</version>
		</dependency>
		<dependency>
			<groupId>org.postgresql</groupId>
			<artifactId>postgresql</artifactId>
			<version>42.7.15</version>
		</dependency>
		<!-- The compiler warns of the driver's annotations unless it finds them. -->
		<dependency>
			<groupId>org.checkerframework</groupId>
			<artifactId>checker-qual</artifactId>
			<version>4.5.0</version>
		</dependency>
		<dependency>
			<groupId>tools.jackson.core</groupId>
			<artifactId>jackson-databind</artifactId>
			<version>3.3.1</version>
		</dependency>
		<dependency>
			<groupId>org.apache.kafka</groupId>
			<artifactId>kafka-clients</artifactId>
			<version>4.4.0</version>
		</dependency>
		<dependency>
			<groupId>com.standardwebhooks</groupId>
			<artifactId>standardwebhooks</artifactId>
			<version>1.3.0</version>
		</dependency>
		<dependency>
			<groupId>org.junit.jupiter</groupId>
			<artifactId>junit-jupiter-api</artifactId>
			<version>6.1.3</version>
		</dependency>
	</dependencies>

	<build>
		<sourceDirectory>src</sourceDirectory>
	</build>
</project>
