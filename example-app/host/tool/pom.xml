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

  <artifactId>keel-tool</artifactId>
  <name>Keel tool</name>
  <description>The command line tool for operators of any service on keel-host.</description>

  <properties>
    <keel.runnable.jar>${project.build.directory}/keel-tool.jar</keel.runnable.jar>
    <keel.runnable.main>dev.keelraft.tool.KeelTool</keel.runnable.main>
    <surefire.runOrder>reversealphabetical</surefire.runOrder>
    <keel.mutants.skip>false</keel.mutants.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-host</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-wal-tool</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-example-bank</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-host</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-wal</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <!-- The same jar as an artifact. -->
            <id>published</id>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <shadedArtifactAttached>true</shadedArtifactAttached>
              <shadedClassifierName>all</shadedClassifierName>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
