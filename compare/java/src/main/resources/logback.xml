<!-- Standard output carries the answers to the driver. -->
<configuration>
	<appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
		<target>System.err</target>
		<encoder>
			<pattern>%level %logger: %message%n</pattern>
		</encoder>
	</appender>
	<!-- Warns whenever a thread had to wait for the processor. -->
	<logger name="org.jobrunr.jobs.filters" level="ERROR" />
	<root level="WARN">
		<appender-ref ref="stderr" />
	</root>
</configuration>
