# A Prometheus that scrapes annotated pods and evaluates Isthmus's alerts. It loses its data when its pod is replaced.
# See docs/observability/addons.md.
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus, namespace: isthmus-system, labels: {app.kubernetes.io/name: prometheus}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: isthmus-prometheus, labels: {app.kubernetes.io/name: prometheus}}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: isthmus-prometheus, labels: {app.kubernetes.io/name: prometheus}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: isthmus-prometheus}
subjects: [{kind: ServiceAccount, name: prometheus, namespace: isthmus-system}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: prometheus, namespace: isthmus-system, labels: {app.kubernetes.io/name: prometheus}}
data:
  prometheus.yml: |
    global:
      scrape_interval: 15s
      evaluation_interval: 30s
    rule_files: [alerts.yml]
    scrape_configs:
      - job_name: kubernetes-pods
        # Otherwise a pod label such as `version` or `cluster` would displace the metric's label of that name.
        honor_labels: true
        kubernetes_sd_configs: [{role: pod}]
        relabel_configs:
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape, __meta_kubernetes_pod_phase]
            regex: true;Running
            action: keep
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scheme]
            regex: (https?)
            target_label: __scheme__
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path]
            regex: (/.*)
            target_label: __metrics_path__
          - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: ([0-9.]+);([0-9]+)
            replacement: $1:$2
            target_label: __address__
          # An IPv6 address needs brackets.
          - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: (.*:.*);([0-9]+)
            replacement: "[$1]:$2"
            target_label: __address__
          - {action: labelmap, regex: __meta_kubernetes_pod_label_(.+)}
          - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: isthmus-alerts
  namespace: isthmus-system
  labels: {app.kubernetes.io/name: isthmus-alerts}
