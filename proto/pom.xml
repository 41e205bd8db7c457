<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.keelraft</groupId>
    <artifactId>keel-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>keel-proto</artifactId>
  <name>Keel proto</name>
  <description>The wire format: the schema, compatible with etcd's raftpb, and a codec for the kernel's values.</description>

  <properties>
    <!--
      The oldest runtime without known holes (CVE-2024-7254). Generated classes need a runtime that is at least as new as their
      compiler, so users may have any version of protobuf-java from this one on.
    -->
    <protobuf.oldest.version>3.25.5</protobuf.oldest.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-kernel</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>${protobuf.oldest.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Groups of members with Keel and members with etcd's library. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>mixed-groups</id>
            <phase>generate-test-sources</phase>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>src/mixed/java</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.github.siom79.japicmp</groupId>
        <artifactId>japicmp-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compilerArgs combine.children="append">
            <!-- The generated classes use each other's deprecated PARSER. -->
            <arg>-Xlint:-deprecation</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <!-- Compiled against the oldest runtime, tested with the newest. -->
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <classpathDependencyExcludes>
            <classpathDependencyExclude>com.google.protobuf:protobuf-java</classpathDependencyExclude>
          </classpathDependencyExcludes>
          <additionalClasspathDependencies>
            <additionalClasspathDependency>
              <groupId>com.google.protobuf</groupId>
              <artifactId>protobuf-java</artifactId>
              <version>${protobuf.version}</version>
            </additionalClasspathDependency>
          </additionalClasspathDependencies>
        </configuration>
      </plugin>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protobuf.oldest.version}</protoc>
          <sourceDirectories>
            <sourceDirectory>src/main/proto</sourceDirectory>
          </sourceDirectories>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!--
        Coverage-guided fuzzing with Jazzer, in a build directory of its own. What it finds goes to proto/target/fuzz:
        mvn -B -ntp -Pfuzz -pl proto -am test -Dtest=BytesFromPeerFuzz -Dsurefire.failIfNoSpecifiedTests=false \
            -Dkeel.fuzz.duration=10m
      -->
      <id>fuzz</id>
      <properties>
        <jazzer.version>0.30.0</jazzer.version>
        <keel.fuzz.duration>1m</keel.fuzz.duration>
      </properties>
      <dependencies>
        <dependency>
          <groupId>com.code-intelligence</groupId>
          <artifactId>jazzer-junit</artifactId>
          <version>${jazzer.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <directory>${project.basedir}/target/fuzz</directory>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>fuzz-sources</id>
                <phase>generate-test-sources</phase>
                <goals>
                  <goal>add-test-source</goal>
                </goals>
                <configuration>
                  <sources>
                    <source>src/fuzz/java</source>
                  </sources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <test>BytesFromPeerFuzz</test>
              <includeJUnit5Engines>
                <engine>junit-jupiter</engine>
              </includeJUnit5Engines>
              <!-- Jazzer keeps here what it has learned, and what it finds. -->
              <workingDirectory>${project.build.directory}</workingDirectory>
              <environmentVariables>
                <JAZZER_FUZZ>1</JAZZER_FUZZ>
              </environmentVariables>
              <systemPropertyVariables>
                <jazzer.instrument>dev.keelraft.**</jazzer.instrument>
                <jazzer.max_duration>${keel.fuzz.duration}</jazzer.max_duration>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
