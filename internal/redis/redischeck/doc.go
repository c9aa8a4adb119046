// Package redischeck examines a running Redis, and reports what of its commands, keys and settings would not work on sessnode. It sends no
// command that writes, and it reports what it could not see instead of assuming the best.
//
// The package knows which programs use Redis in which way, except for session libraries, which package libraries recognizes.
// It does not know what sessnode supports, nor how to connect: package redis
// supplies both, as a [Target] and a [Source].
package redischeck
