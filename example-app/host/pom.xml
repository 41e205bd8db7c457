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
    <surefire.runOrder>reversealphabetical</surefire.runOrder>
    <keel.mutants.skip>false</keel.mutants.skip>
    <keel.test25.skip>false</keel.test25.skip>
    <!-- What a newer JVM can change: sockets and TLS. -->
    <keel.test25.classes>%regex[.*/(ClientPort|TcpTransport|Tls|TlsChannel|TlsTransport)Test.class]</keel.test25.classes>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Compiled and tested with the oldest runtime. The tests of the other modules run hosts with the newest. -->
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-java</artifactId>
        <version>${protobuf.oldest.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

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
    <!-- Checks the classes that threads share. -->
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <version>${lincheck.version}</version>
      <scope>test</scope>
      <exclusions>
        <!-- AssertJ brings a newer one. -->
        <exclusion>
          <groupId>net.bytebuddy</groupId>
          <artifactId>byte-buddy</artifactId>
        </exclusion>
        <!-- It comes in two versions, and only compilers read it. -->
        <exclusion>
          <groupId>org.jetbrains</groupId>
          <artifactId>annotations</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
      <version>${sqlite.version}</version>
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
                <source>tutorial/src/main/java</source>
                <!-- keel-simulator needs this module, and the fixtures here need its network. -->
                <source>../simulator/src/main/java/dev/keelraft/simulator/internal</source>
                <!-- So does keel-sqlite, which the simulations here use. -->
                <source>../sqlite/src/main/java</source>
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
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <!-- The queue of jctools-core-jdk11 uses jctools-core, which users may have in an older version. -->
            <id>oldest-jctools</id>
            <phase>${keel.versions.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <reportsDirectory>${project.build.directory}/surefire-reports-oldest-jctools</reportsDirectory>
              <forkCount>1</forkCount>
              <includes>
                <include>InboxTest</include>
              </includes>
              <classpathDependencyExcludes>
                <classpathDependencyExclude>org.jctools:jctools-core</classpathDependencyExclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <additionalClasspathDependency>
                  <groupId>org.jctools</groupId>
                  <artifactId>jctools-core</artifactId>
                  <version>${jctools.oldest.version}</version>
                </additionalClasspathDependency>
              </additionalClasspathDependencies>
            </configuration>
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
              <includes>
                <include>dev/keelraft/host/TransportContract*</include>
                <include>dev/keelraft/host/FaultyProxy*</include>
                <include>dev/keelraft/testsupport/Await*</include>
                <include>dev/keelraft/testsupport/LongRun*</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The tests on JDK 25 forbid sun.misc.Unsafe, which the oldest protobuf-java needs. -->
      <id>jdk25</id>
      <activation>
        <file>
          <exists>${env.JAVA_25_HOME}/bin/java</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>test-on-25</id>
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
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!--
        The benchmark of src/bench/java, in a build directory of its own, so that no jar of another build has it:
        mvn -B -ntp -q -Pbench -pl kernel,proto,wal,example-app/host process-test-classes -Dbench.args="1000 10"
      -->
      <id>bench</id>
      <properties>
        <bench.main>dev.keelraft.host.ManyGroupsCluster</bench.main>
        <bench.args>1000 10</bench.args>
        <!-- As in the figures of the pages. -->
        <protobuf.oldest.version>${protobuf.version}</protobuf.oldest.version>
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
                    <source>../bank/src/main/java</source>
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
    <profile>
      <!--
        The comparison with other libraries, in src/compare. Settings.java has its options:
        mvn -B -ntp -q -Pcompare -pl kernel,proto,wal,example-app/host process-test-classes -Dcompare.args="turns=11"
      -->
      <id>compare</id>
      <properties>
        <!-- A jar of another library has an annotation processor. -->
        <maven.compiler.proc>none</maven.compiler.proc>
        <compare.args/>
        <!-- As in the figures of the pages. -->
        <protobuf.oldest.version>${protobuf.version}</protobuf.oldest.version>
        <!-- Three libraries do not agree on the versions of theirs. -->
        <enforcer.skip>true</enforcer.skip>
        <ratis.version>3.2.1</ratis.version>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.hdrhistogram</groupId>
          <artifactId>HdrHistogram</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.aeron</groupId>
          <artifactId>aeron-all</artifactId>
          <version>1.49.3</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.alipay.sofa</groupId>
          <artifactId>jraft-core</artifactId>
          <version>1.4.1</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.ratis</groupId>
          <artifactId>ratis-server</artifactId>
          <version>${ratis.version}</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.ratis</groupId>
          <artifactId>ratis-grpc</artifactId>
          <version>${ratis.version}</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.ratis</groupId>
          <artifactId>ratis-metrics-default</artifactId>
          <version>3.2.0</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.slf4j</groupId>
          <artifactId>slf4j-simple</artifactId>
          <version>${slf4j.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <directory>${project.basedir}/target/compare</directory>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>compare-sources</id>
                <phase>generate-test-sources</phase>
                <goals>
                  <goal>add-test-source</goal>
                </goals>
                <configuration>
                  <sources>
                    <source>src/compare/java</source>
                  </sources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <!-- The versions that SOFAJRaft was built with. This build has others. -->
                <id>libraries-of-jraft</id>
                <phase>generate-test-sources</phase>
                <goals>
                  <goal>copy</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/jraft</outputDirectory>
                  <artifactItems>
                    <artifactItem>
                      <groupId>com.google.protobuf</groupId>
                      <artifactId>protobuf-java</artifactId>
                      <version>3.25.5</version>
                    </artifactItem>
                    <artifactItem>
                      <groupId>org.rocksdb</groupId>
                      <artifactId>rocksdbjni</artifactId>
                      <version>8.8.1</version>
                    </artifactItem>
                    <artifactItem>
                      <groupId>io.netty</groupId>
                      <artifactId>netty-all</artifactId>
                      <version>4.1.42.Final</version>
                    </artifactItem>
                  </artifactItems>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>compare</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>java</executable>
                  <classpathScope>test</classpathScope>
                  <commandlineArgs>-cp %classpath dev.keelraft.host.compare.Comparison ${compare.args}</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!--
        Which faults in sessions, reads, stores and membership the tests would not notice: target/pit-reports/index.html.
        On JDK 17 only. -Dkeel.mutation.classes='Calls|Reads' selects other classes.
        mvn -B -ntp verify -pl example-app/host -am -Pmutation -DskipTests
      -->
      <id>mutation</id>
      <properties>
        <keel.mutation.sessions>SessionTable|ClientCommands|SessionRows|HostRows|MachineState|HeapState|Proposal|Writes|Calls</keel.mutation.sessions>
        <keel.mutation.reads>Reads|LocalReads</keel.mutation.reads>
        <keel.mutation.durability>DiskState|OpenStore|DiskStates|Storing|Snapshots|LogThread</keel.mutation.durability>
        <keel.mutation.membership>MemberChanges|Members|Bootstrap|BootstrapAnswer|BootstrapQuestion|AbsentGroups</keel.mutation.membership>
        <keel.mutation.classes>${keel.mutation.sessions}|${keel.mutation.reads}|${keel.mutation.durability}|${keel.mutation.membership}</keel.mutation.classes>
      </properties>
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
              <!-- So -DskipTests skips only the profiles of the same name in the kernel and the log. -->
              <skipTests>false</skipTests>
              <targetClasses>
                <param>~dev\.keelraft\.host\.internal\.\w*\.(${keel.mutation.classes})(\$.*)?</param>
              </targetClasses>
              <targetTests>
                <param>dev.keelraft.host.*Test</param>
              </targetTests>
              <excludedTestClasses>
                <!-- They look at byte code or at other classes. -->
                <param>~.*\.(Architecture|Module|Placement)Test</param>
                <param>dev.keelraft.host.transport.*</param>
                <!-- They have sockets or processes, or wait for threads. A fault would make each of them wait for its timeout. -->
                <param>~dev\.keelraft\.host\.(bank|chaos|tcp)\..*</param>
                <param>~.*\.(Addresses|Backups|Close|DigestProbes|Examples|Health|HostOnFiles|LeaderJobs|Locks|LoopThreads|Messages|OnDisk)Test</param>
                <param>~.*\.(RaftHost|Rescue|Restore|Split|TurnedByHand|UserCode|WindowsRules|WrongArguments)Test</param>
                <param>~.*\.(FullDisks|GroupDriver|InboundHandler|Inbox|LoopThread|Troubles)Test</param>
                <!-- A fault that no other test notices would wait for each of these: they take seconds. -->
                <param>~.*\.(Availability|CarelessUser|Quiescence|QuiescenceOnThreads|SimulatedSchedules|Simulation)Test</param>
              </excludedTestClasses>
              <excludedGroups>
                <param>long</param>
                <param>faults</param>
              </excludedGroups>
              <avoidCallsTo>
                <avoidCallsTo>java.lang.System$Logger</avoidCallsTo>
              </avoidCallsTo>
              <mutators>
                <mutator>DEFAULTS</mutator>
              </mutators>
              <jvmArgs>
                <jvmArg>-ea</jvmArg>
                <!-- Each fault gets a JVM of a few seconds: the better compiler does not pay there. -->
                <jvmArg>-XX:TieredStopAtLevel=1</jvmArg>
                <jvmArg>-XX:+UseSerialGC</jvmArg>
                <jvmArg>-Xmx1g</jvmArg>
                <!-- That a test fails is enough here. -->
                <jvmArg>-Djqwik.shrinking.default=OFF</jvmArg>
              </jvmArgs>
              <!-- The options above are all that the JVMs get. -->
              <parseSurefireConfig>false</parseSurefireConfig>
              <threads>1</threads>
              <timeoutFactor>1.5</timeoutFactor>
              <!-- On a busy machine, three seconds are not yet an endless loop, and would count as a fault that was noticed. -->
              <timeoutConstant>5000</timeoutConstant>
              <outputFormats>
                <outputFormat>HTML</outputFormat>
                <outputFormat>XML</outputFormat>
              </outputFormats>
              <timestampedReports>false</timestampedReports>
              <mutationThreshold>90</mutationThreshold>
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
  </profiles>
</project>
