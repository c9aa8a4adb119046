<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.github.sessnode</groupId>
    <artifactId>sessnode-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>sessnode-spring-session</artifactId>
  <name>sessnode for Spring Session</name>

  <properties>
    <!-- The Spring Session that Boot ${boot4.version} manages. -->
    <boot4.session.version>4.2.0</boot4.session.version>
    <!-- Boot 3 and its libraries, which the tests on Boot 4 leave out. -->
    <boot3.libraries>org.springframework*,org.apache.*,org.slf4j,org.yaml,ch.qos.*,com.fasterxml.*,io.micrometer,jakarta.*</boot3.libraries>
  </properties>

  <!-- All is compiled against Boot 3. An application's own Boot decides the version of Spring Session. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${boot3.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.github.sessnode</groupId>
      <artifactId>sessnode-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.session</groupId>
      <artifactId>spring-session-core</artifactId>
      <exclusions>
        <!-- Spring brings its own logging bridge, and in version 7 another one. -->
        <exclusion>
          <groupId>org.springframework</groupId>
          <artifactId>spring-jcl</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-security</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.github.sessnode</groupId>
      <artifactId>sessnode-testing</artifactId>
    </dependency>
  </dependencies>

  <!-- The tests run on Boot 4. With -Pall the same classes also run on Boot 3, and on Boot 4 with its own session module. -->
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <systemPropertyVariables>
                <boot.version>${boot4.version}</boot.version>
              </systemPropertyVariables>
              <classpathDependencyExcludes>${boot3.libraries}</classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <dependency>
                  <groupId>org.springframework.boot</groupId>
                  <artifactId>spring-boot-starter-webmvc</artifactId>
                  <version>${boot4.version}</version>
                </dependency>
                <dependency>
                  <groupId>org.springframework.boot</groupId>
                  <artifactId>spring-boot-starter-security</artifactId>
                  <version>${boot4.version}</version>
                </dependency>
                <dependency>
                  <groupId>org.springframework.session</groupId>
                  <artifactId>spring-session-core</artifactId>
                  <version>${boot4.session.version}</version>
                </dependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>all</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>boot3</id>
                <goals>
                  <goal>test</goal>
                </goals>
                <configuration>
                  <systemPropertyVariables>
                    <boot.version>${boot3.version}</boot.version>
                    <boot.sessions>true</boot.sessions>
                  </systemPropertyVariables>
                </configuration>
              </execution>
              <execution>
                <id>boot4-with-session-module</id>
                <goals>
                  <goal>test</goal>
                </goals>
                <configuration>
                  <systemPropertyVariables>
                    <boot.version>${boot4.version}</boot.version>
                    <boot.sessions>true</boot.sessions>
                  </systemPropertyVariables>
                  <classpathDependencyExcludes>${boot3.libraries}</classpathDependencyExcludes>
                  <additionalClasspathDependencies>
                    <dependency>
                      <groupId>org.springframework.boot</groupId>
                      <artifactId>spring-boot-starter-webmvc</artifactId>
                      <version>${boot4.version}</version>
                    </dependency>
                    <dependency>
                      <groupId>org.springframework.boot</groupId>
                      <artifactId>spring-boot-starter-security</artifactId>
                      <version>${boot4.version}</version>
                    </dependency>
                    <dependency>
                      <groupId>org.springframework.boot</groupId>
                      <artifactId>spring-boot-session</artifactId>
                      <version>${boot4.version}</version>
                    </dependency>
                  </additionalClasspathDependencies>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
