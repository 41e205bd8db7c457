<configuration>
  <!-- One line an event, to stderr: stdout belongs to what commands print. -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX,UTC} %-5level %logger{0}: %msg%n%ex</pattern>
    </encoder>
  </appender>
  <logger name="io.grpc" level="WARN"/>
  <root level="INFO">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
