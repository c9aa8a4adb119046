# The checks against earlier releases.

.PHONY: compat compat-api compat-build compat-jars compat-charts upgrade-test stored-data-test stored-files-test stored-java-sessions

# $(call compat,CHECK) builds tools/compat and runs one of its checks. The check builds releases, so it runs outside the workspace.
compat = $(MAKE) --silent bin/nested.work && $(IN_NESTED) $(GO) build -o bin/compat-tool ./tools/compat && cd tools/compat && \
	HELM=$(abspath $(HELM)) TOMCATS='$(notdir $(TOMCATS))' ../../bin/compat-tool $(1) $(if $(FROM),-from $(FROM))

compat: compat-api compat-jars compat-charts ## check that the API, commands, settings, metrics, jars and charts of every release, or of FROM=REV, still work

compat-api: # the part of compat about the Go API, commands, settings and metrics
	$(call compat,api)

compat-build: java-tools # the part of the checks against releases that has no deadlines: build each release's programs and jars
	$(call compat,build)

# A suite that needs the sessnode of a release depends on $(call released_node,COMMIT), where COMMIT begins a line of released.txt.
released_node = bin/released/$(filter $(1)%,$(RELEASES))/sessnode

bin/released/%/sessnode:
	$(call compat,build-node) -from $*

compat-jars: build bin/java/built bin/japicmp # the part of compat about the jars' API, <Manager> attributes and Spring properties
	$(call compat,jars)

compat-charts: $(HELM) # the part of compat about Helm values
	$(call compat,charts)

bin/japicmp: tools/compat/japicmp.xml | java-tools
	rm -rf $@ $@.part
	$(MAVEN) --quiet --file $< org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=$(CURDIR)/$@.part
	mv $@.part $@

upgrade-test: ## replace the nodes of the newest release, or of FROM=REV or FROM=all, by today's, one at a time, under load: no request may fail
	$(call compat,upgrade -from newest $(ARGS))

stored-data-test: stored-files-test stored-java-sessions ## open the disks, archives, exports and Java sessions that the releases, or FROM=REV, write; installs PostgreSQL and a JDK (apt-get, root)

stored-files-test: archive-packages # the part of stored-data-test about disks, archives and exports
	$(call compat,data)

stored-java-sessions: build bin/java/built # the part of stored-data-test that runs Tomcat and Spring Boot
	$(call compat,java-sessions)
