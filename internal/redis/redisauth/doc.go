// Package redisauth tells a password that is left over from Redis from a key that is wrong.
//
// It checks no key, and admits nobody. Package redis decides what each kind of password gets.
package redisauth
