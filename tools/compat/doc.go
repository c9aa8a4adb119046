// Command compat checks this checkout against every release in released.txt, from the point of view of its users.
//
//	go run . api       # make compat
//	go run . upgrade   # make upgrade-test
//	go run . data      # make stored-data-test
//	go run . build     # build the releases into bin/released, which the checks otherwise do themselves; build-node builds only sessnode
//
// With -from REV it checks against that revision alone, and with -from newest against the last release, as make upgrade-test does.
// -from older chooses all releases but the last.
//
// api compares the Go API, the commands with their flags, settings, exit codes and JSON, the metrics, the warnings, and the replies to
// Redis commands. Anything removed, renamed or changed is a break, unless exceptions.txt gives the reason. Additions are allowed. There
// is no list of expected results: both versions are built from source and asked the same questions. It needs redis-py (Debian's
// python3-redis) for the text of its lock scripts. With -from newest, only the exceptions that were added since that release count, and
// each of their patterns must match. That is enough, because each release was compared with the one before.
//
// jars and charts are the other parts of make compat. They compare the Java API, the attributes of <Manager>, the Spring properties
// and the Helm values, and allow no exceptions. java-sessions is the part of make stored-data-test that runs Tomcat and Spring Boot.
// Run these three through make, which builds today's jars and names Helm and the Tomcats in the environment.
//
// upgrade replaces the nodes of a release by today's, one at a time and under load. With -events it also does so with consumer
// groups, and rolls back with a backlog. Of the releases in released.txt, only the oldest with the Redis protocol and the newest are
// upgraded under guard and with consumer groups. To do that with another, name it with -from.
//
// data lets a release write a disk, a directory archive, a PostgreSQL archive, an export and members' files, and requires today's
// build to open each with everything in it, and with its effect: a block still blocks, and nothing expires early.
// One disk comes from a node that was killed, and one archive from a standby that has taken over. Requests that a release has begun to
// merge end with today's build, a login that a release could not confirm stays refused, and a site that has missed an opening sets its
// disk aside. It needs PostgreSQL.
package main
