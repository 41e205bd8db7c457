<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.keelraft</groupId>
    <artifactId>keel-example-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../parent/pom.xml</relativePath>
  </parent>

  <artifactId>keel-sqlite</artifactId>
  <name>Keel for SQLite</name>
  <description>A replicated state machine whose state is an SQLite database.</description>

  <properties>
    <keel.test.forks>2</keel.test.forks>
    <keel.tests.slow>sampled</keel.tests.slow>
    <keel.mutants.skip>false</keel.mutants.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-host</artifactId>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
      <version>${sqlite.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-simulator</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <!-- Spring Boot chooses the version of the driver. -->
            <id>oldest-driver</id>
            <phase>${keel.versions.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <reportsDirectory>${project.build.directory}/surefire-reports-oldest-driver</reportsDirectory>
              <includes>
                <include>SqliteStateMachineTest</include>
                <include>CommandsTest</include>
                <include>MigrationTest</include>
                <include>FilesTest</include>
                <include>RulesTest</include>
              </includes>
              <classpathDependencyExcludes>
                <classpathDependencyExclude>org.xerial:sqlite-jdbc</classpathDependencyExclude>
                <classpathDependencyExclude>org.slf4j:slf4j-api</classpathDependencyExclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <additionalClasspathDependency>
                  <groupId>org.xerial</groupId>
                  <artifactId>sqlite-jdbc</artifactId>
                  <version>${sqlite.oldest.version}</version>
                </additionalClasspathDependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
          <execution>
            <!-- RulesTest is left out: it replays faults of older drivers in format 5, of which this one has mended three. -->
            <id>newest-driver</id>
            <phase>${keel.versions.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <reportsDirectory>${project.build.directory}/surefire-reports-newest-driver</reportsDirectory>
              <includes>
                <include>SqliteStateMachineTest</include>
                <include>CommandsTest</include>
                <include>MigrationTest</include>
                <include>FilesTest</include>
              </includes>
              <classpathDependencyExcludes>
                <classpathDependencyExclude>org.xerial:sqlite-jdbc</classpathDependencyExclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <additionalClasspathDependency>
                  <groupId>org.xerial</groupId>
                  <artifactId>sqlite-jdbc</artifactId>
                  <version>${sqlite.newest.version}</version>
                </additionalClasspathDependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.keelraft.sqlite</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
