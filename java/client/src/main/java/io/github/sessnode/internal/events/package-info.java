/**
 * What concerns all nodes at once: the list by principal, consumer groups and watches. It sends List requests through the cluster
 * package, and has no connections of its own. docs/internals/events.md describes the nodes' side.
 */
package io.github.sessnode.internal.events;
