name: case
ground: netns
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - {name: app, ports: [{name: http, port: 8080, protocol: http}]}
      - name: partner
        mesh: false
        ports: [{name: tls, port: 8443, protocol: tcp}]
        command: [sh, -c, "cd TMP && exec openssl s_server -WWW -quiet -accept 8443 -cert server.crt -key server.key"]
      - name: impostor
        mesh: false
        ports: [{name: http, port: 8080, protocol: http}]
        command: [python3, -m, http.server, "8080", --directory, TMP/shop]
