# Generated file. To regenerate it, run `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts`.
istio:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/part-of: isthmus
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
                        description: Cross-origin resource sharing (CORS) policy.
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
                            description: "Deprecated: use `allowOrigins`."
                            items:
                              type: string
                            type: array
                          allowOrigins:
                            items:
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                              How preflight requests from origins that do not match are handled. One of
                              UNSPECIFIED, FORWARD, IGNORE.
                            type: string
                        type: object
                      delegate:
                        description: Another VirtualService, whose rules replace this rule.
                        properties:
                          name:
                            type: string
                          namespace:
                            type: string
                        type: object
                      directResponse:
                        description: A response that the proxy sends directly.
                        properties:
                          body:
                            description: The response body.
                            properties:
                              bytes:
                                description: The body as base64-encoded bytes.
                                type: string
                              string:
                                type: string
                            type: object
                          status:
                            type: integer
                        type: object
                      fault:
                        description: Fault injection.
                        properties:
                          abort:
                            description: Aborts requests with an error instead of forwarding them.
                            properties:
                              grpcStatus:
                                type: string
                              http2Error:
                                type: string
                              httpStatus:
                                type: integer
                              percentage:
                                description: A percentage from 0 to 100.
                                properties:
                                  value:
                                    type: number
                                type: object
                            type: object
                          delay:
                            description: Delays requests before forwarding them.
                            properties:
                              exponentialDelay:
                                type: string
                              fixedDelay:
                                type: string
                              percent:
                                description: "Deprecated: use `percentage`."
                                type: integer
                              percentage:
                                description: A percentage from 0 to 100.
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
                            description: Header operations for requests or for responses.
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
                            description: Header operations for requests or for responses.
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
                          description: Conditions that must all match.
                          properties:
                            authority:
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                                description: >-
                                  How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                  value only has to be present.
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
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                                description: >-
                                  How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                  value only has to be present.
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
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                                description: >-
                                  How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                  value only has to be present.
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
                        description: "Deprecated: use `mirrorPercentage`."
                        type: integer
                      mirrorPercentage:
                        description: A percentage from 0 to 100.
                        properties:
                          value:
                            type: number
                        type: object
                      mirror_percent:
                        description: "Deprecated: use `mirrorPercentage`."
                        type: integer
                      mirrors:
                        items:
                          description: Mirrors requests to another destination.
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
                              description: A percentage from 0 to 100.
                              properties:
                                value:
                                  type: number
                              type: object
                          type: object
                        type: array
                      name:
                        type: string
                      redirect:
                        description: An HTTP redirect.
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
                        description: Retry policy.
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
                        description: Rewrites the path and authority.
                        properties:
                          authority:
                            type: string
                          uri:
                            type: string
                          uriRegexRewrite:
                            description: Rewrites the path with a regular expression.
                            properties:
                              match:
                                type: string
                              rewrite:
                                type: string
                            type: object
                        type: object
                      route:
                        items:
                          description: A destination and its weight.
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
                                  description: Header operations for requests or for responses.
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
                                  description: Header operations for requests or for responses.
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
                          description: Conditions that must all match.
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
                          description: A destination and its weight.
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
                          description: Conditions that must all match.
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
                          description: A destination and its weight.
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
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
                    description: A named subset of a host's endpoints.
                    properties:
                      labels:
                        additionalProperties:
                          type: string
                        type: object
                      name:
                        type: string
                      trafficPolicy:
                        description: How clients connect to the endpoints.
                        properties:
                          connectionPool:
                            description: Limits on connections and requests.
                            properties:
                              http:
                                description: HTTP request settings and limits.
                                properties:
                                  h2UpgradePolicy:
                                    description: >-
                                      Whether to upgrade HTTP/1.1 connections to HTTP/2. One of DEFAULT,
                                      DO_NOT_UPGRADE, UPGRADE.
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
                                description: TCP connection settings and limits.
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
                            description: Load balancing settings.
                            properties:
                              backendUtilization:
                                description: Load balancing by the load that endpoints report.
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
                                description: Load balancing by a consistent hash of the request.
                                properties:
                                  httpCookie:
                                    description: The cookie to use as the hash key.
                                    properties:
                                      attributes:
                                        items:
                                          description: An additional cookie attribute.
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
                                    description: Maglev hash settings.
                                    properties:
                                      tableSize:
                                        type: integer
                                    type: object
                                  minimumRingSize:
                                    description: "Deprecated: use `ringHash.minimumRingSize`."
                                    type: integer
                                  ringHash:
                                    description: Ring hash (Ketama) settings.
                                    properties:
                                      minimumRingSize:
                                        type: integer
                                    type: object
                                  useSourceIp:
                                    type: boolean
                                type: object
                              localityLbSetting:
                                description: Locality load balancing settings.
                                properties:
                                  distribute:
                                    items:
                                      description: A fixed distribution of traffic across localities.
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
                                      description: Failover from one region to another.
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
                                  A load balancing algorithm that uses no hash. One of UNSPECIFIED, LEAST_CONN,
                                  RANDOM, PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                                type: string
                              warmup:
                                description: Slow start for new endpoints.
                                properties:
                                  aggression:
                                    type: number
                                  duration:
                                    type: string
                                  minimumPercent:
                                    type: number
                                type: object
                              warmupDurationSecs:
                                description: "Deprecated: use `warmup.duration`."
                                type: string
                              zoneAwareLbSetting:
                                description: Zone-aware balancing.
                                properties:
                                  enabled:
                                    type: boolean
                                  failover:
                                    items:
                                      description: Failover from one region to another.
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
                            description: Ejection of failing endpoints.
                            properties:
                              baseEjectionTime:
                                type: string
                              consecutive5xxErrors:
                                type: integer
                              consecutiveErrors:
                                description: "Deprecated: use `consecutive5xxErrors` or `consecutiveGatewayErrors`."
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
                              description: Traffic policy for a single port.
                              properties:
                                connectionPool:
                                  description: Limits on connections and requests.
                                  properties:
                                    http:
                                      description: HTTP request settings and limits.
                                      properties:
                                        h2UpgradePolicy:
                                          description: >-
                                            Whether to upgrade HTTP/1.1 connections to HTTP/2. One of DEFAULT,
                                            DO_NOT_UPGRADE, UPGRADE.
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
                                      description: TCP connection settings and limits.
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
                                  description: Load balancing settings.
                                  properties:
                                    backendUtilization:
                                      description: Load balancing by the load that endpoints report.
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
                                      description: Load balancing by a consistent hash of the request.
                                      properties:
                                        httpCookie:
                                          description: The cookie to use as the hash key.
                                          properties:
                                            attributes:
                                              items:
                                                description: An additional cookie attribute.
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
                                          description: Maglev hash settings.
                                          properties:
                                            tableSize:
                                              type: integer
                                          type: object
                                        minimumRingSize:
                                          description: "Deprecated: use `ringHash.minimumRingSize`."
                                          type: integer
                                        ringHash:
                                          description: Ring hash (Ketama) settings.
                                          properties:
                                            minimumRingSize:
                                              type: integer
                                          type: object
                                        useSourceIp:
                                          type: boolean
                                      type: object
                                    localityLbSetting:
                                      description: Locality load balancing settings.
                                      properties:
                                        distribute:
                                          items:
                                            description: A fixed distribution of traffic across localities.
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
                                            description: Failover from one region to another.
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
                                        A load balancing algorithm that uses no hash. One of UNSPECIFIED, LEAST_CONN,
                                        RANDOM, PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                                      type: string
                                    warmup:
                                      description: Slow start for new endpoints.
                                      properties:
                                        aggression:
                                          type: number
                                        duration:
                                          type: string
                                        minimumPercent:
                                          type: number
                                      type: object
                                    warmupDurationSecs:
                                      description: "Deprecated: use `warmup.duration`."
                                      type: string
                                    zoneAwareLbSetting:
                                      description: Zone-aware balancing.
                                      properties:
                                        enabled:
                                          type: boolean
                                        failover:
                                          items:
                                            description: Failover from one region to another.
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
                                  description: Ejection of failing endpoints.
                                  properties:
                                    baseEjectionTime:
                                      type: string
                                    consecutive5xxErrors:
                                      type: integer
                                    consecutiveErrors:
                                      description: "Deprecated: use `consecutive5xxErrors` or `consecutiveGatewayErrors`."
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
                                  description: TLS settings for connections to the endpoints.
                                  properties:
                                    caCertCredentialName:
                                      type: string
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
                                      description: >-
                                        The TLS mode for connections to the destination. One of DISABLE, SIMPLE,
                                        MUTUAL, ISTIO_MUTUAL.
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
                                description: Version of the PROXY protocol. One of V1, V2.
                                type: string
                            type: object
                          retryBudget:
                            description: Limit on concurrent retries.
                            properties:
                              budgetInterval:
                                type: string
                              minRetryConcurrency:
                                type: integer
                              percent:
                                type: number
                            type: object
                          tls:
                            description: TLS settings for connections to the endpoints.
                            properties:
                              caCertCredentialName:
                                type: string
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
                                description: >-
                                  The TLS mode for connections to the destination. One of DISABLE, SIMPLE,
                                  MUTUAL, ISTIO_MUTUAL.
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
                            description: Tunnels connections through an HTTP proxy.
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
                  description: How clients connect to the endpoints.
                  properties:
                    connectionPool:
                      description: Limits on connections and requests.
                      properties:
                        http:
                          description: HTTP request settings and limits.
                          properties:
                            h2UpgradePolicy:
                              description: >-
                                Whether to upgrade HTTP/1.1 connections to HTTP/2. One of DEFAULT,
                                DO_NOT_UPGRADE, UPGRADE.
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
                          description: TCP connection settings and limits.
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
                      description: Load balancing settings.
                      properties:
                        backendUtilization:
                          description: Load balancing by the load that endpoints report.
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
                          description: Load balancing by a consistent hash of the request.
                          properties:
                            httpCookie:
                              description: The cookie to use as the hash key.
                              properties:
                                attributes:
                                  items:
                                    description: An additional cookie attribute.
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
                              description: Maglev hash settings.
                              properties:
                                tableSize:
                                  type: integer
                              type: object
                            minimumRingSize:
                              description: "Deprecated: use `ringHash.minimumRingSize`."
                              type: integer
                            ringHash:
                              description: Ring hash (Ketama) settings.
                              properties:
                                minimumRingSize:
                                  type: integer
                              type: object
                            useSourceIp:
                              type: boolean
                          type: object
                        localityLbSetting:
                          description: Locality load balancing settings.
                          properties:
                            distribute:
                              items:
                                description: A fixed distribution of traffic across localities.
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
                                description: Failover from one region to another.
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
                            A load balancing algorithm that uses no hash. One of UNSPECIFIED, LEAST_CONN,
                            RANDOM, PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                          type: string
                        warmup:
                          description: Slow start for new endpoints.
                          properties:
                            aggression:
                              type: number
                            duration:
                              type: string
                            minimumPercent:
                              type: number
                          type: object
                        warmupDurationSecs:
                          description: "Deprecated: use `warmup.duration`."
                          type: string
                        zoneAwareLbSetting:
                          description: Zone-aware balancing.
                          properties:
                            enabled:
                              type: boolean
                            failover:
                              items:
                                description: Failover from one region to another.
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
                      description: Ejection of failing endpoints.
                      properties:
                        baseEjectionTime:
                          type: string
                        consecutive5xxErrors:
                          type: integer
                        consecutiveErrors:
                          description: "Deprecated: use `consecutive5xxErrors` or `consecutiveGatewayErrors`."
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
                        description: Traffic policy for a single port.
                        properties:
                          connectionPool:
                            description: Limits on connections and requests.
                            properties:
                              http:
                                description: HTTP request settings and limits.
                                properties:
                                  h2UpgradePolicy:
                                    description: >-
                                      Whether to upgrade HTTP/1.1 connections to HTTP/2. One of DEFAULT,
                                      DO_NOT_UPGRADE, UPGRADE.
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
                                description: TCP connection settings and limits.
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
                            description: Load balancing settings.
                            properties:
                              backendUtilization:
                                description: Load balancing by the load that endpoints report.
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
                                description: Load balancing by a consistent hash of the request.
                                properties:
                                  httpCookie:
                                    description: The cookie to use as the hash key.
                                    properties:
                                      attributes:
                                        items:
                                          description: An additional cookie attribute.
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
                                    description: Maglev hash settings.
                                    properties:
                                      tableSize:
                                        type: integer
                                    type: object
                                  minimumRingSize:
                                    description: "Deprecated: use `ringHash.minimumRingSize`."
                                    type: integer
                                  ringHash:
                                    description: Ring hash (Ketama) settings.
                                    properties:
                                      minimumRingSize:
                                        type: integer
                                    type: object
                                  useSourceIp:
                                    type: boolean
                                type: object
                              localityLbSetting:
                                description: Locality load balancing settings.
                                properties:
                                  distribute:
                                    items:
                                      description: A fixed distribution of traffic across localities.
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
                                      description: Failover from one region to another.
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
                                  A load balancing algorithm that uses no hash. One of UNSPECIFIED, LEAST_CONN,
                                  RANDOM, PASSTHROUGH, ROUND_ROBIN, LEAST_REQUEST.
                                type: string
                              warmup:
                                description: Slow start for new endpoints.
                                properties:
                                  aggression:
                                    type: number
                                  duration:
                                    type: string
                                  minimumPercent:
                                    type: number
                                type: object
                              warmupDurationSecs:
                                description: "Deprecated: use `warmup.duration`."
                                type: string
                              zoneAwareLbSetting:
                                description: Zone-aware balancing.
                                properties:
                                  enabled:
                                    type: boolean
                                  failover:
                                    items:
                                      description: Failover from one region to another.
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
                            description: Ejection of failing endpoints.
                            properties:
                              baseEjectionTime:
                                type: string
                              consecutive5xxErrors:
                                type: integer
                              consecutiveErrors:
                                description: "Deprecated: use `consecutive5xxErrors` or `consecutiveGatewayErrors`."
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
                            description: TLS settings for connections to the endpoints.
                            properties:
                              caCertCredentialName:
                                type: string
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
                                description: >-
                                  The TLS mode for connections to the destination. One of DISABLE, SIMPLE,
                                  MUTUAL, ISTIO_MUTUAL.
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
                          description: Version of the PROXY protocol. One of V1, V2.
                          type: string
                      type: object
                    retryBudget:
                      description: Limit on concurrent retries.
                      properties:
                        budgetInterval:
                          type: string
                        minRetryConcurrency:
                          type: integer
                        percent:
                          type: number
                      type: object
                    tls:
                      description: TLS settings for connections to the endpoints.
                      properties:
                        caCertCredentialName:
                          type: string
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
                          description: >-
                            The TLS mode for connections to the destination. One of DISABLE, SIMPLE,
                            MUTUAL, ISTIO_MUTUAL.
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
                      description: Tunnels connections through an HTTP proxy.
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
                  description: Selects the workloads that the object applies to.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      type: object
                  type: object
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
                    Labels of the gateway workloads, in any namespace, that this Gateway
                    configures. If empty, selects every gateway workload.
                  type: object
                servers:
                  description: The ports and hosts that the gateway serves.
                  items:
                    description: One port and the hosts that it serves.
                    properties:
                      bind:
                        description: An address to listen on.
                        type: string
                      defaultEndpoint:
                        description: "Not supported: an object that sets it is rejected. The field has no effect in Istio either."
                        type: string
                      hosts:
                        description: Hosts to serve, as `host` or `namespace/host`.
                        items:
                          type: string
                        type: array
                      name:
                        description: Name of the server, used in logs.
                        type: string
                      port:
                        description: The port that the server listens on.
                        properties:
                          name:
                            description: Port name.
                            type: string
                          number:
                            description: Port number.
                            type: integer
                          protocol:
                            description: Protocol of the port.
                            type: string
                          targetPort:
                            description: Port number on the endpoints. Applies only to ServiceEntry ports.
                            type: integer
                        type: object
                      tls:
                        description: TLS settings of the server.
                        properties:
                          alpnProtocols:
                            description: Protocols to offer in the handshake; has no effect.
                            items:
                              type: string
                            type: array
                          caCertCredentialName:
                            description: Name of the Secret with the CA certificates that verify client certificates.
                            type: string
                          caCertificates:
                            description: Path of the file with the CA certificates that verify client certificates.
                            type: string
                          caCrl:
                            description: Path of the certificate revocation list file.
                            type: string
                          cipherSuites:
                            description: Cipher suites for TLS 1.2.
                            items:
                              type: string
                            type: array
                          credentialName:
                            description: Name of the Secret with the certificate and key, in the gateway's namespace.
                            type: string
                          credentialNames:
                            description: Names of several Secrets, for different key types.
                            items:
                              type: string
                            type: array
                          ecdhCurves:
                            description: Groups for the key exchange.
                            items:
                              type: string
                            type: array
                          httpsRedirect:
                            description: Redirects plain HTTP requests to HTTPS.
                            type: boolean
                          insecureSkipVerify:
                            description: "Not supported on a server: client certificates are always verified."
                            type: boolean
                          maxProtocolVersion:
                            description: Maximum TLS version. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          minProtocolVersion:
                            description: Minimum TLS version. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          mode:
                            description: >-
                              How TLS connections are handled. One of PASSTHROUGH, SIMPLE, MUTUAL,
                              AUTO_PASSTHROUGH, ISTIO_MUTUAL, OPTIONAL_MUTUAL.
                            type: string
                          privateKey:
                            description: Path of the private key file.
                            type: string
                          serverCertificate:
                            description: Path of the certificate file.
                            type: string
                          subjectAltNames:
                            description: A client certificate must have one of these subject alternative names.
                            items:
                              type: string
                            type: array
                          tlsCertificates:
                            description: Several certificate and key files, for different key types.
                            items:
                              description: A certificate and its key as files.
                              properties:
                                caCertificates:
                                  description: Path of the file with the CA certificates that verify client certificates.
                                  type: string
                                privateKey:
                                  description: Path of the private key file.
                                  type: string
                                serverCertificate:
                                  description: Path of the certificate file.
                                  type: string
                              type: object
                            type: array
                          verifyCertificateHash:
                            description: Hex-encoded SHA-256 hashes of accepted client certificates.
                            items:
                              type: string
                            type: array
                          verifyCertificateSpki:
                            description: >-
                              Base64-encoded SHA-256 hashes of the public keys of accepted client
                              certificates.
                            items:
                              type: string
                            type: array
                        type: object
                    type: object
                  type: array
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
                  description: Selects the workloads that the object applies to.
                  properties:
                    labels:
                      additionalProperties:
                        type: string
                      type: object
                  type: object
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
                    description: A listener for outbound traffic, and the hosts that are visible to it.
                    properties:
                      bind:
                        type: string
                      captureMode:
                        description: How traffic is captured for a listener. One of DEFAULT, IPTABLES, NONE.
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
                  description: Limits on connections and requests.
                  properties:
                    http:
                      description: HTTP request settings and limits.
                      properties:
                        h2UpgradePolicy:
                          description: >-
                            Whether to upgrade HTTP/1.1 connections to HTTP/2. One of DEFAULT,
                            DO_NOT_UPGRADE, UPGRADE.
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
                      description: TCP connection settings and limits.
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
                    description: A listener for inbound traffic.
                    properties:
                      bind:
                        type: string
                      captureMode:
                        description: How traffic is captured for a listener. One of DEFAULT, IPTABLES, NONE.
                        type: string
                      connectionPool:
                        description: Limits on connections and requests.
                        properties:
                          http:
                            description: HTTP request settings and limits.
                            properties:
                              h2UpgradePolicy:
                                description: >-
                                  Whether to upgrade HTTP/1.1 connections to HTTP/2. One of DEFAULT,
                                  DO_NOT_UPGRADE, UPGRADE.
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
                            description: TCP connection settings and limits.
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
                        description: TLS settings of a listener.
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
                            description: A TLS version. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          minProtocolVersion:
                            description: A TLS version. One of TLS_AUTO, TLSV1_0, TLSV1_1, TLSV1_2, TLSV1_3.
                            type: string
                          mode:
                            description: >-
                              How TLS connections are handled. One of PASSTHROUGH, SIMPLE, MUTUAL,
                              AUTO_PASSTHROUGH, ISTIO_MUTUAL, OPTIONAL_MUTUAL.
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
                  description: How traffic to unknown hosts is handled.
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
                      description: How traffic to unknown hosts is handled. One of REGISTRY_ONLY, ALLOW_ANY.
                      type: string
                  type: object
                workloadSelector:
                  description: Selects the workloads that the object applies to.
                  properties:
                    labels:
                      additionalProperties:
                        type: string
                      type: object
                  type: object
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
                  description: The mTLS mode for every port that has no entry in `portLevelMtls`.
                  properties:
                    mode:
                      description: The mTLS mode. Defaults to `UNSET`. One of UNSET, DISABLE, PERMISSIVE, STRICT.
                      type: string
                  type: object
                portLevelMtls:
                  additionalProperties:
                    description: Mutual TLS settings.
                    properties:
                      mode:
                        description: The mTLS mode. Defaults to `UNSET`. One of UNSET, DISABLE, PERMISSIVE, STRICT.
                        type: string
                    type: object
                  description: The mTLS mode by workload port. Requires a selector.
                  type: object
                selector:
                  description: >-
                    Selects the workloads. If omitted, the policy applies to all workloads in the
                    namespace, or to the whole mesh if it is in the root namespace.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels that a workload must all have. If empty, selects every workload in the
                        namespace.
                      type: object
                  type: object
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
                  description: Rules for verifying JWTs, by issuer.
                  items:
                    description: How to verify the tokens of one issuer.
                    properties:
                      audiences:
                        description: >-
                          The token's `aud` must contain one of these values. If empty, any audience is
                          accepted.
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
                              description: Header name.
                              type: string
                            prefix:
                              description: Prefix before the token, such as `"Bearer "`.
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
                        description: The keys as an inline JSON Web Key Set.
                        type: string
                      jwksUri:
                        description: URL from which the keys are fetched.
                        type: string
                      jwks_uri:
                        description: The older spelling of `jwksUri`.
                        type: string
                      outputClaimToHeaders:
                        description: Headers to set to individual claims.
                        items:
                          description: Copies a claim to a header.
                          properties:
                            claim:
                              description: Name of the claim. Use `a.b` for a nested claim.
                              type: string
                            header:
                              description: Name of the header to set.
                              type: string
                          type: object
                        type: array
                      outputPayloadToHeader:
                        description: Header to set to the token's payload, base64url-encoded.
                        type: string
                      presence:
                        description: >-
                          Whether a request must have a token from this issuer. Defaults to `OPTIONAL`.
                          One of OPTIONAL, REQUIRED.
                        type: string
                      spaceDelimitedClaims:
                        description: Claims other than `scope` whose value is a space-separated list.
                        items:
                          type: string
                        type: array
                      timeout:
                        description: Timeout for fetching keys. Defaults to 5s.
                        type: string
                    type: object
                  type: array
                selector:
                  description: >-
                    Selects the workloads. If omitted, the policy applies to all workloads in the
                    namespace, or to the whole mesh if it is in the root namespace.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels that a workload must all have. If empty, selects every workload in the
                        namespace.
                      type: object
                  type: object
                targetRef:
                  description: A single object to target instead of selecting workloads.
                  properties:
                    group:
                      description: API group of the target. Empty for the core group.
                      type: string
                    kind:
                      description: Kind of the target.
                      type: string
                    name:
                      description: Name of the target.
                      type: string
                    namespace:
                      description: "Must not be set: targets must be in the policy's namespace."
                      type: string
                  type: object
                targetRefs:
                  description: Objects to target instead of selecting workloads.
                  items:
                    description: An object in the policy's namespace that the policy applies to.
                    properties:
                      group:
                        description: API group of the target. Empty for the core group.
                        type: string
                      kind:
                        description: Kind of the target.
                        type: string
                      name:
                        description: Name of the target.
                        type: string
                      namespace:
                        description: "Must not be set: targets must be in the policy's namespace."
                        type: string
                    type: object
                  type: array
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
      app.kubernetes.io/part-of: isthmus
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
                  description: >-
                    The action to take when a request matches a rule. One of ALLOW, DENY, AUDIT,
                    CUSTOM.
                  type: string
                provider:
                  description: The external authorizer that the `CUSTOM` action calls.
                  properties:
                    name:
                      description: Name of the provider in MeshConfig's `extensionProviders`.
                      type: string
                  type: object
                rules:
                  description: >-
                    The policy matches a request if any rule matches. Without rules nothing
                    matches, so an `ALLOW` policy denies all requests.
                  items:
                    description: A source, an operation and conditions, all of which must match.
                    properties:
                      from:
                        description: Sources, any of which must match. If empty, any source matches.
                        items:
                          description: One entry of `from`.
                          properties:
                            source:
                              description: The clients that the rule matches.
                              properties:
                                ipBlocks:
                                  description: IP addresses or CIDR ranges of the connection's source.
                                  items:
                                    type: string
                                  type: array
                                namespaces:
                                  description: Namespaces of the client's identity.
                                  items:
                                    type: string
                                  type: array
                                notIpBlocks:
                                  description: Source addresses that must not match.
                                  items:
                                    type: string
                                  type: array
                                notNamespaces:
                                  description: Namespaces that must not match.
                                  items:
                                    type: string
                                  type: array
                                notPrincipals:
                                  description: Client mTLS identities that must not match.
                                  items:
                                    type: string
                                  type: array
                                notRemoteIpBlocks:
                                  description: Original client addresses that must not match.
                                  items:
                                    type: string
                                  type: array
                                notRequestPrincipals:
                                  description: Request identities that must not match.
                                  items:
                                    type: string
                                  type: array
                                notServiceAccounts:
                                  description: Service accounts that must not match.
                                  items:
                                    type: string
                                  type: array
                                notTrustDomains:
                                  description: Trust domains that must not match.
                                  items:
                                    type: string
                                  type: array
                                principals:
                                  description: Client mTLS identities, as `<trust domain>/ns/<namespace>/sa/<service account>`.
                                  items:
                                    type: string
                                  type: array
                                remoteIpBlocks:
                                  description: IP addresses or CIDR ranges of the original client, behind trusted proxies.
                                  items:
                                    type: string
                                  type: array
                                requestPrincipals:
                                  description: Request identities from a verified token, as `<iss>/<sub>`.
                                  items:
                                    type: string
                                  type: array
                                serviceAccounts:
                                  description: >-
                                    Client service accounts, as `<namespace>/<service account>` or as a name in the
                                    policy's namespace.
                                  items:
                                    type: string
                                  type: array
                                trustDomains:
                                  description: Trust domains of the client's identity.
                                  items:
                                    type: string
                                  type: array
                              type: object
                          type: object
                        type: array
                      to:
                        description: Operations, any of which must match. If empty, any operation matches.
                        items:
                          description: One entry of `to`.
                          properties:
                            operation:
                              description: The requests that the rule matches.
                              properties:
                                hosts:
                                  description: Request hosts (authorities).
                                  items:
                                    type: string
                                  type: array
                                methods:
                                  description: HTTP methods.
                                  items:
                                    type: string
                                  type: array
                                notHosts:
                                  description: Hosts that must not match.
                                  items:
                                    type: string
                                  type: array
                                notMethods:
                                  description: HTTP methods that must not match.
                                  items:
                                    type: string
                                  type: array
                                notPaths:
                                  description: Paths that must not match.
                                  items:
                                    type: string
                                  type: array
                                notPorts:
                                  description: Ports that must not match.
                                  items:
                                    type: string
                                  type: array
                                paths:
                                  description: >-
                                    Request paths. A path may start or end with `*`, or be a template with `{*}`
                                    and `{**}`.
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
                        description: Conditions, all of which must match.
                        items:
                          description: A condition on an attribute of the request.
                          properties:
                            key:
                              description: The attribute to test.
                              type: string
                            notValues:
                              description: The attribute must match none of these values.
                              items:
                                type: string
                              type: array
                            values:
                              description: The attribute must match one of these values.
                              items:
                                type: string
                              type: array
                          type: object
                        type: array
                    type: object
                  type: array
                selector:
                  description: >-
                    Selects the workloads. If omitted, the policy applies to all workloads in the
                    namespace, or to the whole mesh if it is in the root namespace.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels that a workload must all have. If empty, selects every workload in the
                        namespace.
                      type: object
                  type: object
                targetRef:
                  description: A single object to target instead of selecting workloads.
                  properties:
                    group:
                      description: API group of the target. Empty for the core group.
                      type: string
                    kind:
                      description: Kind of the target.
                      type: string
                    name:
                      description: Name of the target.
                      type: string
                    namespace:
                      description: "Must not be set: targets must be in the policy's namespace."
                      type: string
                  type: object
                targetRefs:
                  description: Objects to target instead of selecting workloads.
                  items:
                    description: An object in the policy's namespace that the policy applies to.
                    properties:
                      group:
                        description: API group of the target. Empty for the core group.
                        type: string
                      kind:
                        description: Kind of the target.
                        type: string
                      name:
                        description: Name of the target.
                        type: string
                      namespace:
                        description: "Must not be set: targets must be in the policy's namespace."
                        type: string
                    type: object
                  type: array
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/part-of: isthmus
    name: telemetries.telemetry.istio.io
  spec:
    group: telemetry.istio.io
    names:
      categories:
      - istio-io
      - telemetry-istio-io
      kind: Telemetry
      plural: telemetries
      shortNames:
      - telemetry
      singular: telemetry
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
              description: The specification of a Telemetry.
              properties:
                accessLogging:
                  description: Access logging rules, applied in order.
                  items:
                    description: Access logging settings.
                    properties:
                      disabled:
                        description: Do not write these access logs.
                        type: boolean
                      filter:
                        description: Selects the requests and connections to log.
                        properties:
                          expression:
                            description: A CEL expression, such as `response.code >= 400`.
                            type: string
                        type: object
                      match:
                        description: The traffic that the rule applies to.
                        properties:
                          mode:
                            description: The direction of the traffic. One of CLIENT_AND_SERVER, CLIENT, SERVER.
                            type: string
                        type: object
                      providers:
                        description: The access logs to write. Defaults to the inherited providers.
                        items:
                          description: >-
                            A provider in MeshConfig's `extensionProviders`, or the built-in `envoy` or
                            `prometheus`.
                          properties:
                            name:
                              description: The provider's name.
                              type: string
                          type: object
                        type: array
                    type: object
                  type: array
                metrics:
                  description: Changes to the standard metrics, applied in order.
                  items:
                    description: Changes to the standard metrics.
                    properties:
                      overrides:
                        description: The changes, applied in order.
                        items:
                          description: A change to one or all standard metrics.
                          properties:
                            disabled:
                              description: Do not report the metrics.
                              type: boolean
                            match:
                              description: The metrics and the traffic that the change applies to.
                              properties:
                                customMetric:
                                  description: "Has no effect: there are no custom metrics."
                                  type: string
                                metric:
                                  description: >-
                                    A standard metric. Defaults to all of them. One of ALL_METRICS, REQUEST_COUNT,
                                    REQUEST_DURATION, REQUEST_SIZE, RESPONSE_SIZE, TCP_OPENED_CONNECTIONS,
                                    TCP_CLOSED_CONNECTIONS, TCP_SENT_BYTES, TCP_RECEIVED_BYTES, GRPC_REQUEST_MESSAGES,
                                    GRPC_RESPONSE_MESSAGES.
                                  type: string
                                mode:
                                  description: The direction of the traffic. One of CLIENT_AND_SERVER, CLIENT, SERVER.
                                  type: string
                              type: object
                            tagOverrides:
                              additionalProperties:
                                description: A change to one label.
                                properties:
                                  operation:
                                    description: >-
                                      Whether to set or to remove the label. Defaults to `UPSERT`. One of UPSERT,
                                      REMOVE.
                                    type: string
                                  value:
                                    description: A CEL expression for the label's value, such as `request.method`.
                                    type: string
                                type: object
                              description: Labels to add, replace or remove, by name.
                              type: object
                          type: object
                        type: array
                      providers:
                        description: The providers that the changes apply to. Defaults to `prometheus`.
                        items:
                          description: >-
                            A provider in MeshConfig's `extensionProviders`, or the built-in `envoy` or
                            `prometheus`.
                          properties:
                            name:
                              description: The provider's name.
                              type: string
                          type: object
                        type: array
                      reportingInterval:
                        description: "Has no effect: open connections report their bytes every 10 seconds."
                        type: string
                    type: object
                  type: array
                selector:
                  description: >-
                    Selects workloads in the object's namespace. If omitted, the object applies to
                    all workloads in the namespace, or to the whole mesh if it is in the root
                    namespace.
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels that a workload must all have. If empty, selects every workload in the
                        namespace.
                      type: object
                  type: object
                targetRef:
                  description: A single object to target instead of selecting workloads.
                  properties:
                    group:
                      description: API group of the target. Empty for the core group.
                      type: string
                    kind:
                      description: Kind of the target.
                      type: string
                    name:
                      description: Name of the target.
                      type: string
                    namespace:
                      description: "Must not be set: targets must be in the policy's namespace."
                      type: string
                  type: object
                targetRefs:
                  description: Objects to target instead of selecting workloads.
                  items:
                    description: An object in the policy's namespace that the policy applies to.
                    properties:
                      group:
                        description: API group of the target. Empty for the core group.
                        type: string
                      kind:
                        description: Kind of the target.
                        type: string
                      name:
                        description: Name of the target.
                        type: string
                      namespace:
                        description: "Must not be set: targets must be in the policy's namespace."
                        type: string
                    type: object
                  type: array
                tracing:
                  description: Tracing rules, applied in order.
                  items:
                    description: Tracing settings. An unset field is inherited.
                    properties:
                      customTags:
                        additionalProperties:
                          description: The source of a span attribute. Exactly one field must be set.
                          properties:
                            environment:
                              description: An environment variable of the proxy.
                              properties:
                                defaultValue:
                                  description: The value to use if it is not set.
                                  type: string
                                name:
                                  description: Its name.
                                  type: string
                              type: object
                            formatter:
                              description: An access log format, such as `%RESPONSE_FLAGS%`.
                              properties:
                                value:
                                  description: The value or the format.
                                  type: string
                              type: object
                            header:
                              description: A request header.
                              properties:
                                defaultValue:
                                  description: The value to use if it is not set.
                                  type: string
                                name:
                                  description: Its name.
                                  type: string
                              type: object
                            literal:
                              description: A fixed value.
                              properties:
                                value:
                                  description: The value or the format.
                                  type: string
                              type: object
                          type: object
                        description: Additional span attributes, by name. They replace all inherited custom tags.
                        type: object
                      disableContextPropagation:
                        description: Do not forward trace headers.
                        type: boolean
                      disableSpanReporting:
                        description: Report no spans, but keep propagating the trace context.
                        type: boolean
                      enableIstioTags:
                        description: Add the `istio.*` attributes to spans. Defaults to true.
                        type: boolean
                      match:
                        description: The traffic that the rule applies to.
                        properties:
                          mode:
                            description: The direction of the traffic. One of CLIENT_AND_SERVER, CLIENT, SERVER.
                            type: string
                        type: object
                      providers:
                        description: The provider that receives the spans. Only the first is used.
                        items:
                          description: >-
                            A provider in MeshConfig's `extensionProviders`, or the built-in `envoy` or
                            `prometheus`.
                          properties:
                            name:
                              description: The provider's name.
                              type: string
                          type: object
                        type: array
                      randomSamplingPercentage:
                        description: The percentage of new traces that are sampled, from 0 to 100.
                        type: number
                      useRequestIdForTraceSampling:
                        description: "Has no effect: sampling is decided by the trace id."
                        type: boolean
                    type: object
                  type: array
              type: object
            status:
              description: "Status conditions: Programmed and Findings."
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
      name: v1alpha1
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
      app.kubernetes.io/part-of: isthmus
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
          description: ClusterTrafficPolicy distributes the requests for services between clusters.
          properties:
            spec:
              description: |-
                The specification of a ClusterTrafficPolicy. The policy applies to clients in the cluster where it is created.
                It inherits the fields that it omits from the policy of its namespace or of the whole mesh, but never inherits a
                permission for clients without a sidecar.
              properties:
                cap:
                  description: Limits on the requests that are sent to other clusters.
                  nullable: true
                  properties:
                    maxRequests:
                      description: >-
                        Maximum number of concurrent requests and connections from each proxy to other
                        clusters.
                      format: int64
                      nullable: true
                      type: integer
                    maxSharePercent:
                      description: >-
                        Maximum percentage of requests (0 to 100) that spill over while any local
                        endpoint is healthy.
                      format: int64
                      nullable: true
                      type: integer
                  type: object
                hostNames:
                  description: |-
                    DNS names that resolve to imported services in this cluster, such as the real name of a managed database. Only
                    policies in the root namespace can set them.
                  items:
                    description: An additional DNS name of an imported service.
                    properties:
                      name:
                        description: The full name, such as `db.example.com`. Wildcards are not supported.
                        type: string
                      service:
                        description: The service, as `<namespace>/<name>`.
                        type: string
                    required:
                    - name
                    - service
                    type: object
                  type: array
                hysteresis:
                  description: When requests fail back to the local cluster.
                  nullable: true
                  properties:
                    healthyPercent:
                      description: |-
                        Percentage of healthy local endpoints at which all requests fail back. Defaults to 80, and is never lower than
                        `overflow.healthyPercent`.
                      format: int64
                      nullable: true
                      type: integer
                    returnAfter:
                      description: >-
                        How long the local endpoints must be healthy before requests fail back, from
                        `0s` to `1h`. Defaults to `5s`.
                      nullable: true
                      type: string
                  type: object
                importFrom:
                  description: Clusters to import from. Defaults to all clusters.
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
                        Percentage of healthy local endpoints (0 to 100) below which requests spill over proportionally. Defaults to 50.
                        With 0, requests spill over only when no local endpoint is healthy.
                      format: int64
                      nullable: true
                      type: integer
                    onLoad:
                      description: >-
                        Whether HTTP and gRPC requests also spill over while ready pods are overloaded,
                        slow or failing. Defaults to false.
                      nullable: true
                      type: boolean
                  type: object
                services:
                  description: |-
                    Services in the policy's namespace. If omitted, the policy applies to all services in the namespace, or to the
                    whole mesh if it is in the root namespace.
                  items:
                    type: string
                  type: array
                tiers:
                  description: |-
                    Clusters in order of preference. Clusters that are not listed form one last tier. An empty list
                    replaces inherited tiers.
                  items:
                    description: Clusters of equal preference.
                    properties:
                      clusters:
                        description: The clusters in the tier.
                        items:
                          description: A cluster of a tier.
                          properties:
                            name:
                              description: Cluster name.
                              type: string
                            weight:
                              description: |-
                                Relative weight within the tier. Set it for all clusters in the tier or for none. Without weights, traffic is
                                distributed by the number of healthy endpoints.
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
                  nullable: true
                  type: array
                unmeshedClients:
                  description: |-
                    With `allow`, this cluster's gateways accept connections to the services from clients without a sidecar, and
                    forward them under the gateway's own identity. Defaults to `deny`.
                  nullable: true
                  type: string
                unmeshedClientsFrom:
                  description: |-
                    The only clients without a sidecar that the gateways accept: namespaces such as `shop`, service accounts such as
                    `billing/worker`, or `*` for every pod that a gateway can identify. Implies `unmeshedClients: allow`.
                  items:
                    type: string
                  nullable: true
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
      app.kubernetes.io/part-of: isthmus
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
          description: RateLimitPolicy limits the rate of requests that workloads and gateways accept.
          properties:
            spec:
              description: The specification of a RateLimitPolicy.
              properties:
                limits:
                  description: |-
                    The rate limits. A request counts against every limit that it matches, and is rejected if any of them is
                    exceeded. Optional if `maxBodyBytes` is set.
                  items:
                    description: "One rate limit: a token bucket that refills at a steady rate, for each combination of the values in `by`."
                    properties:
                      burst:
                        description: Maximum burst of requests. Defaults to `requests`.
                        format: int64
                        nullable: true
                        type: integer
                      by:
                        description: |-
                          Request attributes whose values each get a separate bucket: `path`, `method`, `host`, `identity`, `remoteIp`,
                          `{header: name}`, `{queryParameter: name}` or `{claim: name}`. If omitted, all requests share one bucket.
                        items:
                          description: "path, method, host, identity, remoteIp, {header: name}, {queryParameter: name} or {claim: name}"
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                      match:
                        description: >-
                          The limit applies to requests that match any of these conditions. Defaults to
                          all requests.
                        items:
                          description: Conditions that must all match, as in a VirtualService.
                          properties:
                            authority:
                              description: >-
                                Match on the host that the client requested, including the port if the client
                                sent one.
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
                                description: >-
                                  How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                  value only has to be present.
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
                              description: Headers that must match, by name.
                              type: object
                            ignoreUriCase:
                              description: Makes `exact` and `prefix` matches on `uri` case-insensitive.
                              nullable: true
                              type: boolean
                            method:
                              description: Match on the HTTP method.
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
                                description: >-
                                  How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                  value only has to be present.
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
                              description: Query parameters that must match, by name.
                              type: object
                            uri:
                              description: Match on the path.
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
                                description: >-
                                  How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                  value only has to be present.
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
                        description: Name of the limit in response headers and logs. Defaults to the policy's name.
                        nullable: true
                        type: string
                      per:
                        description: Length of the interval, from `1s` to `24h`.
                        type: string
                      requests:
                        description: Number of requests allowed in each `per` interval.
                        format: int64
                        type: integer
                      scope:
                        description: |-
                          Who shares the buckets. With `proxy`, the default, each sidecar or gateway pod counts separately. With
                          `cluster`, all selected pods of the cluster count together.
                        nullable: true
                        type: string
                      timeout:
                        description: |-
                          With `scope: cluster`, how long a request waits for the agent before the proxy decides with a local bucket,
                          from `1ms` to `10s`. Defaults to `20ms`.
                        nullable: true
                        type: string
                    required:
                    - per
                    - requests
                    type: object
                  type: array
                maxBodyBytes:
                  description: |-
                    Maximum size of a request body in bytes, from 1 to 2^53. A larger request gets 413, immediately if it declares
                    its length. If omitted, bodies of any size are streamed in bounded memory.
                  format: int64
                  nullable: true
                  type: integer
                selector:
                  description: |-
                    Selects the workloads. If omitted, the policy applies to all workloads in the namespace, or to the whole mesh if
                    it is in the root namespace.
                  nullable: true
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels that a workload must all have. If empty, selects every workload in the
                        namespace.
                      type: object
                  type: object
                targetRefs:
                  description: >-
                    Services, Gateways, HTTPRoutes and GRPCRoutes in the policy's namespace to
                    target instead of workloads.
                  items:
                    description: An object in the policy's namespace that the policy applies to.
                    properties:
                      group:
                        description: API group of the target. Empty for the core group.
                        type: string
                      kind:
                        description: Kind of the target.
                        type: string
                      name:
                        description: Name of the target.
                        type: string
                      namespace:
                        description: "Must not be set: targets must be in the policy's namespace."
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
      app.kubernetes.io/part-of: isthmus
    name: responsepolicies.isthmus.dev
  spec:
    group: isthmus.dev
    names:
      kind: ResponsePolicy
      plural: responsepolicies
      singular: responsepolicy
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
          description: >-
            ResponsePolicy edits the headers of a gateway's responses, and compresses their
            bodies.
          properties:
            spec:
              description: The specification of a ResponsePolicy.
              properties:
                compression:
                  description: Compresses response bodies. `{}` enables compression with the default settings.
                  nullable: true
                  properties:
                    contentTypes:
                      description: |-
                        The media types to compress, without parameters. Defaults to common types of text, HTML, CSS, JavaScript, JSON
                        and XML.
                      items:
                        type: string
                      type: array
                    disabled:
                      description: Turns off the compression that a less specific policy enables.
                      nullable: true
                      type: boolean
                    encodings:
                      description: >-
                        The encodings to offer, in order of preference. Defaults to `zstd`, `br` and
                        `gzip`.
                      items:
                        type: string
                      type: array
                    minBytes:
                      description: Responses that declare fewer bytes are not compressed. Defaults to 30.
                      format: int64
                      nullable: true
                      type: integer
                  type: object
                headers:
                  description: >-
                    Changes to the headers of every response, including the gateway's own error
                    responses.
                  nullable: true
                  properties:
                    add:
                      additionalProperties:
                        type: string
                      description: Headers that are sent in addition to any headers of the same name.
                      type: object
                    remove:
                      description: Names of headers to remove.
                      items:
                        type: string
                      type: array
                    set:
                      additionalProperties:
                        type: string
                      description: Headers that replace any headers of the same name.
                      type: object
                  type: object
                selector:
                  description: |-
                    Selects the pods of ingress and egress gateways. If omitted, the policy applies to all gateways in the namespace,
                    or in the cluster if it is in the root namespace.
                  nullable: true
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels that a workload must all have. If empty, selects every workload in the
                        namespace.
                      type: object
                  type: object
                targetRefs:
                  description: >-
                    Gateways in the policy's namespace, or GatewayClasses, to target instead of
                    pods.
                  items:
                    description: An object in the policy's namespace that the policy applies to.
                    properties:
                      group:
                        description: API group of the target. Empty for the core group.
                        type: string
                      kind:
                        description: Kind of the target.
                        type: string
                      name:
                        description: Name of the target.
                        type: string
                      namespace:
                        description: "Must not be set: targets must be in the policy's namespace."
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
          title: ResponsePolicy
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
      app.kubernetes.io/part-of: isthmus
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
              description: The status of an export.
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
              description: The status of an export.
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
      app.kubernetes.io/part-of: isthmus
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
      - description: The first port
        jsonPath: .spec.ports[0].port
        name: Port
        type: string
      - description: The exporting clusters
        jsonPath: .status.clusters
        name: Clusters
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
              description: >-
                A service in the cluster set, merged from all exports with the same namespace
                and name.
              properties:
                internalTrafficPolicy:
                  description: "`Cluster` or `Local`."
                  nullable: true
                  type: string
                ipFamilies:
                  description: The IP families of the addresses, in the same order.
                  items:
                    description: An IP address family.
                    enum:
                    - IPv4
                    - IPv6
                    type: string
                  maxItems: 2
                  type: array
                ips:
                  description: >-
                    The clusterset IP addresses, one for each IP family. Set only when the type is
                    ClusterSetIP.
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
                        description: Port name. Optional if the service has only one port.
                        nullable: true
                        type: string
                      port:
                        description: Port number.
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
                  description: Session affinity settings.
                  nullable: true
                  properties:
                    clientIP:
                      description: Settings for session affinity by client IP address.
                      nullable: true
                      properties:
                        timeoutSeconds:
                          description: Duration of the affinity in seconds, from 1 to 86400. Defaults to 10800.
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
                  description: Whether the service has a clusterset IP address or is headless.
                  enum:
                  - ClusterSetIP
                  - Headless
                  type: string
              required:
              - ports
              - type
              type: object
            status:
              description: The source clusters and the conditions of an import.
              nullable: true
              properties:
                clusters:
                  description: The exporting clusters.
                  items:
                    description: One exporting cluster.
                    properties:
                      cluster:
                        description: Cluster name.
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
      - description: The first port
        jsonPath: .spec.ports[0].port
        name: Port
        type: string
      - description: The exporting clusters
        jsonPath: .status.clusters
        name: Clusters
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
              description: >-
                A service in the cluster set, merged from all exports with the same namespace
                and name.
              properties:
                internalTrafficPolicy:
                  description: "`Cluster` or `Local`."
                  nullable: true
                  type: string
                ipFamilies:
                  description: The IP families of the addresses, in the same order.
                  items:
                    description: An IP address family.
                    enum:
                    - IPv4
                    - IPv6
                    type: string
                  maxItems: 2
                  type: array
                ips:
                  description: >-
                    The clusterset IP addresses, one for each IP family. Set only when the type is
                    ClusterSetIP.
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
                        description: Port name. Optional if the service has only one port.
                        nullable: true
                        type: string
                      port:
                        description: Port number.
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
                  description: Session affinity settings.
                  nullable: true
                  properties:
                    clientIP:
                      description: Settings for session affinity by client IP address.
                      nullable: true
                      properties:
                        timeoutSeconds:
                          description: Duration of the affinity in seconds, from 1 to 86400. Defaults to 10800.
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
                  description: Whether the service has a clusterset IP address or is headless.
                  enum:
                  - ClusterSetIP
                  - Headless
                  type: string
              required:
              - ports
              - type
              type: object
            status:
              description: The source clusters and the conditions of an import.
              nullable: true
              properties:
                clusters:
                  description: The exporting clusters.
                  items:
                    description: One exporting cluster.
                    properties:
                      cluster:
                        description: Cluster name.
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
      app.kubernetes.io/part-of: isthmus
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
            ClusterProperty holds one property of this cluster, such as its name in a
            ClusterSet.
          properties:
            spec:
              description: One property of the cluster. The name of the object identifies the property.
              properties:
                value:
                  description: Value of the property.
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
            ClusterProperty holds one property of this cluster, such as its name in a
            ClusterSet.
          properties:
            spec:
              description: One property of the cluster. The name of the object identifies the property.
              properties:
                value:
                  description: Value of the property.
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
