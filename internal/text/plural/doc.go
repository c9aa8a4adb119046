// Package plural writes a number with its English noun. It knows only regular plurals.
package plural
