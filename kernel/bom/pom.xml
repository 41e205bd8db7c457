<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.keelraft</groupId>
    <artifactId>keel-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>keel-bom</artifactId>
  <packaging>pom</packaging>
  <name>Keel BOM</name>
  <description>The versions of Keel's artifacts that belong together.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-kernel</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-kernel</artifactId>
        <version>${project.version}</version>
        <classifier>testkit</classifier>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-wal</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-wal-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-host</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-simulator</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-micrometer</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.keelraft</groupId>
        <artifactId>keel-sqlite</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <pomElements>
            <dependencyManagement>interpolate</dependencyManagement>
            <dependencies>remove</dependencies>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
