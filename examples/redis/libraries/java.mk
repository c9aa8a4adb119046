LIBRARY_SETS += java

libraries-java:
	.ci/debian-packages $(DEBIAN_JAVA)
	$(MAKE) bin/libraries/java/installed

# Jars of earlier versions must not stay on the class path.
bin/libraries/java/installed: $(LIBRARIES)/java/pom.xml $(wildcard $(LIBRARIES)/java/src/main/java/site/*.java)
	rm -rf $(@D)
	$(MAVEN) --quiet --file $< compiler:compile dependency:copy-dependencies
	@touch $@
