// Package lookup finds a session by what an operator has, such as a cookie, and ends sessions as their libraries do. It prints nothing.
package lookup
