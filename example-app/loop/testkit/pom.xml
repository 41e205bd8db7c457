<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.keelraft</groupId>
    <artifactId>keel-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>keel-loop-testkit</artifactId>
  <name>Keel loop: simulation</name>
  <description>Runs keel-loop and your state machine in the simulator.</description>

  <properties>
    <keel.mutants.skip>false</keel.mutants.skip>
    <keel.tests.slow>sampled</keel.tests.slow>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-loop</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-wal-testkit</artifactId>
      <version>${project.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.keelraft.loop.testkit</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
