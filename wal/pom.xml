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

  <artifactId>keel-wal</artifactId>
  <name>Keel write-ahead log</name>
  <description>Stores what a Ready holds, so that nothing acknowledged is lost, and says so when a disk has lost it.</description>

  <properties>
    <keel.mutants.skip>false</keel.mutants.skip>
    <keel.test25.skip>false</keel.test25.skip>
    <keel.test.forks>2</keel.test.forks>
    <keel.long.jvm>${keel.jvm.optimizing}</keel.long.jvm>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-kernel</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.keelraft</groupId>
      <artifactId>keel-kernel</artifactId>
      <classifier>testkit</classifier>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>com.github.siom79.japicmp</groupId>
        <artifactId>japicmp-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <phase>test-compile</phase>
            <goals>
              <!-- The fixtures for the tests of other modules, such as MemoryLogDisk and StrictDisk. -->
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!--
        The benchmarks of src/bench/java, in a build directory of their own; DISK is a directory on the disk that is measured:
        mvn -B -ntp -q -Pbench-wal -pl kernel,wal process-test-classes -Dbench.args="-prof gc AppendBenchmark -p directory=DISK"
        mvn -B -ntp -q -Pbench-wal -pl kernel,wal process-test-classes -Dbench.main=dev.keelraft.wal.Overhead -Dbench.args=DISK
      -->
      <id>bench-wal</id>
      <properties>
        <jmh.version>1.37</jmh.version>
        <bench.main>org.openjdk.jmh.Main</bench.main>
        <bench.args>-prof gc</bench.args>
        <!-- The libraries of SOFAJRaft do not agree on the versions of theirs. -->
        <enforcer.skip>true</enforcer.skip>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.openjdk.jmh</groupId>
          <artifactId>jmh-core</artifactId>
          <version>${jmh.version}</version>
          <scope>test</scope>
        </dependency>
        <!-- For LogComparison: SOFAJRaft, and the versions that it was built with. -->
        <dependency>
          <groupId>com.alipay.sofa</groupId>
          <artifactId>jraft-core</artifactId>
          <version>1.4.1</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.google.protobuf</groupId>
          <artifactId>protobuf-java</artifactId>
          <version>3.25.5</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.rocksdb</groupId>
          <artifactId>rocksdbjni</artifactId>
          <version>8.8.1</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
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
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <!-- Nobody claims the annotations of the tests. -->
                    <arg>-Xlint:-processing</arg>
                  </compilerArgs>
                  <annotationProcessorPaths combine.children="append">
                    <path>
                      <groupId>org.openjdk.jmh</groupId>
                      <artifactId>jmh-generator-annprocess</artifactId>
                      <version>${jmh.version}</version>
                    </path>
                  </annotationProcessorPaths>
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
                <!-- Not the goal by itself, which would run in the kernel too. -->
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
    <profile>
      <!-- What the tests reach: target/site/jacoco/index.html. -->
      <id>coverage</id>
      <properties>
        <keel.coverage.lines>0.97</keel.coverage.lines>
        <!-- Of two JVMs at once, the last one would overwrite what the other one has reached. -->
        <keel.test.forks>1</keel.test.forks>
        <keel.tests.excluded>faults</keel.tests.excluded>
        <keel.long>true</keel.long>
        <keel.test.jvm/>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Which faults in the log the tests would not notice: target/pit-reports/index.html. On JDK 17 only. -->
      <id>mutation</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <dependencies>
              <dependency>
                <groupId>org.pitest</groupId>
                <artifactId>pitest-junit5-plugin</artifactId>
                <version>1.2.3</version>
              </dependency>
            </dependencies>
            <configuration>
              <targetClasses>
                <param>dev.keelraft.wal.*</param>
              </targetClasses>
              <targetTests>
                <param>dev.keelraft.wal.*Test</param>
              </targetTests>
              <excludedTestClasses>
                <!-- Looks at byte code, not at behaviour. -->
                <param>dev.keelraft.wal.ArchitectureTest</param>
                <!-- They take long, and what they find other tests find too. -->
                <param>dev.keelraft.wal.CrashTest</param>
                <param>dev.keelraft.wal.SweepTest</param>
                <param>dev.keelraft.wal.ReusedSweepTest</param>
                <param>dev.keelraft.wal.PowerLossesTest</param>
                <param>dev.keelraft.wal.LyingDiskTest</param>
                <param>dev.keelraft.wal.UnsyncedSectorsTest</param>
                <param>dev.keelraft.wal.AllocationTest</param>
                <param>dev.keelraft.wal.BytesFromDiskTest</param>
                <param>dev.keelraft.wal.DiskFaultTest</param>
                <param>dev.keelraft.wal.InterruptTest</param>
                <param>dev.keelraft.wal.MovesTest</param>
                <param>dev.keelraft.wal.SpliceTest</param>
                <param>dev.keelraft.wal.WalLogContractTest</param>
              </excludedTestClasses>
              <excludedGroups>
                <param>faults</param>
                <!-- Seconds each, over what shorter tests of the same class reach too. -->
                <param>exhaustive</param>
              </excludedGroups>
              <mutators>
                <mutator>DEFAULTS</mutator>
              </mutators>
              <jvmArgs>
                <jvmArg>-ea</jvmArg>
                <!-- Each fault gets a JVM of a few seconds: the better compiler does not pay there. -->
                <jvmArg>-XX:TieredStopAtLevel=1</jvmArg>
                <jvmArg>-XX:+UseSerialGC</jvmArg>
                <!-- That a test fails is enough here. -->
                <jvmArg>-Djqwik.shrinking.default=OFF</jvmArg>
              </jvmArgs>
              <threads>2</threads>
              <timeoutFactor>1.5</timeoutFactor>
              <!-- Beside another build, three seconds are not yet an endless loop, and would be counted as a fault that was noticed. -->
              <timeoutConstant>5000</timeoutConstant>
              <outputFormats>
                <outputFormat>HTML</outputFormat>
                <outputFormat>XML</outputFormat>
              </outputFormats>
              <timestampedReports>false</timestampedReports>
              <mutationThreshold>85</mutationThreshold>
            </configuration>
            <executions>
              <execution>
                <id>mutate</id>
                <phase>verify</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!--
        What happens to real processes: killed at every system call and at random, disks that fail, fill up, hang and disappear.
        Takes about ten minutes; needs strace, and root for some. What is missing is said, and its tests are skipped:
        mvn -B -ntp verify -Pfaults -pl kernel,wal. With -Dkeel.faults.kills=1000 there are more random kills.
      -->
      <id>faults</id>
      <properties>
        <keel.test25.skip>true</keel.test25.skip>
        <keel.tests.excluded/>
        <keel.tests.only>faults</keel.tests.only>
      </properties>
    </profile>
    <profile>
      <!--
        A million power losses, ten thousand segments, and all cases of the tests of which the profile "long" runs a sixth; about half an hour:
        mvn -B -ntp -Pcrashes -pl kernel,wal test
      -->
      <id>crashes</id>
      <properties>
        <keel.wal.losses>1000000</keel.wal.losses>
        <keel.long>true</keel.long>
        <keel.test.jvm/>
        <keel.test25.skip>true</keel.test25.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <test>PowerLossesTest,LyingDiskTest,LimitsTest,CrashTest,SweepTest,ReusedSweepTest,WalRepairTest</test>
              <systemPropertyVariables>
                <keel.wal.losses>${keel.wal.losses}</keel.wal.losses>
                <keel.wal.liars>20000</keel.wal.liars>
                <keel.wal.step>1</keel.wal.step>
                <keel.wal.segments>10000</keel.wal.segments>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!--
        Coverage-guided fuzzing with Jazzer, in a build directory of its own. What it finds goes to wal/target/fuzz:
        mvn -B -ntp -Pfuzz -pl wal -am test -Dtest=BytesFromDiskFuzz -Dsurefire.failIfNoSpecifiedTests=false \
            -Dkeel.fuzz.duration=10m
      -->
      <id>fuzz</id>
      <properties>
        <jazzer.version>0.30.0</jazzer.version>
        <keel.fuzz.duration>1m</keel.fuzz.duration>
        <keel.test25.skip>true</keel.test25.skip>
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
              <test>BytesFromDiskFuzz</test>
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
