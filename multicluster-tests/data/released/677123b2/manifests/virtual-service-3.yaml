apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop, namespace: default}
spec:
  hosts: [shop]
  http:
    - match: [{uri: {prefix: /old/}}]
      redirect: {uri: /new/, redirectCode: 308}
    - match: [{uri: {prefix: /api/}}]
      rewrite: {uri: /}
      headers:
        request: {set: {x-from: mesh}, remove: [x-debug]}
      route: [{destination: {host: shop}}]
      mirrors: [{destination: {host: shop-next}, percentage: {value: 5}}]
    - route: [{destination: {host: shop}}]
