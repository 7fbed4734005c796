<?xml version="1.0" encoding="UTF-8"?>
<!-- A user's application. test_binaries.py sets Postrider's version and platform. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
	<modelVersion>4.0.0</modelVersion>
	<parent>
		<groupId>org.springframework.boot</groupId>
		<artifactId>spring-boot-starter-parent</artifactId>
		<version>4.2.1</version>
	</parent>
	<groupId>app</groupId>
	<artifactId>app</artifactId>
	<version>1</version>

	<properties>
		<java.version>25</java.version>
	</properties>

	<dependencies>
		<dependency>
			<groupId>io.github.postrider</groupId>
			<artifactId>postrider-spring-boot-starter</artifactId>
			<version>${postrider.version}</version>
		</dependency>
		<dependency>
			<groupId>io.github.postrider</groupId>
			<artifactId>postrider-server</artifactId>
			<version>${postrider.version}</version>
			<classifier>${postrider.platform}</classifier>
			<scope>runtime</scope>
		</dependency>
		<dependency>
			<groupId>io.github.postrider</groupId>
			<artifactId>postrider-spring-boot-starter-test</artifactId>
			<version>${postrider.version}</version>
			<scope>test</scope>
		</dependency>
	</dependencies>

	<build>
		<plugins>
			<plugin>
				<groupId>org.springframework.boot</groupId>
				<artifactId>spring-boot-maven-plugin</artifactId>
			</plugin>
		</plugins>
	</build>
</project>
