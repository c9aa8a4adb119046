// Package feed is the client's side of the nodes' feeds (see replica.Feed). [Follow] merges the notices of all nodes and reports where
// some may be missing, and [Watches] turns that into a reliable report of each session's end. [AskBroker] publishes messages and counts
// the subscribers that each server's [Reporter] has reported. The package works over any store that lists, and keeps no connections.
package feed
