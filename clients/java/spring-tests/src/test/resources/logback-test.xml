<!-- The tests cause failures on purpose. To see their logs, pass -Dlog.level=INFO. -->
<configuration>
	<include resource="org/springframework/boot/logging/logback/defaults.xml"/>
	<include resource="org/springframework/boot/logging/logback/console-appender.xml"/>
	<root level="${log.level:-OFF}">
		<appender-ref ref="CONSOLE"/>
	</root>
</configuration>
