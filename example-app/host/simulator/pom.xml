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

  <artifactId>keel-simulator</artifactId>
  <name>Keel simulator</name>
  <description>Tests a state machine on real hosts in virtual time, with crashes, partitions and new members.</description>

  <properties>
    <keel.tests.slow>sampled</keel.tests.slow>
    <keel.mutants.skip>false</keel.mutants.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-host</artifactId>
    </dependency>
    <!-- The random numbers, and the page of a failure. -->
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-kernel</artifactId>
      <classifier>testkit</classifier>
    </dependency>

    <!-- The file system with the rules of Windows. -->
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-wal</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <!-- The banks and the locks of keel-host, and their stores. -->
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-host</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2-mvstore</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.keelraft.simulator</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
