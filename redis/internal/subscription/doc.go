// Package subscription is the pub/sub of one server. A [Hub] has the subscriptions of its clients, follows the nodes' feeds for them, and leaves
// each message and keyspace notification in their inboxes. It also sends requests to the application's broker.
//
// It never writes to a connection, and knows no command.
package subscription
