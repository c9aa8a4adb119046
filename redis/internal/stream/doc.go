// Package stream offers the session events of an application as a Redis stream with consumer groups, and has the commands on it.
//
// The stream can only be read, and a server keeps nothing between two commands. Package consumer talks to the nodes.
//
// It differs from a stream of Redis in these ways:
//   - It has the events of all databases, under any key prefix. A key of more than 1,024 bytes is reported only with the option contents.
//   - A group gets the events that follow its creation, whether it starts at $ or 0.
//   - An entry can appear a moment after the reply to the command that caused it. A later reply may have lower entry ids, and a repeated
//     event may have another one after a partition.
//   - A read returns up to 100 entries, or 1,024 with COUNT. A blocked read delays pub/sub messages on its connection, and may return early.
//   - A read of pending entries does not extend their timeout. It leaves out those whose timeout has passed, whose primary has changed, or
//     whose contents are only on disk.
//   - A claim begins a new timeout, and uses an attempt unless it has JUSTID, which is the only option of XCLAIM.
//   - XINFO has only GROUPS and CONSUMERS, and a consumer exists while it has pending entries.
//   - In a failover, a command keeps trying for about 10 s, even beyond its BLOCK time. XACK may then count too few entries, and an entry
//     that was read with NOACK may come again.
//   - Scripts cannot call its commands, and in a transaction they are not atomic with the rest. TYPE, DEL and FLUSHALL do not see it.
package stream
