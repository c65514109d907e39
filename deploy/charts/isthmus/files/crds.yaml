# Generated; `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts` writes it anew.
istio:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: virtualservices.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      categories:
      - istio-io
      - networking-istio-io
      kind: VirtualService
      plural: virtualservices
      shortNames:
      - vs
      singular: virtualservice
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.gateways
        name: Gateways
        type: string
      - jsonPath: .spec.hosts
        name: Hosts
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a VirtualService.
              properties:
                exportTo:
                  items:
                    type: string
                  type: array
                gateways:
                  items:
                    type: string
                  type: array
                hosts:
                  items:
                    type: string
                  type: array
                http:
                  items:
                    description: One HTTP rule.
                    properties:
                      corsPolicy:
                        description: Cross-origin rules.
                        properties:
                          allowCredentials:
                            type: boolean
                          allowHeaders:
                            items:
                              type: string
                            type: array
                          allowMethods:
                            items:
                              type: string
                            type: array
                          allowOrigin:
                            description: "Deprecated: `allowOrigins`."
                            items:
                              type: string
                            type: array
                          allowOrigins:
                            items:
                              description: How a text is compared; none of the three means that it is present.
                              properties:
                                exact:
                                  type: string
                                prefix:
                                  type: string
                                regex:
                                  type: string
                              type: object
                            type: array
                          exposeHeaders:
                            items:
                              type: string
                            type: array
                          maxAge:
                            type: string
                          unmatchedPreflights:
                            description: >-
                              What happens to preflights from origins that do not match. One of UNSPECIFIED,
                              FORWARD, IGNORE.
                            type: string
                        type: object
                      delegate:
                        description: Another VirtualService, whose rules take this one's place.
                        properties:
                          name:
                            type: string
                          namespace:
                            type: string
                        type: object
                      directResponse:
                        description: An answer made by the proxy.
                        properties:
                          body:
                            description: The body of an answer.
                            properties:
                              bytes:
                                description: Base64.
                                type: string
                              string:
                                type: string
                            type: object
                          status:
                            type: integer
                        type: object
                      fault:
                        description: Faults that are put in.
                        properties:
                          abort:
                            description: An answer instead of forwarding.
                            properties:
                              grpcStatus:
                                type: string
                              http2Error:
                                type: string
                              httpStatus:
                                type: integer
                              percentage:
                                description: 0 to 100.
                                properties:
                                  value:
                                    type: number
                                type: object
                            type: object
                          delay:
                            description: Waiting before forwarding.
                            properties:
                              exponentialDelay:
                                type: string
                              fixedDelay:
                                type: string
                              percent:
                                description: "Deprecated: `percentage`."
                                type: integer
                              percentage:
                                description: 0 to 100.
                                properties:
                                  value:
                                    type: number
                                type: object
                            type: object
                        type: object
                      headers:
                        description: Header operations.
                        properties:
                          request:
                            description: Header operations of one direction.
                            properties:
                              add:
                                additionalProperties:
                                  type: string
                                type: object
                              remove:
                                items:
                                  type: string
                                type: array
                              set:
                                additionalProperties:
                                  type: string
                                type: object
                            type: object
                          response:
                            description: Header operations of one direction.
                            properties:
                              add:
                                additionalProperties:
                                  type: string
                                type: object
                              remove:
                                items:
                                  type: string
                                type: array
                              set:
                                additionalProperties:
                                  type: string
                                type: object
                            type: object
                        type: object
                      match:
                        items:
                          description: Conditions of which all must hold.
                          properties:
                            authority:
                              description: How a text is compared; none of the three means that it is present.
                              properties:
                                exact:
                                  type: string
                                prefix:
                                  type: string
                                regex:
                                  type: string
                              type: object
                            gateways:
                              items:
                                type: string
                              type: array
                            headers:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    type: string
                                  prefix:
                                    type: string
                                  regex:
                                    type: string
                                type: object
                              type: object
                            ignoreUriCase:
                              type: boolean
                            method:
                              description: How a text is compared; none of the three means that it is present.
                              properties:
                                exact:
                                  type: string
                                prefix:
                                  type: string
                                regex:
                                  type: string
                              type: object
                            name:
                              type: string
                            port:
                              type: integer
                            queryParams:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    type: string
                                  prefix:
                                    type: string
                                  regex:
                                    type: string
                                type: object
                              type: object
                            scheme:
                              description: How a text is compared; none of the three means that it is present.
                              properties:
                                exact:
                                  type: string
                                prefix:
                                  type: string
                                regex:
                                  type: string
                              type: object
                            sourceLabels:
                              additionalProperties:
                                type: string
                              type: object
                            sourceNamespace:
                              type: string
                            statPrefix:
                              type: string
                            uri:
                              description: How a text is compared; none of the three means that it is present.
                              properties:
                                exact:
                                  type: string
                                prefix:
                                  type: string
                                regex:
                                  type: string
                              type: object
                            withoutHeaders:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    type: string
                                  prefix:
                                    type: string
                                  regex:
                                    type: string
                                type: object
                              type: object
                          type: object
                        type: array
                      mirror:
                        description: A service, or a subset of one.
                        properties:
                          host:
                            type: string
                          port:
                            description: A port by number.
                            properties:
                              number:
                                type: integer
                            type: object
                          subset:
                            type: string
                        type: object
                      mirrorPercent:
                        description: "Deprecated: `mirrorPercentage`."
                        type: integer
                      mirrorPercentage:
                        description: 0 to 100.
                        properties:
                          value:
                            type: number
                        type: object
                      mirror_percent:
                        description: "Deprecated: `mirrorPercentage`."
                        type: integer
                      mirrors:
                        items:
                          description: Copies of requests.
                          properties:
                            destination:
                              description: A service, or a subset of one.
                              properties:
                                host:
                                  type: string
                                port:
                                  description: A port by number.
                                  properties:
                                    number:
                                      type: integer
                                  type: object
                                subset:
                                  type: string
                              type: object
                            percentage:
                              description: 0 to 100.
                              properties:
                                value:
                                  type: number
                              type: object
                          type: object
                        type: array
                      name:
                        type: string
                      redirect:
                        description: An answer that sends the client elsewhere.
                        properties:
                          authority:
                            type: string
                          derivePort:
                            description: >-
                              Where the port of a redirect comes from. One of FROM_PROTOCOL_DEFAULT,
                              FROM_REQUEST_PORT.
                            type: string
                          port:
                            type: integer
                          prefixRewrite:
                            type: string
                          redirectCode:
                            type: integer
                          scheme:
                            type: string
                          uri:
                            type: string
                        type: object
                      retries:
                        description: Retries.
                        properties:
                          attempts:
                            type: integer
                          backoff:
                            type: string
                          perTryTimeout:
                            type: string
                          retryIgnorePreviousHosts:
                            type: boolean
                          retryOn:
                            type: string
                          retryRemoteLocalities:
                            type: boolean
                        type: object
                      rewrite:
                        description: Changes of path and authority.
                        properties:
                          authority:
                            type: string
                          uri:
                            type: string
                          uriRegexRewrite:
                            description: Changes of the path by a regular expression.
                            properties:
                              match:
                                type: string
                              rewrite:
                                type: string
                            type: object
                        type: object
                      route:
                        items:
                          description: A place to send to, and its share.
                          properties:
                            destination:
                              description: A service, or a subset of one.
                              properties:
                                host:
                                  type: string
                                port:
                                  description: A port by number.
                                  properties:
                                    number:
                                      type: integer
                                  type: object
                                subset:
                                  type: string
                              type: object
                            headers:
                              description: Header operations.
                              properties:
                                request:
                                  description: Header operations of one direction.
                                  properties:
                                    add:
                                      additionalProperties:
                                        type: string
                                      type: object
                                    remove:
                                      items:
                                        type: string
                                      type: array
                                    set:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                response:
                                  description: Header operations of one direction.
                                  properties:
                                    add:
                                      additionalProperties:
                                        type: string
                                      type: object
                                    remove:
                                      items:
                                        type: string
                                      type: array
                                    set:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                              type: object
                            weight:
                              type: integer
                          type: object
                        type: array
                      timeout:
                        type: string
                    type: object
                  type: array
                tcp:
                  items:
                    description: One TCP rule.
                    properties:
                      match:
                        items:
                          description: Conditions of which all must hold.
                          properties:
                            destinationSubnets:
                              items:
                                type: string
                              type: array
                            gateways:
                              items:
                                type: string
                              type: array
                            port:
                              type: integer
                            sourceLabels:
                              additionalProperties:
                                type: string
                              type: object
                            sourceNamespace:
                              type: string
                            sourceSubnet:
                              type: string
                          type: object
                        type: array
                      route:
                        items:
                          description: A place to send to, and its share.
                          properties:
                            destination:
                              description: A service, or a subset of one.
                              properties:
                                host:
                                  type: string
                                port:
                                  description: A port by number.
                                  properties:
                                    number:
                                      type: integer
                                  type: object
                                subset:
                                  type: string
                              type: object
                            weight:
                              type: integer
                          type: object
                        type: array
                    type: object
                  type: array
                tls:
                  items:
                    description: One rule for TLS that is passed through.
                    properties:
                      match:
                        items:
                          description: Conditions of which all must hold.
                          properties:
                            destinationSubnets:
                              items:
                                type: string
                              type: array
                            gateways:
                              items:
                                type: string
                              type: array
                            port:
                              type: integer
                            sniHosts:
                              items:
                                type: string
                              type: array
                            sourceLabels:
                              additionalProperties:
                                type: string
                              type: object
                            sourceNamespace:
                              type: string
                          type: object
                        type: array
                      route:
                        items:
                          description: A place to send to, and its share.
                          properties:
                            destination:
                              description: A service, or a subset of one.
                              properties:
                                host:
                                  type: string
                                port:
                                  description: A port by number.
                                  properties:
                                    number:
                                      type: integer
                                  type: object
                                subset:
                                  type: string
                              type: object
                            weight:
                              type: integer
                          type: object
                        type: array
                    type: object
                  type: array
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .spec.gateways
        name: Gateways
        type: string
      - jsonPath: .spec.hosts
        name: Hosts
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .spec.gateways
        name: Gateways
        type: string
      - jsonPath: .spec.hosts
        name: Hosts
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha3
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: destinationrules.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      categories:
      - istio-io
      - networking-istio-io
      kind: DestinationRule
      plural: destinationrules
      shortNames:
      - dr
      singular: destinationrule
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.host
        name: Host
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a DestinationRule.
              properties:
                exportTo:
                  items:
                    type: string
                  type: array
                host:
                  type: string
                subsets:
                  items:
                    description: A named part of a host's endpoints.
                    properties:
                      labels:
                        additionalProperties:
                          type: string
                        type: object
                      name:
                        type: string
                      trafficPolicy:
                        description: How clients talk to endpoints.
                        properties:
                          connectionPool:
                            description: Limits of connections and requests.
                            properties:
                              http:
                                description: Limits of requests.
                                properties:
                                  h2UpgradePolicy:
                                    description: >-
                                      Whether HTTP/1.1 becomes HTTP/2 on the way. One of DEFAULT, DO_NOT_UPGRADE,
                                      UPGRADE.
                                    type: string
                                  http1MaxPendingRequests:
                                    type: integer
                                  http2KeepAlive:
                                    description: HTTP/2 pings.
                                    properties:
                                      interval:
                                        type: string
                                      timeout:
                                        type: string
                                    type: object
                                  http2MaxRequests:
                                    type: integer
                                  idleTimeout:
                                    type: string
                                  maxConcurrentStreams:
                                    type: integer
                                  maxRequestsPerConnection:
                                    type: integer
                                  maxRetries:
                                    type: integer
                                  useClientProtocol:
                                    type: boolean
                                type: object
                              tcp:
                                description: Limits of connections.
                                properties:
                                  connectTimeout:
                                    type: string
                                  idleTimeout:
                                    type: string
                                  maxConnectionDuration:
                                    type: string
                                  maxConnections:
                                    type: integer
                                  tcpKeepalive:
                                    description: TCP keep-alive.
                                    properties:
                                      interval:
                                        type: string
                                      probes:
                                        type: integer
                                      time:
                                        type: string
                                    type: object
                                type: object
                            type: object
                          loadBalancer:
                            description: Which endpoint gets a request.
                            properties:
                              backendUtilization:
                                description: By the load that endpoints report.
                                properties:
                                  errorUtilizationPenaltyPercent:
                                    type: integer
                                  metricNamesForComputingUtilization:
                                    items:
                                      type: string
                                    type: array
                                  weightExpirationPeriod:
                                    type: string
                                  weightStabilizationPeriod:
                                    type: string
                                  weightUpdatePeriod:
                                    type: string
                                type: object
                              consistentHash:
                                description: By a hash of the request.
                                properties:
                                  httpCookie:
                                    description: A cookie that is hashed.
                                    properties:
                                      attributes:
                                        items:
                                          description: A further attribute of a cookie.
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          type: object
                                        type: array
                                      name:
                                        type: string
                                      path:
                                        type: string
                                      ttl:
                                        type: string
                                    type: object
                                  httpHeaderName:
                                    type: string
                                  httpQueryParameterName:
                                    type: string
                                  maglev:
                                    description: Maglev.
                                    properties:
                                      tableSize:
                                        type: integer
                                    type: object
                                  minimumRingSize:
                                    description: "Deprecated: `ringHash.minimumRingSize`."
                                    type: integer
                                  ringHash:
                                    description: Ketama.
                                    properties:
                                      minimumRingSize:
                                        type: integer
                                    type: object
                                  useSourceIp:
                                    type: boolean
                                type: object
                              localityLbSetting:
                                description: Which localities come first.
                                properties:
                                  distribute:
                                    items:
                                      description: Fixed shares.
                                      properties:
                                        from:
                                          type: string
                                        to:
                                          additionalProperties:
                                            type: integer
                                          type: object
                                      type: object
                                    type: array
                                  enabled:
                                    type: boolean
                                  failover:
                                    items:
                                      description: From region to region.
                                      properties:
                                        from:
                                          type: string
                                        to:
                                          type: string
                                      type: object
                                    type: array
                                  failoverPriority:
                                    items:
                                      type: string
                                    type: array
                                type: object
                              simple:
                                description: >-
                                  How to choose, without a hash. One of UNSPECIFIED, LEAST_CONN, RANDOM,
                                  PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                                type: string
                              warmup:
                                description: Slow start.
                                properties:
                                  aggression:
                                    type: number
                                  duration:
                                    type: string
                                  minimumPercent:
                                    type: number
                                type: object
                              warmupDurationSecs:
                                description: "Deprecated: `warmup.duration`."
                                type: string
                              zoneAwareLbSetting:
                                description: Zone-aware balancing.
                                properties:
                                  enabled:
                                    type: boolean
                                  failover:
                                    items:
                                      description: From region to region.
                                      properties:
                                        from:
                                          type: string
                                        to:
                                          type: string
                                      type: object
                                    type: array
                                  failoverPriority:
                                    items:
                                      type: string
                                    type: array
                                  minClusterSize:
                                    type: integer
                                type: object
                            type: object
                          outlierDetection:
                            description: Ejection of endpoints that fail.
                            properties:
                              baseEjectionTime:
                                type: string
                              consecutive5xxErrors:
                                type: integer
                              consecutiveErrors:
                                description: "Deprecated: `consecutive5xxErrors` or `consecutiveGatewayErrors`."
                                type: integer
                              consecutiveGatewayErrors:
                                type: integer
                              consecutiveLocalOriginFailures:
                                type: integer
                              failurePercentageThreshold:
                                type: integer
                              interval:
                                type: string
                              maxEjectionPercent:
                                type: integer
                              minHealthPercent:
                                type: integer
                              outlierDetectionHttpErrorCodes:
                                items:
                                  type: integer
                                type: array
                              splitExternalLocalOriginErrors:
                                type: boolean
                            type: object
                          portLevelSettings:
                            items:
                              description: The same for one port.
                              properties:
                                connectionPool:
                                  description: Limits of connections and requests.
                                  properties:
                                    http:
                                      description: Limits of requests.
                                      properties:
                                        h2UpgradePolicy:
                                          description: >-
                                            Whether HTTP/1.1 becomes HTTP/2 on the way. One of DEFAULT, DO_NOT_UPGRADE,
                                            UPGRADE.
                                          type: string
                                        http1MaxPendingRequests:
                                          type: integer
                                        http2KeepAlive:
                                          description: HTTP/2 pings.
                                          properties:
                                            interval:
                                              type: string
                                            timeout:
                                              type: string
                                          type: object
                                        http2MaxRequests:
                                          type: integer
                                        idleTimeout:
                                          type: string
                                        maxConcurrentStreams:
                                          type: integer
                                        maxRequestsPerConnection:
                                          type: integer
                                        maxRetries:
                                          type: integer
                                        useClientProtocol:
                                          type: boolean
                                      type: object
                                    tcp:
                                      description: Limits of connections.
                                      properties:
                                        connectTimeout:
                                          type: string
                                        idleTimeout:
                                          type: string
                                        maxConnectionDuration:
                                          type: string
                                        maxConnections:
                                          type: integer
                                        tcpKeepalive:
                                          description: TCP keep-alive.
                                          properties:
                                            interval:
                                              type: string
                                            probes:
                                              type: integer
                                            time:
                                              type: string
                                          type: object
                                      type: object
                                  type: object
                                loadBalancer:
                                  description: Which endpoint gets a request.
                                  properties:
                                    backendUtilization:
                                      description: By the load that endpoints report.
                                      properties:
                                        errorUtilizationPenaltyPercent:
                                          type: integer
                                        metricNamesForComputingUtilization:
                                          items:
                                            type: string
                                          type: array
                                        weightExpirationPeriod:
                                          type: string
                                        weightStabilizationPeriod:
                                          type: string
                                        weightUpdatePeriod:
                                          type: string
                                      type: object
                                    consistentHash:
                                      description: By a hash of the request.
                                      properties:
                                        httpCookie:
                                          description: A cookie that is hashed.
                                          properties:
                                            attributes:
                                              items:
                                                description: A further attribute of a cookie.
                                                properties:
                                                  name:
                                                    type: string
                                                  value:
                                                    type: string
                                                type: object
                                              type: array
                                            name:
                                              type: string
                                            path:
                                              type: string
                                            ttl:
                                              type: string
                                          type: object
                                        httpHeaderName:
                                          type: string
                                        httpQueryParameterName:
                                          type: string
                                        maglev:
                                          description: Maglev.
                                          properties:
                                            tableSize:
                                              type: integer
                                          type: object
                                        minimumRingSize:
                                          description: "Deprecated: `ringHash.minimumRingSize`."
                                          type: integer
                                        ringHash:
                                          description: Ketama.
                                          properties:
                                            minimumRingSize:
                                              type: integer
                                          type: object
                                        useSourceIp:
                                          type: boolean
                                      type: object
                                    localityLbSetting:
                                      description: Which localities come first.
                                      properties:
                                        distribute:
                                          items:
                                            description: Fixed shares.
                                            properties:
                                              from:
                                                type: string
                                              to:
                                                additionalProperties:
                                                  type: integer
                                                type: object
                                            type: object
                                          type: array
                                        enabled:
                                          type: boolean
                                        failover:
                                          items:
                                            description: From region to region.
                                            properties:
                                              from:
                                                type: string
                                              to:
                                                type: string
                                            type: object
                                          type: array
                                        failoverPriority:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    simple:
                                      description: >-
                                        How to choose, without a hash. One of UNSPECIFIED, LEAST_CONN, RANDOM,
                                        PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                                      type: string
                                    warmup:
                                      description: Slow start.
                                      properties:
                                        aggression:
                                          type: number
                                        duration:
                                          type: string
                                        minimumPercent:
                                          type: number
                                      type: object
                                    warmupDurationSecs:
                                      description: "Deprecated: `warmup.duration`."
                                      type: string
                                    zoneAwareLbSetting:
                                      description: Zone-aware balancing.
                                      properties:
                                        enabled:
                                          type: boolean
                                        failover:
                                          items:
                                            description: From region to region.
                                            properties:
                                              from:
                                                type: string
                                              to:
                                                type: string
                                            type: object
                                          type: array
                                        failoverPriority:
                                          items:
                                            type: string
                                          type: array
                                        minClusterSize:
                                          type: integer
                                      type: object
                                  type: object
                                outlierDetection:
                                  description: Ejection of endpoints that fail.
                                  properties:
                                    baseEjectionTime:
                                      type: string
                                    consecutive5xxErrors:
                                      type: integer
                                    consecutiveErrors:
                                      description: "Deprecated: `consecutive5xxErrors` or `consecutiveGatewayErrors`."
                                      type: integer
                                    consecutiveGatewayErrors:
                                      type: integer
                                    consecutiveLocalOriginFailures:
                                      type: integer
                                    failurePercentageThreshold:
                                      type: integer
                                    interval:
                                      type: string
                                    maxEjectionPercent:
                                      type: integer
                                    minHealthPercent:
                                      type: integer
                                    outlierDetectionHttpErrorCodes:
                                      items:
                                        type: integer
                                      type: array
                                    splitExternalLocalOriginErrors:
                                      type: boolean
                                  type: object
                                port:
                                  description: A port by number.
                                  properties:
                                    number:
                                      type: integer
                                  type: object
                                tls:
                                  description: TLS towards the endpoints.
                                  properties:
                                    caCertificates:
                                      type: string
                                    caCrl:
                                      type: string
                                    clientCertificate:
                                      type: string
                                    credentialName:
                                      type: string
                                    insecureSkipVerify:
                                      type: boolean
                                    mode:
                                      description: Which TLS. One of DISABLE, SIMPLE, MUTUAL, ISTIO_MUTUAL.
                                      type: string
                                    privateKey:
                                      type: string
                                    sni:
                                      type: string
                                    subjectAltNames:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                              type: object
                            type: array
                          proxyProtocol:
                            description: HAProxy's PROXY protocol.
                            properties:
                              version:
                                description: Which PROXY protocol. One of V1, V2.
                                type: string
                            type: object
                          retryBudget:
                            description: Limit of concurrent retries.
                            properties:
                              budgetInterval:
                                type: string
                              minRetryConcurrency:
                                type: integer
                              percent:
                                type: number
                            type: object
                          tls:
                            description: TLS towards the endpoints.
                            properties:
                              caCertificates:
                                type: string
                              caCrl:
                                type: string
                              clientCertificate:
                                type: string
                              credentialName:
                                type: string
                              insecureSkipVerify:
                                type: boolean
                              mode:
                                description: Which TLS. One of DISABLE, SIMPLE, MUTUAL, ISTIO_MUTUAL.
                                type: string
                              privateKey:
                                type: string
                              sni:
                                type: string
                              subjectAltNames:
                                items:
                                  type: string
                                type: array
                            type: object
                          tunnel:
                            description: Connections through an HTTP proxy.
                            properties:
                              protocol:
                                type: string
                              targetHost:
                                type: string
                              targetPort:
                                type: integer
                            type: object
                        type: object
                    type: object
                  type: array
                trafficPolicy:
                  description: How clients talk to endpoints.
                  properties:
                    connectionPool:
                      description: Limits of connections and requests.
                      properties:
                        http:
                          description: Limits of requests.
                          properties:
                            h2UpgradePolicy:
                              description: >-
                                Whether HTTP/1.1 becomes HTTP/2 on the way. One of DEFAULT, DO_NOT_UPGRADE,
                                UPGRADE.
                              type: string
                            http1MaxPendingRequests:
                              type: integer
                            http2KeepAlive:
                              description: HTTP/2 pings.
                              properties:
                                interval:
                                  type: string
                                timeout:
                                  type: string
                              type: object
                            http2MaxRequests:
                              type: integer
                            idleTimeout:
                              type: string
                            maxConcurrentStreams:
                              type: integer
                            maxRequestsPerConnection:
                              type: integer
                            maxRetries:
                              type: integer
                            useClientProtocol:
                              type: boolean
                          type: object
                        tcp:
                          description: Limits of connections.
                          properties:
                            connectTimeout:
                              type: string
                            idleTimeout:
                              type: string
                            maxConnectionDuration:
                              type: string
                            maxConnections:
                              type: integer
                            tcpKeepalive:
                              description: TCP keep-alive.
                              properties:
                                interval:
                                  type: string
                                probes:
                                  type: integer
                                time:
                                  type: string
                              type: object
                          type: object
                      type: object
                    loadBalancer:
                      description: Which endpoint gets a request.
                      properties:
                        backendUtilization:
                          description: By the load that endpoints report.
                          properties:
                            errorUtilizationPenaltyPercent:
                              type: integer
                            metricNamesForComputingUtilization:
                              items:
                                type: string
                              type: array
                            weightExpirationPeriod:
                              type: string
                            weightStabilizationPeriod:
                              type: string
                            weightUpdatePeriod:
                              type: string
                          type: object
                        consistentHash:
                          description: By a hash of the request.
                          properties:
                            httpCookie:
                              description: A cookie that is hashed.
                              properties:
                                attributes:
                                  items:
                                    description: A further attribute of a cookie.
                                    properties:
                                      name:
                                        type: string
                                      value:
                                        type: string
                                    type: object
                                  type: array
                                name:
                                  type: string
                                path:
                                  type: string
                                ttl:
                                  type: string
                              type: object
                            httpHeaderName:
                              type: string
                            httpQueryParameterName:
                              type: string
                            maglev:
                              description: Maglev.
                              properties:
                                tableSize:
                                  type: integer
                              type: object
                            minimumRingSize:
                              description: "Deprecated: `ringHash.minimumRingSize`."
                              type: integer
                            ringHash:
                              description: Ketama.
                              properties:
                                minimumRingSize:
                                  type: integer
                              type: object
                            useSourceIp:
                              type: boolean
                          type: object
                        localityLbSetting:
                          description: Which localities come first.
                          properties:
                            distribute:
                              items:
                                description: Fixed shares.
                                properties:
                                  from:
                                    type: string
                                  to:
                                    additionalProperties:
                                      type: integer
                                    type: object
                                type: object
                              type: array
                            enabled:
                              type: boolean
                            failover:
                              items:
                                description: From region to region.
                                properties:
                                  from:
                                    type: string
                                  to:
                                    type: string
                                type: object
                              type: array
                            failoverPriority:
                              items:
                                type: string
                              type: array
                          type: object
                        simple:
                          description: >-
                            How to choose, without a hash. One of UNSPECIFIED, LEAST_CONN, RANDOM,
                            PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                          type: string
                        warmup:
                          description: Slow start.
                          properties:
                            aggression:
                              type: number
                            duration:
                              type: string
                            minimumPercent:
                              type: number
                          type: object
                        warmupDurationSecs:
                          description: "Deprecated: `warmup.duration`."
                          type: string
                        zoneAwareLbSetting:
                          description: Zone-aware balancing.
                          properties:
                            enabled:
                              type: boolean
                            failover:
                              items:
                                description: From region to region.
                                properties:
                                  from:
                                    type: string
                                  to:
                                    type: string
                                type: object
                              type: array
                            failoverPriority:
                              items:
                                type: string
                              type: array
                            minClusterSize:
                              type: integer
                          type: object
                      type: object
                    outlierDetection:
                      description: Ejection of endpoints that fail.
                      properties:
                        baseEjectionTime:
                          type: string
                        consecutive5xxErrors:
                          type: integer
                        consecutiveErrors:
                          description: "Deprecated: `consecutive5xxErrors` or `consecutiveGatewayErrors`."
                          type: integer
                        consecutiveGatewayErrors:
                          type: integer
                        consecutiveLocalOriginFailures:
                          type: integer
                        failurePercentageThreshold:
                          type: integer
                        interval:
                          type: string
                        maxEjectionPercent:
                          type: integer
                        minHealthPercent:
                          type: integer
                        outlierDetectionHttpErrorCodes:
                          items:
                            type: integer
                          type: array
                        splitExternalLocalOriginErrors:
                          type: boolean
                      type: object
                    portLevelSettings:
                      items:
                        description: The same for one port.
                        properties:
                          connectionPool:
                            description: Limits of connections and requests.
                            properties:
                              http:
                                description: Limits of requests.
                                properties:
                                  h2UpgradePolicy:
                                    description: >-
                                      Whether HTTP/1.1 becomes HTTP/2 on the way. One of DEFAULT, DO_NOT_UPGRADE,
                                      UPGRADE.
                                    type: string
                                  http1MaxPendingRequests:
                                    type: integer
                                  http2KeepAlive:
                                    description: HTTP/2 pings.
                                    properties:
                                      interval:
                                        type: string
                                      timeout:
                                        type: string
                                    type: object
                                  http2MaxRequests:
                                    type: integer
                                  idleTimeout:
                                    type: string
                                  maxConcurrentStreams:
                                    type: integer
                                  maxRequestsPerConnection:
                                    type: integer
                                  maxRetries:
                                    type: integer
                                  useClientProtocol:
                                    type: boolean
                                type: object
                              tcp:
                                description: Limits of connections.
                                properties:
                                  connectTimeout:
                                    type: string
                                  idleTimeout:
                                    type: string
                                  maxConnectionDuration:
                                    type: string
                                  maxConnections:
                                    type: integer
                                  tcpKeepalive:
                                    description: TCP keep-alive.
                                    properties:
                                      interval:
                                        type: string
                                      probes:
                                        type: integer
                                      time:
                                        type: string
                                    type: object
                                type: object
                            type: object
                          loadBalancer:
                            description: Which endpoint gets a request.
                            properties:
                              backendUtilization:
                                description: By the load that endpoints report.
                                properties:
                                  errorUtilizationPenaltyPercent:
                                    type: integer
                                  metricNamesForComputingUtilization:
                                    items:
                                      type: string
                                    type: array
                                  weightExpirationPeriod:
                                    type: string
                                  weightStabilizationPeriod:
                                    type: string
                                  weightUpdatePeriod:
                                    type: string
                                type: object
                              consistentHash:
                                description: By a hash of the request.
                                properties:
                                  httpCookie:
                                    description: A cookie that is hashed.
                                    properties:
                                      attributes:
                                        items:
                                          description: A further attribute of a cookie.
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          type: object
                                        type: array
                                      name:
                                        type: string
                                      path:
                                        type: string
                                      ttl:
                                        type: string
                                    type: object
                                  httpHeaderName:
                                    type: string
                                  httpQueryParameterName:
                                    type: string
                                  maglev:
                                    description: Maglev.
                                    properties:
                                      tableSize:
                                        type: integer
                                    type: object
                                  minimumRingSize:
                                    description: "Deprecated: `ringHash.minimumRingSize`."
                                    type: integer
                                  ringHash:
                                    description: Ketama.
                                    properties:
                                      minimumRingSize:
                                        type: integer
                                    type: object
                                  useSourceIp:
                                    type: boolean
                                type: object
                              localityLbSetting:
                                description: Which localities come first.
                                properties:
                                  distribute:
                                    items:
                                      description: Fixed shares.
                                      properties:
                                        from:
                                          type: string
                                        to:
                                          additionalProperties:
                                            type: integer
                                          type: object
                                      type: object
                                    type: array
                                  enabled:
                                    type: boolean
                                  failover:
                                    items:
                                      description: From region to region.
                                      properties:
                                        from:
                                          type: string
                                        to:
                                          type: string
                                      type: object
                                    type: array
                                  failoverPriority:
                                    items:
                                      type: string
                                    type: array
                                type: object
                              simple:
                                description: >-
                                  How to choose, without a hash. One of UNSPECIFIED, LEAST_CONN, RANDOM,
                                  PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                                type: string
                              warmup:
                                description: Slow start.
                                properties:
                                  aggression:
                                    type: number
                                  duration:
                                    type: string
                                  minimumPercent:
                                    type: number
                                type: object
                              warmupDurationSecs:
                                description: "Deprecated: `warmup.duration`."
                                type: string
                              zoneAwareLbSetting:
                                description: Zone-aware balancing.
                                properties:
                                  enabled:
                                    type: boolean
                                  failover:
                                    items:
                                      description: From region to region.
                                      properties:
                                        from:
                                          type: string
                                        to:
                                          type: string
                                      type: object
                                    type: array
                                  failoverPriority:
                                    items:
                                      type: string
                                    type: array
                                  minClusterSize:
                                    type: integer
                                type: object
                            type: object
                          outlierDetection:
                            description: Ejection of endpoints that fail.
                            properties:
                              baseEjectionTime:
                                type: string
                              consecutive5xxErrors:
                                type: integer
                              consecutiveErrors:
                                description: "Deprecated: `consecutive5xxErrors` or `consecutiveGatewayErrors`."
                                type: integer
                              consecutiveGatewayErrors:
                                type: integer
                              consecutiveLocalOriginFailures:
                                type: integer
                              failurePercentageThreshold:
                                type: integer
                              interval:
                                type: string
                              maxEjectionPercent:
                                type: integer
                              minHealthPercent:
                                type: integer
                              outlierDetectionHttpErrorCodes:
                                items:
                                  type: integer
                                type: array
                              splitExternalLocalOriginErrors:
                                type: boolean
                            type: object
                          port:
                            description: A port by number.
                            properties:
                              number:
                                type: integer
                            type: object
                          tls:
                            description: TLS towards the endpoints.
                            properties:
                              caCertificates:
                                type: string
                              caCrl:
                                type: string
                              clientCertificate:
                                type: string
                              credentialName:
                                type: string
                              insecureSkipVerify:
                                type: boolean
                              mode:
                                description: Which TLS. One of DISABLE, SIMPLE, MUTUAL, ISTIO_MUTUAL.
                                type: string
                              privateKey:
                                type: string
                              sni:
                                type: string
                              subjectAltNames:
                                items:
                                  type: string
                                type: array
                            type: object
                        type: object
                      type: array
                    proxyProtocol:
                      description: HAProxy's PROXY protocol.
                      properties:
                        version:
                          description: Which PROXY protocol. One of V1, V2.
                          type: string
                      type: object
                    retryBudget:
                      description: Limit of concurrent retries.
                      properties:
                        budgetInterval:
                          type: string
                        minRetryConcurrency:
                          type: integer
                        percent:
                          type: number
                      type: object
                    tls:
                      description: TLS towards the endpoints.
                      properties:
                        caCertificates:
                          type: string
                        caCrl:
                          type: string
                        clientCertificate:
                          type: string
                        credentialName:
                          type: string
                        insecureSkipVerify:
                          type: boolean
                        mode:
                          description: Which TLS. One of DISABLE, SIMPLE, MUTUAL, ISTIO_MUTUAL.
                          type: string
                        privateKey:
                          type: string
                        sni:
                          type: string
                        subjectAltNames:
                          items:
                            type: string
                          type: array
                      type: object
                    tunnel:
                      description: Connections through an HTTP proxy.
                      properties:
                        protocol:
                          type: string
                        targetHost:
                          type: string
                        targetPort:
                          type: integer
                      type: object
                  type: object
                workloadSelector:
                  description: The workloads that an object is for.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      type: object
                  type: object
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .spec.host
        name: Host
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .spec.host
        name: Host
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha3
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: gateways.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      categories:
      - istio-io
      - networking-istio-io
      kind: Gateway
      plural: gateways
      shortNames:
      - gw
      singular: gateway
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a Gateway.
              properties:
                selector:
                  additionalProperties:
                    type: string
                  description: >-
                    Labels of the gateway workloads that run it, of any namespace; empty = every
                    gateway workload.
                  type: object
                servers:
                  description: What they serve.
                  items:
                    description: One port and the hosts that it serves.
                    properties:
                      bind:
                        description: An address to listen on.
                        type: string
                      defaultEndpoint:
                        description: Has no effect in Istio either, and is refused.
                        type: string
                      hosts:
                        description: "`host` or `namespace/host`."
                        items:
                          type: string
                        type: array
                      name:
                        description: Its name, for logs.
                        type: string
                      port:
                        description: The port.
                        properties:
                          name:
                            description: Its name.
                            type: string
                          number:
                            description: Its number.
                            type: integer
                          protocol:
                            description: What it speaks.
                            type: string
                          targetPort:
                            description: Of a ServiceEntry's port only.
                            type: integer
                        type: object
                      tls:
                        description: How TLS ends.
                        properties:
                          alpnProtocols:
                            description: Protocols to offer in the handshake; has no effect.
                            items:
                              type: string
                            type: array
                          caCertCredentialName:
                            description: A Secret with the roots for client certificates.
                            type: string
                          caCertificates:
                            description: File with the roots for client certificates.
                            type: string
                          caCrl:
                            description: File with the revocation list.
                            type: string
                          cipherSuites:
                            description: Suites of TLS 1.2.
                            items:
                              type: string
                            type: array
                          credentialName:
                            description: A Secret of the gateway's namespace.
                            type: string
                          credentialNames:
                            description: Several Secrets, for several key types.
                            items:
                              type: string
                            type: array
                          ecdhCurves:
                            description: Groups for the key exchange.
                            items:
                              type: string
                            type: array
                          httpsRedirect:
                            description: Answer plain text with a redirect to `https`.
                            type: boolean
                          insecureSkipVerify:
                            description: Of clients only, and refused.
                            type: boolean
                          maxProtocolVersion:
                            description: The newest version. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          minProtocolVersion:
                            description: The oldest version. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          mode:
                            description: >-
                              What happens to TLS. One of PASSTHROUGH, SIMPLE, MUTUAL, AUTO_PASSTHROUGH,
                              ISTIO_MUTUAL, OPTIONAL_MUTUAL.
                            type: string
                          privateKey:
                            description: File with the key.
                            type: string
                          serverCertificate:
                            description: File with the certificate.
                            type: string
                          subjectAltNames:
                            description: Names of which a client certificate must have one.
                            items:
                              type: string
                            type: array
                          tlsCertificates:
                            description: Several pairs of files, for several key types.
                            items:
                              description: A certificate and its key as files.
                              properties:
                                caCertificates:
                                  description: File with the roots for client certificates.
                                  type: string
                                privateKey:
                                  description: File with the key.
                                  type: string
                                serverCertificate:
                                  description: File with the certificate.
                                  type: string
                              type: object
                            type: array
                          verifyCertificateHash:
                            description: SHA-256 of client certificates, hex.
                            items:
                              type: string
                            type: array
                          verifyCertificateSpki:
                            description: SHA-256 of public keys of client certificates, base64.
                            items:
                              type: string
                            type: array
                        type: object
                    type: object
                  type: array
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha3
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: serviceentries.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      categories:
      - istio-io
      - networking-istio-io
      kind: ServiceEntry
      plural: serviceentries
      shortNames:
      - se
      singular: serviceentry
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.hosts
        name: Hosts
        type: string
      - jsonPath: .spec.resolution
        name: Resolution
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a ServiceEntry.
              properties:
                addresses:
                  items:
                    type: string
                  type: array
                endpoints:
                  items:
                    description: The specification of a WorkloadEntry; also one endpoint of a ServiceEntry.
                    properties:
                      address:
                        type: string
                      labels:
                        additionalProperties:
                          type: string
                        type: object
                      locality:
                        type: string
                      network:
                        type: string
                      ports:
                        additionalProperties:
                          type: integer
                        type: object
                      serviceAccount:
                        type: string
                      weight:
                        type: integer
                    type: object
                  type: array
                exportTo:
                  items:
                    type: string
                  type: array
                hosts:
                  items:
                    type: string
                  type: array
                location:
                  description: Whether the host is part of the mesh. One of MESH_EXTERNAL, MESH_INTERNAL.
                  type: string
                ports:
                  items:
                    description: A port of the host.
                    properties:
                      name:
                        type: string
                      number:
                        type: integer
                      protocol:
                        type: string
                      targetPort:
                        type: integer
                    type: object
                  type: array
                resolution:
                  description: How endpoints are found. One of NONE, STATIC, DNS, DNS_ROUND_ROBIN, DYNAMIC_DNS.
                  type: string
                subjectAltNames:
                  items:
                    type: string
                  type: array
                workloadSelector:
                  description: The workloads that an object is for.
                  properties:
                    labels:
                      additionalProperties:
                        type: string
                      type: object
                  type: object
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .spec.hosts
        name: Hosts
        type: string
      - jsonPath: .spec.resolution
        name: Resolution
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .spec.hosts
        name: Hosts
        type: string
      - jsonPath: .spec.resolution
        name: Resolution
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha3
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: workloadentries.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      categories:
      - istio-io
      - networking-istio-io
      kind: WorkloadEntry
      plural: workloadentries
      shortNames:
      - we
      singular: workloadentry
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.address
        name: Address
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a WorkloadEntry; also one endpoint of a ServiceEntry.
              properties:
                address:
                  type: string
                labels:
                  additionalProperties:
                    type: string
                  type: object
                locality:
                  type: string
                network:
                  type: string
                ports:
                  additionalProperties:
                    type: integer
                  type: object
                serviceAccount:
                  type: string
                weight:
                  type: integer
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .spec.address
        name: Address
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .spec.address
        name: Address
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha3
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: sidecars.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      categories:
      - istio-io
      - networking-istio-io
      kind: Sidecar
      plural: sidecars
      shortNames:
      - sdc
      singular: sidecar
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a Sidecar.
              properties:
                egress:
                  items:
                    description: A listener for what goes out, and the hosts that it knows.
                    properties:
                      bind:
                        type: string
                      captureMode:
                        description: How traffic gets to a listener. One of DEFAULT, IPTABLES, NONE.
                        type: string
                      hosts:
                        items:
                          type: string
                        type: array
                      port:
                        description: A port of the host.
                        properties:
                          name:
                            type: string
                          number:
                            type: integer
                          protocol:
                            type: string
                          targetPort:
                            type: integer
                        type: object
                    type: object
                  type: array
                inboundConnectionPool:
                  description: Limits of connections and requests.
                  properties:
                    http:
                      description: Limits of requests.
                      properties:
                        h2UpgradePolicy:
                          description: >-
                            Whether HTTP/1.1 becomes HTTP/2 on the way. One of DEFAULT, DO_NOT_UPGRADE,
                            UPGRADE.
                          type: string
                        http1MaxPendingRequests:
                          type: integer
                        http2KeepAlive:
                          description: HTTP/2 pings.
                          properties:
                            interval:
                              type: string
                            timeout:
                              type: string
                          type: object
                        http2MaxRequests:
                          type: integer
                        idleTimeout:
                          type: string
                        maxConcurrentStreams:
                          type: integer
                        maxRequestsPerConnection:
                          type: integer
                        maxRetries:
                          type: integer
                        useClientProtocol:
                          type: boolean
                      type: object
                    tcp:
                      description: Limits of connections.
                      properties:
                        connectTimeout:
                          type: string
                        idleTimeout:
                          type: string
                        maxConnectionDuration:
                          type: string
                        maxConnections:
                          type: integer
                        tcpKeepalive:
                          description: TCP keep-alive.
                          properties:
                            interval:
                              type: string
                            probes:
                              type: integer
                            time:
                              type: string
                          type: object
                      type: object
                  type: object
                ingress:
                  items:
                    description: A listener for what comes in.
                    properties:
                      bind:
                        type: string
                      captureMode:
                        description: How traffic gets to a listener. One of DEFAULT, IPTABLES, NONE.
                        type: string
                      connectionPool:
                        description: Limits of connections and requests.
                        properties:
                          http:
                            description: Limits of requests.
                            properties:
                              h2UpgradePolicy:
                                description: >-
                                  Whether HTTP/1.1 becomes HTTP/2 on the way. One of DEFAULT, DO_NOT_UPGRADE,
                                  UPGRADE.
                                type: string
                              http1MaxPendingRequests:
                                type: integer
                              http2KeepAlive:
                                description: HTTP/2 pings.
                                properties:
                                  interval:
                                    type: string
                                  timeout:
                                    type: string
                                type: object
                              http2MaxRequests:
                                type: integer
                              idleTimeout:
                                type: string
                              maxConcurrentStreams:
                                type: integer
                              maxRequestsPerConnection:
                                type: integer
                              maxRetries:
                                type: integer
                              useClientProtocol:
                                type: boolean
                            type: object
                          tcp:
                            description: Limits of connections.
                            properties:
                              connectTimeout:
                                type: string
                              idleTimeout:
                                type: string
                              maxConnectionDuration:
                                type: string
                              maxConnections:
                                type: integer
                              tcpKeepalive:
                                description: TCP keep-alive.
                                properties:
                                  interval:
                                    type: string
                                  probes:
                                    type: integer
                                  time:
                                    type: string
                                type: object
                            type: object
                        type: object
                      defaultEndpoint:
                        type: string
                      port:
                        description: A port of the host.
                        properties:
                          name:
                            type: string
                          number:
                            type: integer
                          protocol:
                            type: string
                          targetPort:
                            type: integer
                        type: object
                      tls:
                        description: TLS of a listener.
                        properties:
                          alpnProtocols:
                            items:
                              type: string
                            type: array
                          caCertCredentialName:
                            type: string
                          caCertificates:
                            type: string
                          caCrl:
                            type: string
                          cipherSuites:
                            items:
                              type: string
                            type: array
                          credentialName:
                            type: string
                          credentialNames:
                            items:
                              type: string
                            type: array
                          ecdhCurves:
                            items:
                              type: string
                            type: array
                          httpsRedirect:
                            type: boolean
                          insecureSkipVerify:
                            type: boolean
                          maxProtocolVersion:
                            description: A version of TLS. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          minProtocolVersion:
                            description: A version of TLS. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          mode:
                            description: >-
                              How TLS ends. One of PASSTHROUGH, SIMPLE, MUTUAL, AUTO_PASSTHROUGH,
                              ISTIO_MUTUAL, OPTIONAL_MUTUAL.
                            type: string
                          privateKey:
                            type: string
                          serverCertificate:
                            type: string
                          subjectAltNames:
                            items:
                              type: string
                            type: array
                          tlsCertificates:
                            items:
                              description: One of several certificates.
                              properties:
                                caCertificates:
                                  type: string
                                privateKey:
                                  type: string
                                serverCertificate:
                                  type: string
                              type: object
                            type: array
                          verifyCertificateHash:
                            items:
                              type: string
                            type: array
                          verifyCertificateSpki:
                            items:
                              type: string
                            type: array
                        type: object
                    type: object
                  type: array
                outboundTrafficPolicy:
                  description: What happens to hosts that are not known.
                  properties:
                    egressProxy:
                      description: A service, or a subset of one.
                      properties:
                        host:
                          type: string
                        port:
                          description: A port by number.
                          properties:
                            number:
                              type: integer
                          type: object
                        subset:
                          type: string
                      type: object
                    mode:
                      description: What happens to hosts that are not known. One of REGISTRY_ONLY, ALLOW_ANY.
                      type: string
                  type: object
                workloadSelector:
                  description: The workloads that an object is for.
                  properties:
                    labels:
                      additionalProperties:
                        type: string
                      type: object
                  type: object
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha3
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: peerauthentications.security.istio.io
  spec:
    group: security.istio.io
    names:
      categories:
      - istio-io
      - security-istio-io
      kind: PeerAuthentication
      plural: peerauthentications
      shortNames:
      - pa
      singular: peerauthentication
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.mtls.mode
        name: Mode
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a PeerAuthentication.
              properties:
                mtls:
                  description: For every port without a mode of its own.
                  properties:
                    mode:
                      description: The mode; absent = `UNSET`. One of UNSET, DISABLE, PERMISSIVE, STRICT.
                      type: string
                  type: object
                portLevelMtls:
                  additionalProperties:
                    description: A mode.
                    properties:
                      mode:
                        description: The mode; absent = `UNSET`. One of UNSET, DISABLE, PERMISSIVE, STRICT.
                        type: string
                    type: object
                  description: By port of the workload; only with a selector.
                  type: object
                selector:
                  description: >-
                    The workloads; absent = all of the namespace, or of the mesh in the root
                    namespace.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels of which the workload must have all; empty selects every workload of the
                        namespace.
                      type: object
                  type: object
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .spec.mtls.mode
        name: Mode
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: requestauthentications.security.istio.io
  spec:
    group: security.istio.io
    names:
      categories:
      - istio-io
      - security-istio-io
      kind: RequestAuthentication
      plural: requestauthentications
      shortNames:
      - ra
      singular: requestauthentication
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of a RequestAuthentication.
              properties:
                jwtRules:
                  description: Tokens, by issuer.
                  items:
                    description: The tokens of one issuer.
                    properties:
                      audiences:
                        description: Any of them must be in `aud`; empty = any audience.
                        items:
                          type: string
                        type: array
                      forwardOriginalToken:
                        description: Keep the token in the request.
                        type: boolean
                      fromCookies:
                        description: Cookies that carry a token.
                        items:
                          type: string
                        type: array
                      fromHeaders:
                        description: Headers that carry a token.
                        items:
                          description: A header that carries a token.
                          properties:
                            name:
                              description: Its name.
                              type: string
                            prefix:
                              description: What stands before the token, such as `"Bearer "`.
                              type: string
                          type: object
                        type: array
                      fromParams:
                        description: Query parameters that carry a token.
                        items:
                          type: string
                        type: array
                      issuer:
                        description: The token's `iss`.
                        type: string
                      jwks:
                        description: The keys themselves, a JSON Web Key Set.
                        type: string
                      jwksUri:
                        description: Where the keys are fetched.
                        type: string
                      jwks_uri:
                        description: The older spelling of `jwksUri`.
                        type: string
                      outputClaimToHeaders:
                        description: Headers that get single claims.
                        items:
                          description: A header that gets a claim.
                          properties:
                            claim:
                              description: The claim; one inside others is written `a.b`.
                              type: string
                            header:
                              description: The header.
                              type: string
                          type: object
                        type: array
                      outputPayloadToHeader:
                        description: Header that gets the payload, base64url.
                        type: string
                      presence:
                        description: >-
                          Whether a request must have such a token; `OPTIONAL` if absent. One of
                          OPTIONAL, REQUIRED.
                        type: string
                      spaceDelimitedClaims:
                        description: Claims besides `scope` whose text is a list separated by spaces.
                        items:
                          type: string
                        type: array
                      timeout:
                        description: Of fetching keys; 5 s if absent.
                        type: string
                    type: object
                  type: array
                selector:
                  description: >-
                    The workloads; absent = all of the namespace, or of the mesh in the root
                    namespace.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels of which the workload must have all; empty selects every workload of the
                        namespace.
                      type: object
                  type: object
                targetRef:
                  description: One object instead of workloads.
                  properties:
                    group:
                      description: Its API group; empty for the core group.
                      type: string
                    kind:
                      description: Its kind.
                      type: string
                    name:
                      description: Its name.
                      type: string
                    namespace:
                      description: "Must be absent: targets are in the policy's own namespace."
                      type: string
                  type: object
                targetRefs:
                  description: Objects instead of workloads.
                  items:
                    description: An object of the policy's own namespace that the policy is for.
                    properties:
                      group:
                        description: Its API group; empty for the core group.
                        type: string
                      kind:
                        description: Its kind.
                        type: string
                      name:
                        description: Its name.
                        type: string
                      namespace:
                        description: "Must be absent: targets are in the policy's own namespace."
                        type: string
                    type: object
                  type: array
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: authorizationpolicies.security.istio.io
  spec:
    group: security.istio.io
    names:
      categories:
      - istio-io
      - security-istio-io
      kind: AuthorizationPolicy
      plural: authorizationpolicies
      shortNames:
      - ap
      singular: authorizationpolicy
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.action
        name: Action
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              description: The specification of an AuthorizationPolicy.
              properties:
                action:
                  description: What a match means. One of ALLOW, DENY, AUDIT, CUSTOM.
                  type: string
                provider:
                  description: Whom `CUSTOM` asks.
                  properties:
                    name:
                      description: Its name there.
                      type: string
                  type: object
                rules:
                  description: >-
                    Any of them; none = nothing matches, which denies everything when the action is
                    `ALLOW`.
                  items:
                    description: A source, an operation and conditions, all of which must match.
                    properties:
                      from:
                        description: Any of them; empty = any source.
                        items:
                          description: One entry of `from`.
                          properties:
                            source:
                              description: The source.
                              properties:
                                ipBlocks:
                                  description: Addresses of the connection.
                                  items:
                                    type: string
                                  type: array
                                namespaces:
                                  description: Namespaces of the identity.
                                  items:
                                    type: string
                                  type: array
                                notIpBlocks:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notNamespaces:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notPrincipals:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notRemoteIpBlocks:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notRequestPrincipals:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notServiceAccounts:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notTrustDomains:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                principals:
                                  description: "`<trust domain>/ns/<namespace>/sa/<service account>` of mTLS."
                                  items:
                                    type: string
                                  type: array
                                remoteIpBlocks:
                                  description: Addresses of the client, behind trusted hops.
                                  items:
                                    type: string
                                  type: array
                                requestPrincipals:
                                  description: "`<iss>/<sub>` of a verified token."
                                  items:
                                    type: string
                                  type: array
                                serviceAccounts:
                                  description: "`<namespace>/<service account>`, or a service account of the policy's namespace."
                                  items:
                                    type: string
                                  type: array
                                trustDomains:
                                  description: Trust domains of the identity.
                                  items:
                                    type: string
                                  type: array
                              type: object
                          type: object
                        type: array
                      to:
                        description: Any of them; empty = any operation.
                        items:
                          description: One entry of `to`.
                          properties:
                            operation:
                              description: The operation.
                              properties:
                                hosts:
                                  description: Authorities.
                                  items:
                                    type: string
                                  type: array
                                methods:
                                  description: Methods.
                                  items:
                                    type: string
                                  type: array
                                notHosts:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notMethods:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notPaths:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                notPorts:
                                  description: None of these.
                                  items:
                                    type: string
                                  type: array
                                paths:
                                  description: Paths; a star at an end, or templates with `{*}` and `{**}`.
                                  items:
                                    type: string
                                  type: array
                                ports:
                                  description: Ports of the workload.
                                  items:
                                    type: string
                                  type: array
                              type: object
                          type: object
                        type: array
                      when:
                        description: All of them.
                        items:
                          description: A condition.
                          properties:
                            key:
                              description: What is looked at.
                              type: string
                            notValues:
                              description: None of these.
                              items:
                                type: string
                              type: array
                            values:
                              description: Any of these.
                              items:
                                type: string
                              type: array
                          type: object
                        type: array
                    type: object
                  type: array
                selector:
                  description: >-
                    The workloads; absent = all of the namespace, or of the mesh in the root
                    namespace.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels of which the workload must have all; empty selects every workload of the
                        namespace.
                      type: object
                  type: object
                targetRef:
                  description: One object instead of workloads.
                  properties:
                    group:
                      description: Its API group; empty for the core group.
                      type: string
                    kind:
                      description: Its kind.
                      type: string
                    name:
                      description: Its name.
                      type: string
                    namespace:
                      description: "Must be absent: targets are in the policy's own namespace."
                      type: string
                  type: object
                targetRefs:
                  description: Objects instead of workloads.
                  items:
                    description: An object of the policy's own namespace that the policy is for.
                    properties:
                      group:
                        description: Its API group; empty for the core group.
                        type: string
                      kind:
                        description: Its kind.
                        type: string
                      name:
                        description: Its name.
                        type: string
                      namespace:
                        description: "Must be absent: targets are in the policy's own namespace."
                        type: string
                    type: object
                  type: array
              type: object
            status:
              description: The conditions Programmed and Findings.
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .spec.action
        name: Action
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      subresources:
        status: {}
      served: true
      storage: false
others:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: clustertrafficpolicies.isthmus.dev
  spec:
    group: isthmus.dev
    names:
      kind: ClusterTrafficPolicy
      plural: clustertrafficpolicies
      shortNames:
      - ctp
      singular: clustertrafficpolicy
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.mode
        name: Mode
        type: string
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: ClusterTrafficPolicy divides the requests for services between clusters.
          properties:
            spec:
              description: >-
                The specification of a ClusterTrafficPolicy. It is for clients in the cluster
                where it stands.
              properties:
                cap:
                  description: How many may leave.
                  nullable: true
                  properties:
                    maxRequests:
                      description: >-
                        At most so many requests and connections of one proxy are under way to other
                        clusters.
                      format: int64
                      nullable: true
                      type: integer
                    maxSharePercent:
                      description: >-
                        At most this share of the requests spills over while a local endpoint is
                        healthy, 0 to 100.
                      format: int64
                      nullable: true
                      type: integer
                  type: object
                hysteresis:
                  description: When they return.
                  nullable: true
                  properties:
                    healthyPercent:
                      description: >-
                        From this share of healthy local endpoints on all requests return; 80 if
                        absent, at least the overflow's.
                      format: int64
                      nullable: true
                      type: integer
                    returnAfter:
                      description: >-
                        For how long the local endpoints must have been healthy, `0s` to `1h`; `5s` if
                        absent.
                      nullable: true
                      type: string
                  type: object
                importFrom:
                  description: Clusters whose exports are imported; absent = all.
                  items:
                    type: string
                  nullable: true
                  type: array
                mode:
                  description: "`local-first` (the default), `weighted` or `local-only`."
                  nullable: true
                  type: string
                overflow:
                  description: When requests spill over to other clusters.
                  nullable: true
                  properties:
                    healthyPercent:
                      description: |-
                        Below this share of healthy local endpoints requests spill over in proportion, 0 to 100; 50 if absent, 0 = only
                        when no local endpoint is healthy.
                      format: int64
                      nullable: true
                      type: integer
                  type: object
                services:
                  description: >-
                    Services of the own namespace; absent = all of the namespace, or of the mesh in
                    the root namespace.
                  items:
                    type: string
                  type: array
                tiers:
                  description: The order of clusters; those that no tier names come last, together.
                  items:
                    description: Clusters of equal preference.
                    properties:
                      clusters:
                        description: The clusters.
                        items:
                          description: A cluster of a tier.
                          properties:
                            name:
                              description: Its name.
                              type: string
                            weight:
                              description: >-
                                Its share of the tier, for all clusters of a tier or for none; without weights
                                their healthy endpoints decide.
                              format: int64
                              nullable: true
                              type: integer
                          required:
                          - name
                          type: object
                        type: array
                    required:
                    - clusters
                    type: object
                  type: array
                unmeshedClients:
                  description: |-
                    `allow`: gateways of this cluster take connections of clients without a sidecar for the services, and send them as
                    their own. `deny` if absent.
                  nullable: true
                  type: string
              type: object
            status:
              description: "`IstioStatus`, the status of all these kinds. It is the control plane's to write; in a manifest it is not looked at."
              nullable: true
              properties:
                conditions:
                  description: "`Programmed` and what else there is to say."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                observedGeneration:
                  description: The generation that this reflects.
                  format: int64
                  nullable: true
                  type: integer
              type: object
          required:
          - spec
          title: ClusterTrafficPolicy
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: ratelimitpolicies.isthmus.dev
  spec:
    group: isthmus.dev
    names:
      kind: RateLimitPolicy
      plural: ratelimitpolicies
      shortNames:
      - rlp
      singular: ratelimitpolicy
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Programmed')].status
        name: Programmed
        type: string
      - jsonPath: .status.conditions[?(@.type=='Findings')].status
        name: Findings
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: RateLimitPolicy limits how many requests workloads and gateways take.
          properties:
            spec:
              description: The specification of a RateLimitPolicy.
              properties:
                limits:
                  description: |-
                    The limits. Every one that a request matches counts it; one that is exceeded refuses it. They may be absent where
                    `maxBodyBytes` is there.
                  items:
                    description: "One limit: a bucket of tokens that fills at a steady rate, for each combination of `by`."
                    properties:
                      burst:
                        description: The requests that may come at once; `requests` if absent.
                        format: int64
                        nullable: true
                        type: integer
                      by:
                        description: |-
                          What has a bucket of its own: `path`, `method`, `host`, `identity`, `remoteIp`, `{header: name}`,
                          `{queryParameter: name}` or `{claim: name}`; absent = one bucket for all.
                        items:
                          description: "path, method, host, identity, remoteIp, {header: name}, {queryParameter: name} or {claim: name}"
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                      match:
                        description: The requests that it is about, any of these; absent = all.
                        items:
                          description: Conditions of which all must hold, as in a VirtualService.
                          properties:
                            authority:
                              description: The host that the client named, with its port if it wrote one.
                              nullable: true
                              properties:
                                exact:
                                  nullable: true
                                  type: string
                                prefix:
                                  nullable: true
                                  type: string
                                regex:
                                  nullable: true
                                  type: string
                              type: object
                            headers:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    nullable: true
                                    type: string
                                  prefix:
                                    nullable: true
                                    type: string
                                  regex:
                                    nullable: true
                                    type: string
                                type: object
                              description: Headers by name.
                              type: object
                            ignoreUriCase:
                              description: "`exact` and `prefix` of `uri` ignore case."
                              nullable: true
                              type: boolean
                            method:
                              description: The method.
                              nullable: true
                              properties:
                                exact:
                                  nullable: true
                                  type: string
                                prefix:
                                  nullable: true
                                  type: string
                                regex:
                                  nullable: true
                                  type: string
                              type: object
                            queryParams:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    nullable: true
                                    type: string
                                  prefix:
                                    nullable: true
                                    type: string
                                  regex:
                                    nullable: true
                                    type: string
                                type: object
                              description: Query parameters by name.
                              type: object
                            uri:
                              description: The path.
                              nullable: true
                              properties:
                                exact:
                                  nullable: true
                                  type: string
                                prefix:
                                  nullable: true
                                  type: string
                                regex:
                                  nullable: true
                                  type: string
                              type: object
                            withoutHeaders:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    nullable: true
                                    type: string
                                  prefix:
                                    nullable: true
                                    type: string
                                  regex:
                                    nullable: true
                                    type: string
                                type: object
                              description: Headers that must not match.
                              type: object
                          type: object
                        type: array
                      name:
                        description: >-
                          Its name in the header fields of answers and in logs; the policy's name if
                          absent.
                        nullable: true
                        type: string
                      per:
                        description: The time in which so many requests may come, `1s` to `24h`.
                        type: string
                      requests:
                        description: Requests in `per`.
                        format: int64
                        type: integer
                    required:
                    - per
                    - requests
                    type: object
                  type: array
                maxBodyBytes:
                  description: |-
                    The most bytes that the body of a request may have, 1 to 2^53. A larger one is answered with 413, at once if its
                    length is declared. Absent = bodies have no limit: they are passed on as they come, in bounded memory.
                  format: int64
                  nullable: true
                  type: integer
                selector:
                  description: >-
                    The workloads; absent = all of the namespace, or of the mesh in the root
                    namespace.
                  nullable: true
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels of which the workload must have all; empty selects every workload of the
                        namespace.
                      type: object
                  type: object
                targetRefs:
                  description: Services and Gateways of the own namespace instead of workloads.
                  items:
                    description: An object of the policy's own namespace that the policy is for.
                    properties:
                      group:
                        description: Its API group; empty for the core group.
                        type: string
                      kind:
                        description: Its kind.
                        type: string
                      name:
                        description: Its name.
                        type: string
                      namespace:
                        description: "Must be absent: targets are in the policy's own namespace."
                        nullable: true
                        type: string
                    required:
                    - kind
                    - name
                    type: object
                  type: array
              type: object
            status:
              description: "`IstioStatus`, the status of all these kinds. It is the control plane's to write; in a manifest it is not looked at."
              nullable: true
              properties:
                conditions:
                  description: "`Programmed` and what else there is to say."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                observedGeneration:
                  description: The generation that this reflects.
                  format: int64
                  nullable: true
                  type: integer
              type: object
          required:
          - spec
          title: RateLimitPolicy
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      multicluster.x-k8s.io/crd-schema-revision: "0"
      multicluster.x-k8s.io/release-version: v0.5.2
    name: serviceexports.multicluster.x-k8s.io
  spec:
    group: multicluster.x-k8s.io
    names:
      kind: ServiceExport
      plural: serviceexports
      shortNames:
      - svcex
      - svcexport
      singular: serviceexport
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Valid')].status
        name: Valid
        type: string
      - jsonPath: .status.conditions[?(@.type=='Ready')].status
        name: Ready
        type: string
      - jsonPath: .status.conditions[?(@.type=='Conflict')].status
        name: Conflict
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: >-
            ServiceExport declares that the Service with the same name and namespace as
            this export should be consumable from other clusters.
          properties:
            spec:
              description: Labels and annotations to export.
              nullable: true
              properties:
                exportedAnnotations:
                  additionalProperties:
                    type: string
                  description: Annotations of the imported service.
                  type: object
                exportedLabels:
                  additionalProperties:
                    type: string
                  description: Labels of the imported service.
                  type: object
              type: object
            status:
              description: What became of an export.
              nullable: true
              properties:
                conditions:
                  description: "`Valid`, `Ready` and `Conflict`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
              type: object
          title: ServiceExport
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .status.conditions[?(@.type=='Valid')].status
        name: Valid
        type: string
      - jsonPath: .status.conditions[?(@.type=='Ready')].status
        name: Ready
        type: string
      - jsonPath: .status.conditions[?(@.type=='Conflict')].status
        name: Conflict
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      schema:
        openAPIV3Schema:
          description: >-
            ServiceExport declares that the Service with the same name and namespace as
            this export should be consumable from other clusters.
          properties:
            spec:
              description: Labels and annotations to export.
              nullable: true
              properties:
                exportedAnnotations:
                  additionalProperties:
                    type: string
                  description: Annotations of the imported service.
                  type: object
                exportedLabels:
                  additionalProperties:
                    type: string
                  description: Labels of the imported service.
                  type: object
              type: object
            status:
              description: What became of an export.
              nullable: true
              properties:
                conditions:
                  description: "`Valid`, `Ready` and `Conflict`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
              type: object
          title: ServiceExport
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      multicluster.x-k8s.io/crd-schema-revision: "0"
      multicluster.x-k8s.io/release-version: v0.5.2
    name: serviceimports.multicluster.x-k8s.io
  spec:
    group: multicluster.x-k8s.io
    names:
      kind: ServiceImport
      plural: serviceimports
      shortNames:
      - svcim
      - svcimport
      singular: serviceimport
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - description: The type of this ServiceImport
        jsonPath: .spec.type
        name: Type
        type: string
      - description: The VIP for this ServiceImport
        jsonPath: .spec.ips
        name: IP
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: ServiceImport describes a service imported from clusters in a ClusterSet.
          properties:
            spec:
              description: "A service of the cluster set: what all exports of one namespace and name amount to."
              properties:
                internalTrafficPolicy:
                  description: "`Cluster` or `Local`."
                  nullable: true
                  type: string
                ipFamilies:
                  description: The families of the addresses, in their order.
                  items:
                    description: A family of addresses.
                    enum:
                    - IPv4
                    - IPv6
                    type: string
                  maxItems: 2
                  type: array
                ips:
                  description: The clusterset addresses; only of type ClusterSetIP, one for each family.
                  items:
                    type: string
                  maxItems: 2
                  type: array
                ports:
                  description: The ports of the service.
                  items:
                    description: A port of an import.
                    properties:
                      appProtocol:
                        description: The application protocol, such as `http` or `kubernetes.io/h2c`.
                        nullable: true
                        type: string
                      name:
                        description: Its name; optional if it is the only one.
                        nullable: true
                        type: string
                      port:
                        description: Its number.
                        format: int32
                        type: integer
                      protocol:
                        description: "`TCP` (the default), `UDP` or `SCTP`."
                        nullable: true
                        type: string
                    required:
                    - port
                    type: object
                  type: array
                  x-kubernetes-list-type: atomic
                sessionAffinity:
                  description: "`ClientIP` or `None`; ignored when the type is Headless."
                  nullable: true
                  type: string
                sessionAffinityConfig:
                  description: How long an affinity lasts.
                  nullable: true
                  properties:
                    clientIP:
                      description: For affinity by client address.
                      nullable: true
                      properties:
                        timeoutSeconds:
                          description: 1 to 86400; 10800 if absent.
                          format: int32
                          nullable: true
                          type: integer
                      type: object
                  type: object
                trafficDistribution:
                  description: Which endpoints to prefer, such as `PreferClose`.
                  nullable: true
                  type: string
                type:
                  description: Whether it has an address of its own.
                  enum:
                  - ClusterSetIP
                  - Headless
                  type: string
              required:
              - ports
              - type
              type: object
            status:
              description: Where an import comes from and whether it works.
              nullable: true
              properties:
                clusters:
                  description: The exporting clusters.
                  items:
                    description: One exporting cluster.
                    properties:
                      cluster:
                        description: Its name.
                        type: string
                    required:
                    - cluster
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - cluster
                  x-kubernetes-list-type: map
                conditions:
                  description: "`Ready`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                endpointSliceObjects:
                  description: Whether an import has EndpointSlices.
                  enum:
                  - Present
                  - Absent
                  nullable: true
                  type: string
              type: object
          required:
          - spec
          title: ServiceImport
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - additionalPrinterColumns:
      - description: The type of this ServiceImport
        jsonPath: .spec.type
        name: Type
        type: string
      - description: The VIP for this ServiceImport
        jsonPath: .spec.ips
        name: IP
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      schema:
        openAPIV3Schema:
          description: ServiceImport describes a service imported from clusters in a ClusterSet.
          properties:
            spec:
              description: "A service of the cluster set: what all exports of one namespace and name amount to."
              properties:
                internalTrafficPolicy:
                  description: "`Cluster` or `Local`."
                  nullable: true
                  type: string
                ipFamilies:
                  description: The families of the addresses, in their order.
                  items:
                    description: A family of addresses.
                    enum:
                    - IPv4
                    - IPv6
                    type: string
                  maxItems: 2
                  type: array
                ips:
                  description: The clusterset addresses; only of type ClusterSetIP, one for each family.
                  items:
                    type: string
                  maxItems: 2
                  type: array
                ports:
                  description: The ports of the service.
                  items:
                    description: A port of an import.
                    properties:
                      appProtocol:
                        description: The application protocol, such as `http` or `kubernetes.io/h2c`.
                        nullable: true
                        type: string
                      name:
                        description: Its name; optional if it is the only one.
                        nullable: true
                        type: string
                      port:
                        description: Its number.
                        format: int32
                        type: integer
                      protocol:
                        description: "`TCP` (the default), `UDP` or `SCTP`."
                        nullable: true
                        type: string
                    required:
                    - port
                    type: object
                  type: array
                  x-kubernetes-list-type: atomic
                sessionAffinity:
                  description: "`ClientIP` or `None`; ignored when the type is Headless."
                  nullable: true
                  type: string
                sessionAffinityConfig:
                  description: How long an affinity lasts.
                  nullable: true
                  properties:
                    clientIP:
                      description: For affinity by client address.
                      nullable: true
                      properties:
                        timeoutSeconds:
                          description: 1 to 86400; 10800 if absent.
                          format: int32
                          nullable: true
                          type: integer
                      type: object
                  type: object
                trafficDistribution:
                  description: Which endpoints to prefer, such as `PreferClose`.
                  nullable: true
                  type: string
                type:
                  description: Whether it has an address of its own.
                  enum:
                  - ClusterSetIP
                  - Headless
                  type: string
              required:
              - ports
              - type
              type: object
            status:
              description: Where an import comes from and whether it works.
              nullable: true
              properties:
                clusters:
                  description: The exporting clusters.
                  items:
                    description: One exporting cluster.
                    properties:
                      cluster:
                        description: Its name.
                        type: string
                    required:
                    - cluster
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - cluster
                  x-kubernetes-list-type: map
                conditions:
                  description: "`Ready`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                endpointSliceObjects:
                  description: Whether an import has EndpointSlices.
                  enum:
                  - Present
                  - Absent
                  nullable: true
                  type: string
              type: object
          required:
          - spec
          title: ServiceImport
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    annotations:
      api-approved.kubernetes.io: https://github.com/kubernetes/enhancements/pull/3084
    labels:
      app.kubernetes.io/managed-by: Helm
    name: clusterproperties.about.k8s.io
  spec:
    group: about.k8s.io
    names:
      categories:
      - multicluster
      kind: ClusterProperty
      plural: clusterproperties
      singular: clusterproperty
    scope: Cluster
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.value
        name: Value
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: >-
            ClusterProperty is one fact about this cluster, such as its name in a
            ClusterSet.
          properties:
            spec:
              description: One fact about the cluster; the name of the object says which.
              properties:
                value:
                  description: The fact.
                  minLength: 1
                  type: string
              required:
              - value
              type: object
          required:
          - spec
          title: ClusterProperty
          type: object
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .spec.value
        name: Value
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      schema:
        openAPIV3Schema:
          description: >-
            ClusterProperty is one fact about this cluster, such as its name in a
            ClusterSet.
          properties:
            spec:
              description: One fact about the cluster; the name of the object says which.
              properties:
                value:
                  description: The fact.
                  minLength: 1
                  type: string
              required:
              - value
              type: object
          required:
          - spec
          title: ClusterProperty
          type: object
      served: true
      storage: true