data:
  # `mesh_cluster` is the reporting cluster in a Prometheus that holds several clusters. Elsewhere it is absent.
  alerts.yml: |
    groups:
      - name: isthmus-traffic
        rules:
          # A service with few requests is left out, because a single error would exceed the threshold.
          - alert: IsthmusHighErrorRate
            expr: |
              sum by (source_cluster, destination_service) (
                rate(istio_requests_total{reporter="source", response_code=~"5..|0"}[5m])
                or rate(istio_requests_total{reporter="source", grpc_response_status=~"2|4|12|13|14|15"}[5m])
              )
              / (sum by (source_cluster, destination_service) (rate(istio_requests_total{reporter="source"}[5m])) > 0.1)
              > 0.05
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: "{{ $value | humanizePercentage }} of requests from {{ $labels.source_cluster }} to {{ $labels.destination_service }} fail."
              runbook: docs/troubleshooting/alerts.md#isthmushigherrorrate
          # These flags mean that no server was reached. Connections are rarer than requests, so the minimum rate is lower,
          # and the wait is longer than the window in which a single failure shows.
          - alert: IsthmusTcpConnectionsFailing
            expr: |
              sum by (source_cluster, destination_service) (
                rate(istio_tcp_connections_closed_total{reporter="source", response_flags=~".*(UF|UH|UO|URX|NR|NC).*"}[5m])
              )
              / (sum by (source_cluster, destination_service) (rate(istio_tcp_connections_closed_total{reporter="source"}[5m])) > 0.01)
              > 0.05
            for: 10m
            labels: {severity: warning}
            annotations:
              summary: "{{ $value | humanizePercentage }} of TCP connections from {{ $labels.source_cluster }} to {{ $labels.destination_service }} fail."
              runbook: docs/troubleshooting/alerts.md#isthmustcpconnectionsfailing
          - alert: IsthmusCallersUnidentified
            expr: sum by (mesh_cluster) (rate(isthmus_gateway_unidentified_clients_total[5m])) > 0
            for: 10m
            labels: {severity: warning}
            annotations:
              summary: Gateways cannot identify callers without a sidecar, so those callers may be denied.
              runbook: docs/troubleshooting/alerts.md#isthmuscallersunidentified
          - alert: IsthmusMetricsOverflow
            expr: rate(isthmus_metrics_overflows_total[5m]) > 0
            for: 15m
            labels: {severity: info}
            annotations:
              summary: "{{ $labels.pod }} has too many series and reports traffic with fewer labels."
              runbook: docs/troubleshooting/alerts.md#isthmusmetricsoverflow
          - alert: IsthmusSpansDropped
            expr: sum by (mesh_cluster, reason) (rate(isthmus_spans_dropped_total[5m])) > 0
            for: 15m
            labels: {severity: info}
            annotations:
              summary: "Proxies drop spans with the reason {{ $labels.reason }}."
              runbook: docs/troubleshooting/alerts.md#isthmusspansdropped

      - name: isthmus-proxies
        rules:
          # The port identifies Isthmus's targets whichever job scrapes them, even if no scrape has ever succeeded.
          - alert: IsthmusScrapeFailing
            expr: up{instance=~".+:15020"} == 0
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: "Prometheus cannot scrape {{ $labels.pod }}."
              runbook: docs/troubleshooting/alerts.md#isthmusscrapefailing
          - alert: IsthmusProxyDisconnected
            expr: isthmus_discovery_connected == 0
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: "{{ $labels.pod }} is not connected to an agent."
              runbook: docs/troubleshooting/alerts.md#isthmusproxydisconnected
          - alert: IsthmusRateLimitNotShared
            expr: rate(isthmus_rate_limit_fallbacks_total[2m]) > 0
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: "{{ $labels.pod }} counts shared rate limits locally."
              runbook: docs/troubleshooting/alerts.md#isthmusratelimitnotshared
          - alert: IsthmusProxyRejectedConfiguration
            expr: increase(isthmus_discovery_refused_resources_total[15m]) > 0
            labels: {severity: warning}
            annotations:
              summary: "{{ $labels.pod }} rejected configuration from its agent."
              runbook: docs/troubleshooting/alerts.md#isthmusproxyrejectedconfiguration
          # The failures keep the alert quiet in a mesh whose certificates have a short lifetime.
          - alert: IsthmusProxyCertificateExpiring
            expr: isthmus_svid_not_after_seconds - time() < 20 * 60 and increase(isthmus_svid_failures_total[5m]) > 0
            for: 2m
            labels: {severity: critical}
            annotations:
              summary: "{{ $labels.pod }} cannot get a certificate and has less than 20 minutes left."
              runbook: docs/troubleshooting/alerts.md#isthmusproxycertificateexpiring

      - name: isthmus-links
        rules:
          - alert: IsthmusClusterUnreachable
            expr: max by (mesh_cluster, cluster) (isthmus_cluster_state{state=~"unreachable|dead"}) == 1
            for: 2m
            labels: {severity: critical}
            annotations:
              summary: "Cluster {{ $labels.cluster }} is unreachable."
              runbook: docs/troubleshooting/alerts.md#isthmusclusterunreachable
          - alert: IsthmusClusterStale
            expr: max by (mesh_cluster, cluster) (isthmus_cluster_stale_seconds) > 5 * 60
            labels: {severity: warning}
            annotations:
              summary: "The lease of cluster {{ $labels.cluster }} expired more than 5 minutes ago."
              runbook: docs/troubleshooting/alerts.md#isthmusclusterstale
          - alert: IsthmusLinkDown
            expr: isthmus_gateway_paths{state="usable"} == 0
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: "{{ $labels.pod }} cannot reach {{ $labels.cluster }}/{{ $labels.remote_gateway }}."
              runbook: docs/troubleshooting/alerts.md#isthmuslinkdown
          - alert: IsthmusLinkUsesTcp
            expr: isthmus_gateway_path_transport{transport="tcp"} == 1
            for: 15m
            labels: {severity: info}
            annotations:
              summary: "{{ $labels.pod }} reaches {{ $labels.cluster }}/{{ $labels.remote_gateway }} over TCP instead of QUIC."
              runbook: docs/troubleshooting/alerts.md#isthmuslinkusestcp
          # An idle link sends too few packets for a meaningful ratio.
          - alert: IsthmusLinkPacketLoss
            expr: |
              rate(isthmus_gateway_path_lost_packets_total[5m])
              / (rate(isthmus_gateway_path_sent_packets_total[5m]) > 10)
              > 0.05
            for: 10m
            labels: {severity: warning}
            annotations:
              summary: "{{ $value | humanizePercentage }} of packets from {{ $labels.pod }} to {{ $labels.cluster }}/{{ $labels.remote_gateway }} are lost."
              runbook: docs/troubleshooting/alerts.md#isthmuslinkpacketloss

      - name: isthmus-agents
        rules:
          - alert: IsthmusAgentDisconnected
            expr: max by (mesh_cluster) (isthmus_agent_hub_connected) == 0
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: No agent of the cluster is connected to the hub.
              runbook: docs/troubleshooting/alerts.md#isthmusagentdisconnected
          - alert: IsthmusAgentWatchFailing
            expr: isthmus_agent_source_age_seconds > 5 * 60
            labels: {severity: warning}
            annotations:
              summary: "{{ $labels.pod }} cannot watch the Kubernetes API."
              runbook: docs/troubleshooting/alerts.md#isthmusagentwatchfailing
          - alert: IsthmusConfigurationFrozen
            expr: max by (mesh_cluster) (isthmus_agent_lost_objects) > 0
            for: 2m
            labels: {severity: critical}
            annotations:
              summary: An unreadable object blocks configuration changes.
              runbook: docs/troubleshooting/alerts.md#isthmusconfigurationfrozen
          - alert: IsthmusAgentCannotStore
            expr: max by (mesh_cluster) (isthmus_agent_unstored_files) > 0
            for: 2m
            labels: {severity: critical}
            annotations:
              summary: An agent cannot store its state.
              runbook: docs/troubleshooting/alerts.md#isthmusagentcannotstore
          - alert: IsthmusMemberHasCopy
            expr: max by (mesh_cluster) (isthmus_agent_fenced_instances) > 0
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: A second instance runs under the name of a member.
              runbook: docs/troubleshooting/alerts.md#isthmusmemberhascopy
          - alert: IsthmusExportRejected
            expr: max by (mesh_cluster) (isthmus_agent_refused_exports) > 0
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: An export of the cluster was rejected.
              runbook: docs/troubleshooting/alerts.md#isthmusexportrejected
          # An agent that has not loaded a CA reports 0.
          - alert: IsthmusClusterCaExpiring
            expr: min by (mesh_cluster) (isthmus_agent_ca_expiry_timestamp_seconds > 0) - time() < 30 * 86400
            for: 5m
            labels: {severity: critical}
            annotations:
              summary: The cluster's CA expires in less than 30 days.
              runbook: docs/troubleshooting/alerts.md#isthmusclustercaexpiring

      # Every hub node reports these for the whole mesh.
      - name: isthmus-members
        rules:
          - alert: IsthmusMemberNotAccepted
            expr: max(isthmus_hub_member_problems{problem="not-accepted"}) > 0
            for: 15m
            labels: {severity: warning}
            annotations:
              summary: "Members that a peer has not accepted: {{ $value }}."
              runbook: docs/troubleshooting/alerts.md#isthmusmembernotaccepted
          # The time is 0 without a drain.
          - alert: IsthmusDrainForgotten
            expr: time() - min(isthmus_hub_oldest_drain_timestamp_seconds != 0) > 86400
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: A cluster has been drained for more than a day.
              runbook: docs/troubleshooting/alerts.md#isthmusdrainforgotten

      - name: isthmus-hub
        rules:
          - alert: IsthmusHubNoQuorum
            expr: isthmus_hub_has_quorum == 0
            for: 2m
            labels: {severity: critical}
            annotations:
              summary: "{{ $labels.pod }} is not in contact with a quorum of the hub."
              runbook: docs/troubleshooting/alerts.md#isthmushubnoquorum
          # A hub with one node has no redundancy by choice.
          - alert: IsthmusHubQuorumAtRisk
            expr: isthmus_hub_available_voters == floor(isthmus_hub_voters / 2) + 1 and isthmus_hub_voters > 1
            for: 10m
            labels: {severity: warning}
            annotations:
              summary: "The hub loses its quorum if one more node fails, as seen from {{ $labels.pod }}."
              runbook: docs/troubleshooting/alerts.md#isthmushubquorumatrisk
          # The time is 0 for a hub that was never backed up.
          - alert: IsthmusHubBackupOld
            expr: time() - max(isthmus_hub_last_backup_timestamp_seconds) > 7 * 86400
            for: 1h
            labels: {severity: warning}
            annotations:
              summary: The hub has no backup from the last 7 days.
              runbook: docs/troubleshooting/alerts.md#isthmushubbackupold
          - alert: IsthmusHubDiskLow
            expr: isthmus_hub_disk_free_bytes < 128 * 1024 * 1024
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: "{{ $labels.pod }} has less than 128 MiB of free disk space."
              runbook: docs/troubleshooting/alerts.md#isthmushubdisklow
          - alert: IsthmusHubCertificateExpiring
            expr: isthmus_hub_certificate_expiry_timestamp_seconds - time() < 30 * 86400
            for: 5m
            labels: {severity: warning}
            annotations:
              summary: "The {{ $labels.certificate }} certificate at {{ $labels.pod }} expires in less than 30 days."
              runbook: docs/troubleshooting/alerts.md#isthmushubcertificateexpiring
          - alert: IsthmusHubRenewalDisabled
            expr: isthmus_hub_certificate_renewal_enabled == 0
            for: 15m
            labels: {severity: warning}
            annotations:
              summary: "{{ $labels.pod }} cannot renew certificates."
              runbook: docs/troubleshooting/alerts.md#isthmushubrenewaldisabled
---
apiVersion: v1
kind: Service
metadata: {name: prometheus, namespace: isthmus-system, labels: {app.kubernetes.io/name: prometheus}}
spec:
  selector: {app.kubernetes.io/name: prometheus}
  ports: [{name: http, port: 9090}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prometheus, namespace: isthmus-system, labels: {app.kubernetes.io/name: prometheus}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: prometheus, sidecar.istio.io/inject: "false"}
    spec:
      serviceAccountName: prometheus
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: prometheus
          image: prom/prometheus:v3.5.0
          args:
            - --config.file=/etc/prometheus/prometheus.yml
            - --storage.tsdb.path=/prometheus
            - --storage.tsdb.retention.time=7d
            - --storage.tsdb.retention.size=2GB
          ports: [{name: http, containerPort: 9090}]
          readinessProbe: {httpGet: {path: /-/ready, port: http}, periodSeconds: 5}
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 2Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: config, mountPath: /etc/prometheus, readOnly: true}
            - {name: data, mountPath: /prometheus}
      volumes:
        - name: config
          projected: {sources: [{configMap: {name: prometheus}}, {configMap: {name: isthmus-alerts}}]}
        - {name: data, emptyDir: {}}
