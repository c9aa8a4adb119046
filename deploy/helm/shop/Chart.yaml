apiVersion: v2
name: shop
description: An example of an application with sessnode's Redis proxy as a sidecar
version: 0.1.0
dependencies:
  - {name: sessnode-proxy, version: 0.1.0, repository: "file://../sessnode-proxy"}
