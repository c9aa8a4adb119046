// Package pages measures what a site would notice: real applications serve the same small page with their sessions in Redis and in
// sessnode. It owns those applications, their visitors, and the turns in which they get the load. Package stand runs the stores.
package pages
