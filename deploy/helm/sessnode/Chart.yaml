apiVersion: v2
name: sessnode
description: A replicated session store with a Redis API
version: 0.1.0
kubeVersion: ">=1.26.0-0"
home: https://github.com/sessnode/sessnode
