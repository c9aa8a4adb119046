apiVersion: v2
name: sessnode-proxy
description: Templates that add sessnode's Redis proxy to an application's pods, as a sidecar
type: library
version: 0.1.0
home: https://github.com/sessnode/sessnode
