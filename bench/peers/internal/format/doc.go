// Package format writes measured numbers for people, in the same way in the terminal and on the performance page.
package format
