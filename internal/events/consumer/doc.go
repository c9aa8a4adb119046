// Package consumer sends the requests of a consumer group: it inspects, registers and deletes the group in every slot. The Go client and the
// Redis API share it. Each of them decides when to take events, and what to do with them.
package consumer
