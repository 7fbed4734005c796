<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
	<modelVersion>4.0.0</modelVersion>
	<groupId>io.github.postrider</groupId>
	<artifactId>postrider-parent</artifactId>
	<version>0.5.0</version>
	<packaging>pom</packaging>

	<name>Postrider for Java</name>
	<description>A transactional outbox, event bus and job queue on PostgreSQL</description>
	<url>https://github.com/postrider/postrider</url>
	<licenses>
		<license>
			<name>MIT</name>
		</license>
		<license>
			<name>Apache-2.0</name>
		</license>
	</licenses>
	<developers>
		<developer>
			<name>The Postrider authors</name>
		</developer>
	</developers>
	<scm>
		<url>https://github.com/postrider/postrider</url>
		<connection>scm:git:https://github.com/postrider/postrider.git</connection>
	</scm>

	<modules>
		<module>postrider-client</module>
		<module>postrider-spring-boot-starter</module>
		<module>postrider-spring-boot-starter-test</module>
		<module>spring-tests</module>
	</modules>

	<properties>
		<maven.compiler.release>25</maven.compiler.release>
		<maven.compiler.parameters>true</maven.compiler.parameters>
		<project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
		<!-- Tests end before the optimizing compiler would pay off. -->
		<argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC</argLine>
		<spring-boot3.version>3.5.16</spring-boot3.version>
		<spring-boot4.version>4.2.1</spring-boot4.version>
	</properties>

	<dependencies>
		<dependency>
			<groupId>org.jspecify</groupId>
			<artifactId>jspecify</artifactId>
			<version>1.0.1</version>
		</dependency>
	</dependencies>

	<build>
		<pluginManagement>
			<plugins>
				<plugin>
					<artifactId>maven-compiler-plugin</artifactId>
					<version>3.16.0</version>
				</plugin>
				<plugin>
					<artifactId>maven-dependency-plugin</artifactId>
					<version>3.11.0</version>
				</plugin>
				<plugin>
					<artifactId>maven-install-plugin</artifactId>
					<version>3.2.0</version>
				</plugin>
				<plugin>
					<artifactId>maven-jar-plugin</artifactId>
					<version>3.5.1</version>
				</plugin>
				<plugin>
					<artifactId>maven-resources-plugin</artifactId>
					<version>3.5.0</version>
				</plugin>
				<plugin>
					<artifactId>maven-surefire-plugin</artifactId>
					<version>3.7.0</version>
				</plugin>
			</plugins>
		</pluginManagement>
		<plugins>
			<plugin>
				<groupId>io.spring.javaformat</groupId>
				<artifactId>spring-javaformat-maven-plugin</artifactId>
				<version>0.0.48</version>
			</plugin>
			<plugin>
				<artifactId>maven-enforcer-plugin</artifactId>
				<version>3.8.0</version>
				<executions>
					<execution>
						<goals>
							<goal>enforce</goal>
						</goals>
						<configuration>
							<rules>
								<requireJavaVersion>
									<version>25</version>
									<message>Postrider needs Java 25 or later, but Maven runs on ${java.version}. Set JAVA_HOME to a newer JDK.</message>
								</requireJavaVersion>
								<requireMavenVersion>
									<version>3.10</version>
									<message>Postrider's build needs Maven 3.10 or later, but this is ${maven.version}.</message>
								</requireMavenVersion>
							</rules>
						</configuration>
					</execution>
				</executions>
			</plugin>
		</plugins>
	</build>

	<profiles>
		<!-- The format, and the static checks. Error Prone needs the options in .mvn/jvm.config. -->
		<profile>
			<id>checks</id>
			<build>
				<plugins>
					<plugin>
						<groupId>io.spring.javaformat</groupId>
						<artifactId>spring-javaformat-maven-plugin</artifactId>
						<executions>
							<execution>
								<phase>validate</phase>
								<goals>
									<goal>validate</goal>
								</goals>
							</execution>
						</executions>
					</plugin>
					<plugin>
						<artifactId>maven-compiler-plugin</artifactId>
						<executions>
							<execution>
								<id>default-compile</id>
								<configuration>
									<failOnWarning>true</failOnWarning>
									<compilerArgs combine.children="append">
										<arg>-Xlint:all,-processing,-serial,-classfile</arg>
										<arg>-XDcompilePolicy=simple</arg>
										<arg>-XDaddTypeAnnotationsToSymbol=true</arg>
										<arg>--should-stop=ifError=FLOW</arg>
										<arg>-Xplugin:ErrorProne -XepOpt:NullAway:OnlyNullMarked=true</arg>
									</compilerArgs>
									<annotationProcessorPaths combine.children="append">
										<path>
											<groupId>com.google.errorprone</groupId>
											<artifactId>error_prone_core</artifactId>
											<version>2.54.0</version>
										</path>
										<path>
											<groupId>com.uber.nullaway</groupId>
											<artifactId>nullaway</artifactId>
											<version>0.14.4</version>
										</path>
									</annotationProcessorPaths>
								</configuration>
							</execution>
						</executions>
					</plugin>
				</plugins>
			</build>
		</profile>
		<!-- One Javadoc for the published modules. javadoc.sh runs it, and judges its warnings. -->
		<profile>
			<id>reference</id>
			<build>
				<plugins>
					<plugin>
						<artifactId>maven-javadoc-plugin</artifactId>
						<version>3.12.0</version>
						<inherited>false</inherited>
						<executions>
							<!-- This phase compiles nothing, so the classes of other builds stay as they are. -->
							<execution>
								<phase>validate</phase>
								<goals>
									<goal>aggregate-no-fork</goal>
								</goals>
							</execution>
						</executions>
						<configuration>
							<outputDirectory>${reference.directory}</outputDirectory>
							<javadocOptionsDir>${reference.directory}</javadocOptionsDir>
							<staleDataPath>${reference.directory}/sources.txt</staleDataPath>
							<overview>${maven.multiModuleProjectDirectory}/overview.html</overview>
							<doctitle>Postrider for Java ${project.version}</doctitle>
							<windowtitle>Postrider for Java</windowtitle>
							<bottom>Postrider ${project.version}</bottom>
							<doclint>all</doclint>
							<detectOfflineLinks>false</detectOfflineLinks>
							<nodeprecatedlist>true</nodeprecatedlist>
							<nohelp>true</nohelp>
							<notimestamp>true</notimestamp>
							<notree>true</notree>
							<use>false</use>
							<additionalOptions>-Xmaxwarns 100000</additionalOptions>
							<additionalJOptions>
								<option>-J-XX:TieredStopAtLevel=1</option>
								<option>-J-XX:+UseSerialGC</option>
								<option>-J-Duser.language=en</option>
							</additionalJOptions>
						</configuration>
					</plugin>
				</plugins>
			</build>
		</profile>
	</profiles>
</project>
