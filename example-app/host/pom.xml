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

  <artifactId>keel-host</artifactId>
  <name>Keel host</name>
  <description>Runs replicated state machines: threads, log, snapshots and network around the kernel.</description>

  <properties>
    <!-- More JVMs than processors: many of these tests wait for time-outs. -->
    <keel.test.forks>4</keel.test.forks>
    <keel.mutants.skip>false</keel.mutants.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-kernel</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-wal</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jctools</groupId>
      <artifactId>jctools-core-jdk11</artifactId>
    </dependency>

    <!-- The simulator that hosts run in. -->
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-kernel</artifactId>
      <classifier>testkit</classifier>
      <scope>test</scope>
    </dependency>
    <!-- The file system in memory, which can lose power at any of its operations. -->
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-wal</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <!-- The stores of the bank. -->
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
        <!-- Applications to copy from. The tests run them. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>examples</id>
            <phase>generate-test-sources</phase>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>src/example/java</source>
                <!-- keel-simulator needs this module, and the careless user here needs its network. -->
                <source>../simulator/src/main/java/dev/keelraft/simulator/internal</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.github.siom79.japicmp</groupId>
        <artifactId>japicmp-maven-plugin</artifactId>
        <executions>
          <execution>
            <!-- That release had no keel-host. -->
            <id>keeps-0.1.0</id>
            <phase>none</phase>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <!-- The contract of transports, which the example server's passes too. -->
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <excludes>
                <exclude>dev/keelraft/simulator/**</exclude>
                <exclude>junit-platform.properties</exclude>
              </excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!--
        The benchmark of src/bench/java, in a build directory of its own, so that no jar of another build has it:
        mvn -B -ntp -q -Pbench -pl kernel,proto,wal,example-app/host process-test-classes -Dbench.args="1000 10"
      -->
      <id>bench</id>
      <properties>
        <bench.main>dev.keelraft.host.ManyGroupsCluster</bench.main>
        <bench.args>1000 10</bench.args>
      </properties>
      <build>
        <directory>${project.basedir}/target/bench</directory>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>bench-sources</id>
                <phase>generate-test-sources</phase>
                <goals>
                  <goal>add-test-source</goal>
                </goals>
                <configuration>
                  <sources>
                    <source>src/bench/java</source>
                  </sources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>bench</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>java</executable>
                  <classpathScope>test</classpathScope>
                  <commandlineArgs>-cp %classpath ${bench.main} ${bench.args}</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
