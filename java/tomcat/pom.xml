<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.github.sessnode</groupId>
    <artifactId>sessnode-parent</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>sessnode-tomcat</artifactId>
  <name>sessnode for Tomcat 10.1 and 11</name>

  <properties>
    <!-- The classes are compiled against 10.1. Tests run them on tomcat.test.version. -->
    <tomcat.compile.version>10.1.59</tomcat.compile.version>
    <tomcat.test.version>11.0.29</tomcat.test.version>
  </properties>

  <dependencies>
    <!-- Optional, because the jar contains it. -->
    <dependency>
      <groupId>io.github.sessnode</groupId>
      <artifactId>sessnode-client</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.tomcat.embed</groupId>
      <artifactId>tomcat-embed-core</artifactId>
      <version>${tomcat.compile.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.tomcat.embed</groupId>
      <artifactId>tomcat-embed-websocket</artifactId>
      <version>${tomcat.compile.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.github.sessnode</groupId>
      <artifactId>sessnode-testing</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <classpathDependencyExcludes>
            <exclude>org.apache.tomcat*:*</exclude>
          </classpathDependencyExcludes>
          <additionalClasspathDependencies>
            <dependency>
              <groupId>org.apache.tomcat.embed</groupId>
              <artifactId>tomcat-embed-websocket</artifactId>
              <version>${tomcat.test.version}</version>
            </dependency>
          </additionalClasspathDependencies>
          <systemPropertyVariables>
            <tomcat.test.version>${tomcat.test.version}</tomcat.test.version>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <filters>
                <filter>
                  <artifact>io.github.sessnode:sessnode-client</artifact>
                  <excludes>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                  </excludes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Also runs the tests on 10.1. -->
    <profile>
      <id>all</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>tomcat-10</id>
                <goals>
                  <goal>test</goal>
                </goals>
                <configuration>
                  <reportNameSuffix>10.1</reportNameSuffix>
                  <additionalClasspathDependencies>
                    <dependency>
                      <groupId>org.apache.tomcat.embed</groupId>
                      <artifactId>tomcat-embed-websocket</artifactId>
                      <version>${tomcat.compile.version}</version>
                    </dependency>
                  </additionalClasspathDependencies>
                  <systemPropertyVariables>
                    <tomcat.test.version>${tomcat.compile.version}</tomcat.test.version>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
