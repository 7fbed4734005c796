<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
	<modelVersion>4.0.0</modelVersion>
	<parent>
		<groupId>io.github.postrider</groupId>
		<artifactId>postrider-spring-tests</artifactId>
		<version>0.5.0</version>
	</parent>
	<artifactId>postrider-spring-tests-boot3</artifactId>

	<properties>
		<spring-boot.version>${spring-boot3.version}</spring-boot.version>
		<modulith.version>1.4.13</modulith.version>
	</properties>

	<build>
		<testSourceDirectory>../src/test/java</testSourceDirectory>
		<testResources>
			<testResource>
				<directory>../src/test/resources</directory>
			</testResource>
		</testResources>
	</build>

	<profiles>
		<!-- Outside the long tier, only what differs between the versions of Spring Boot runs here. -->
		<profile>
			<id>differences</id>
			<activation>
				<property>
					<name>!env.POSTRIDER_TEST_LONG</name>
				</property>
			</activation>
			<properties>
				<test>
					ConfigurationTests, InboxTests, OrdersTests, StandInTests*, WholeApplicationTests,
					LifecycleTests#theWorkerDrainsWithTheContextAndStartsWithItAgain
				</test>
			</properties>
		</profile>
	</profiles>
</project>
