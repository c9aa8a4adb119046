package model

import "errors"

// ErrNodeClosed is node.ErrClosed. It is defined here so that the client recognizes it without importing the node.
var ErrNodeClosed = errors.New("node is closed")
