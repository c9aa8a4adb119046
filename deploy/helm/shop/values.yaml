image: registry.example.org/shop:latest

# ../sessnode-proxy/values.yaml has the other values.
sessnode-proxy:
  image: {repository: registry.example.org/sessnode, tag: v0.1.0}
  node: sessnode:7946
  key: {secret: shop-sessions}
