<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
	<modelVersion>4.0.0</modelVersion>
	<!-- This parent brings the project's checks. Your application keeps its own. -->
	<parent>
		<groupId>io.github.postrider</groupId>
		<artifactId>postrider-parent</artifactId>
		<version>0.5.0</version>
		<relativePath />
	</parent>
	<groupId>shop</groupId>
	<artifactId>shop</artifactId>
	<version>1</version>
	<packaging>pom</packaging>

	<modules>
		<module>orders</module>
		<module>ledger</module>
	</modules>

	<properties>
		<spring-boot.version>4.2.1</spring-boot.version>
	</properties>

	<dependencyManagement>
		<dependencies>
			<dependency>
				<groupId>org.springframework.boot</groupId>
				<artifactId>spring-boot-dependencies</artifactId>
				<version>${spring-boot.version}</version>
				<type>pom</type>
				<scope>import</scope>
			</dependency>
		</dependencies>
	</dependencyManagement>

	<dependencies>
		<dependency>
			<groupId>io.github.postrider</groupId>
			<artifactId>postrider-spring-boot-starter</artifactId>
			<version>0.5.0</version>
		</dependency>
	</dependencies>

	<build>
		<finalName>${project.artifactId}</finalName>
		<plugins>
			<plugin>
				<groupId>org.springframework.boot</groupId>
				<artifactId>spring-boot-maven-plugin</artifactId>
				<version>${spring-boot.version}</version>
				<executions>
					<execution>
						<goals>
							<goal>repackage</goal>
						</goals>
					</execution>
				</executions>
			</plugin>
		</plugins>
	</build>
</project>
