# `promtool test rules` for the alerts in deploy/addons/prometheus.yaml. The monitoring tier extracts them to alerts.yml.
# Time starts at 0, and series have one sample a minute. A case without `exp_alerts` expects no alert.
rule_files: [alerts.yml]
tests:
  - name: healthy
    interval: 1m
    input_series:
      # 2% of server errors, many client errors, and a service with one failing request a minute.
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="reviews", response_code="200"}', values: '0+580x30'}
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="reviews", response_code="503"}', values: '0+20x30'}
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="reviews", response_code="404"}', values: '0+200x30'}
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="reviews", response_code="200", grpc_response_status="5"}', values: '0+200x30'}
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="quiet", response_code="503"}', values: '0+1x30'}
      # Clients that reset their connections, 2% of failed connections, and a quiet service with a single failure.
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="db", response_flags="-"}', values: '0+49x30'}
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="db", response_flags="DC"}', values: '0+49x30'}
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="db", response_flags="UF"}', values: '0+2x30'}
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="quiet", response_flags="-"}', values: '0+1x30'}
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="quiet", response_flags="UF"}', values: '0x21 1x9'}
      # Counters that rose in the past.
      - {series: 'isthmus_gateway_unidentified_clients_total{pod="gateway-0"}', values: '0 7x30'}
      - {series: 'isthmus_metrics_overflows_total{pod="web-1"}', values: '0 7x30'}
      - {series: 'isthmus_spans_dropped_total{pod="web-1", reason="timeout"}', values: '0 7x30'}
      - {series: 'isthmus_discovery_refused_resources_total{pod="web-1"}', values: '0 1x30'}
      - {series: 'isthmus_rate_limit_fallbacks_total{pod="web-1"}', values: '0 7x30'}
      # The target that is down is not Isthmus's.
      - {series: 'up{pod="web-1", instance="10.0.0.1:15020"}', values: '1x30'}
      - {series: 'up{pod="database-1", instance="10.0.0.2:9187"}', values: '0x30'}
      - {series: 'isthmus_discovery_connected{pod="web-1"}', values: '1x30'}
      # A short-lived certificate that is renewed, and failures long before a certificate expires.
      - {series: 'isthmus_svid_not_after_seconds{pod="web-1"}', values: '300+60x30'}
      - {series: 'isthmus_svid_failures_total{pod="web-1"}', values: '0x30'}
      - {series: 'isthmus_svid_not_after_seconds{pod="web-2"}', values: '3600x30'}
      - {series: 'isthmus_svid_failures_total{pod="web-2"}', values: '0+1x30'}
      - {series: 'isthmus_cluster_state{pod="gateway-0", cluster="west", state="live"}', values: '1x30'}
      - {series: 'isthmus_cluster_state{pod="gateway-0", cluster="west", state="unreachable"}', values: '0x30'}
      - {series: 'isthmus_cluster_stale_seconds{pod="gateway-0", cluster="west"}', values: '0x30'}
      - {series: 'isthmus_gateway_paths{pod="gateway-0", cluster="west", remote_gateway="gateway-1", state="usable"}', values: '1x30'}
      - {series: 'isthmus_gateway_paths{pod="gateway-0", cluster="west", remote_gateway="gateway-1", state="ejected"}', values: '0x30'}
      - {series: 'isthmus_gateway_path_transport{pod="gateway-0", cluster="west", remote_gateway="gateway-1", transport="quic"}', values: '1x30'}
      - {series: 'isthmus_gateway_path_transport{pod="gateway-0", cluster="west", remote_gateway="gateway-1", transport="tcp"}', values: '0x30'}
      # A busy link with 1% loss, and an idle link with 10%.
      - {series: 'isthmus_gateway_path_sent_packets_total{pod="gateway-0", cluster="west", remote_gateway="gateway-1"}', values: '0+6000x30'}
      - {series: 'isthmus_gateway_path_lost_packets_total{pod="gateway-0", cluster="west", remote_gateway="gateway-1"}', values: '0+60x30'}
      - {series: 'isthmus_gateway_path_sent_packets_total{pod="gateway-0", cluster="west", remote_gateway="gateway-2"}', values: '0+60x30'}
      - {series: 'isthmus_gateway_path_lost_packets_total{pod="gateway-0", cluster="west", remote_gateway="gateway-2"}', values: '0+6x30'}
      # The second agent has neither a connection nor a CA yet.
      - {series: 'isthmus_agent_hub_connected{pod="agent-1"}', values: '1x30'}
      - {series: 'isthmus_agent_hub_connected{pod="agent-2"}', values: '0x30'}
      - {series: 'isthmus_agent_ca_expiry_timestamp_seconds{pod="agent-1"}', values: '31536000x30'}
      - {series: 'isthmus_agent_ca_expiry_timestamp_seconds{pod="agent-2"}', values: '0x30'}
      - {series: 'isthmus_agent_source_age_seconds{pod="agent-1"}', values: '0x30'}
      - {series: 'isthmus_agent_lost_objects{pod="agent-1"}', values: '0x30'}
      - {series: 'isthmus_agent_fenced_instances{pod="agent-1"}', values: '0x30'}
      - {series: 'isthmus_agent_unstored_files{pod="agent-1"}', values: '0x30'}
      - {series: 'isthmus_agent_refused_exports{pod="agent-1"}', values: '0x30'}
      - {series: 'isthmus_hub_has_quorum{pod="hub-0"}', values: '1x30'}
      - {series: 'isthmus_hub_disk_free_bytes{pod="hub-0"}', values: '2000000000x30'}
      - {series: 'isthmus_hub_certificate_expiry_timestamp_seconds{pod="hub-0", certificate="root"}', values: '31536000x30'}
      - {series: 'isthmus_hub_certificate_renewal_enabled{pod="hub-0"}', values: '1x30'}
      # All three nodes, four of five, and a hub with one node.
      - {series: 'isthmus_hub_voters{pod="hub-0"}', values: '3x30'}
      - {series: 'isthmus_hub_available_voters{pod="hub-0"}', values: '3x30'}
      - {series: 'isthmus_hub_voters{pod="hub-1"}', values: '5x30'}
      - {series: 'isthmus_hub_available_voters{pod="hub-1"}', values: '4x30'}
      - {series: 'isthmus_hub_voters{pod="hub-2"}', values: '1x30'}
      - {series: 'isthmus_hub_available_voters{pod="hub-2"}', values: '1x30'}
      # A member that was accepted after ten minutes, and a drain that has just begun.
      - {series: 'isthmus_hub_member_problems{pod="hub-0", problem="not-accepted"}', values: '1x10 0x20'}
      - {series: 'isthmus_hub_member_problems{pod="hub-0", problem="no-summary"}', values: '3x30'}
      - {series: 'isthmus_hub_oldest_drain_timestamp_seconds{pod="hub-0"}', values: '0 60x30'}
      - {series: 'isthmus_hub_last_backup_timestamp_seconds{pod="hub-0"}', values: '60x30'}
    alert_rule_test:
      - {alertname: IsthmusHighErrorRate, eval_time: 25m}
      - {alertname: IsthmusTcpConnectionsFailing, eval_time: 25m}
      - {alertname: IsthmusCallersUnidentified, eval_time: 25m}
      - {alertname: IsthmusMemberNotAccepted, eval_time: 25m}
      - {alertname: IsthmusDrainForgotten, eval_time: 25m}
      - {alertname: IsthmusHubQuorumAtRisk, eval_time: 25m}
      - {alertname: IsthmusHubBackupOld, eval_time: 25m}
      - {alertname: IsthmusMetricsOverflow, eval_time: 25m}
      - {alertname: IsthmusSpansDropped, eval_time: 25m}
      - {alertname: IsthmusScrapeFailing, eval_time: 25m}
      - {alertname: IsthmusProxyDisconnected, eval_time: 25m}
      - {alertname: IsthmusProxyRejectedConfiguration, eval_time: 25m}
      - {alertname: IsthmusRateLimitNotShared, eval_time: 25m}
      - {alertname: IsthmusProxyCertificateExpiring, eval_time: 25m}
      - {alertname: IsthmusClusterUnreachable, eval_time: 25m}
      - {alertname: IsthmusClusterStale, eval_time: 25m}
      - {alertname: IsthmusLinkDown, eval_time: 25m}
      - {alertname: IsthmusLinkUsesTcp, eval_time: 25m}
      - {alertname: IsthmusLinkPacketLoss, eval_time: 25m}
      - {alertname: IsthmusAgentDisconnected, eval_time: 25m}
      - {alertname: IsthmusAgentWatchFailing, eval_time: 25m}
      - {alertname: IsthmusConfigurationFrozen, eval_time: 25m}
      - {alertname: IsthmusAgentCannotStore, eval_time: 25m}
      - {alertname: IsthmusMemberHasCopy, eval_time: 25m}
      - {alertname: IsthmusExportRejected, eval_time: 25m}
      - {alertname: IsthmusClusterCaExpiring, eval_time: 25m}
      - {alertname: IsthmusHubNoQuorum, eval_time: 25m}
      - {alertname: IsthmusHubDiskLow, eval_time: 25m}
      - {alertname: IsthmusHubCertificateExpiring, eval_time: 25m}
      - {alertname: IsthmusHubRenewalDisabled, eval_time: 25m}

  - name: IsthmusHighErrorRate
    interval: 1m
    input_series:
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="reviews", response_code="200"}', values: '0+540x30'}
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="reviews", response_code="503"}', values: '0+30x30'}
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="reviews", response_code="0"}', values: '0+30x30'}
      - {series: 'istio_requests_total{reporter="source", source_cluster="east", destination_service="ratings", response_code="200", grpc_response_status="14"}', values: '0+60x30'}
    alert_rule_test:
      - {alertname: IsthmusHighErrorRate, eval_time: 4m}
      - alertname: IsthmusHighErrorRate
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, source_cluster: east, destination_service: reviews}
            exp_annotations:
              summary: 10% of requests from east to reviews fail.
              runbook: docs/troubleshooting/alerts.md#isthmushigherrorrate
          - exp_labels: {severity: warning, source_cluster: east, destination_service: ratings}
            exp_annotations:
              summary: 100% of requests from east to ratings fail.
              runbook: docs/troubleshooting/alerts.md#isthmushigherrorrate

  - name: IsthmusMetricsOverflow
    interval: 1m
    input_series:
      - {series: 'isthmus_metrics_overflows_total{pod="web-1"}', values: '0+5x30'}
    alert_rule_test:
      - {alertname: IsthmusMetricsOverflow, eval_time: 14m}
      - alertname: IsthmusMetricsOverflow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: info, pod: web-1}
            exp_annotations:
              summary: web-1 has too many series and reports traffic with fewer labels.
              runbook: docs/troubleshooting/alerts.md#isthmusmetricsoverflow

  - name: IsthmusSpansDropped
    interval: 1m
    input_series:
      - {series: 'isthmus_spans_dropped_total{pod="web-1", reason="timeout"}', values: '0+5x30'}
    alert_rule_test:
      - {alertname: IsthmusSpansDropped, eval_time: 14m}
      - alertname: IsthmusSpansDropped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: info, reason: timeout}
            exp_annotations:
              summary: Proxies drop spans with the reason timeout.
              runbook: docs/troubleshooting/alerts.md#isthmusspansdropped

  - name: IsthmusScrapeFailing
    interval: 1m
    input_series:
      - {series: 'up{pod="web-1", instance="10.0.0.1:15020"}', values: '0x30'}
    alert_rule_test:
      - {alertname: IsthmusScrapeFailing, eval_time: 4m}
      - alertname: IsthmusScrapeFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, pod: web-1, instance: "10.0.0.1:15020"}
            exp_annotations:
              summary: Prometheus cannot scrape web-1.
              runbook: docs/troubleshooting/alerts.md#isthmusscrapefailing

  - name: IsthmusProxyDisconnected
    interval: 1m
    input_series:
      - {series: 'isthmus_discovery_connected{pod="web-1"}', values: '1 0x30'}
    alert_rule_test:
      - {alertname: IsthmusProxyDisconnected, eval_time: 5m}
      - alertname: IsthmusProxyDisconnected
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, pod: web-1}
            exp_annotations:
              summary: web-1 is not connected to an agent.
              runbook: docs/troubleshooting/alerts.md#isthmusproxydisconnected

  - name: IsthmusRateLimitNotShared
    interval: 1m
    input_series:
      - {series: 'isthmus_rate_limit_fallbacks_total{pod="web-1"}', values: '0+5x30'}
    alert_rule_test:
      - {alertname: IsthmusRateLimitNotShared, eval_time: 4m}
      - alertname: IsthmusRateLimitNotShared
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, pod: web-1}
            exp_annotations:
              summary: web-1 counts shared rate limits locally.
              runbook: docs/troubleshooting/alerts.md#isthmusratelimitnotshared

  - name: IsthmusProxyRejectedConfiguration
    interval: 1m
    input_series:
      - {series: 'isthmus_discovery_refused_resources_total{pod="web-1"}', values: '0 0 0 1x30'}
    alert_rule_test:
      - {alertname: IsthmusProxyRejectedConfiguration, eval_time: 2m}
      - alertname: IsthmusProxyRejectedConfiguration
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, pod: web-1}
            exp_annotations:
              summary: web-1 rejected configuration from its agent.
              runbook: docs/troubleshooting/alerts.md#isthmusproxyrejectedconfiguration

  - name: IsthmusProxyCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'isthmus_svid_not_after_seconds{pod="web-1"}', values: '1800x30'}
      - {series: 'isthmus_svid_failures_total{pod="web-1"}', values: '0+2x30'}
    alert_rule_test:
      - {alertname: IsthmusProxyCertificateExpiring, eval_time: 10m}
      - alertname: IsthmusProxyCertificateExpiring
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical, pod: web-1}
            exp_annotations:
              summary: web-1 cannot get a certificate and has less than 20 minutes left.
              runbook: docs/troubleshooting/alerts.md#isthmusproxycertificateexpiring

  - name: IsthmusClusterUnreachable
    interval: 1m
    input_series:
      - {series: 'isthmus_cluster_state{pod="gateway-0", cluster="west", state="unreachable"}', values: '1 1 0x30'}
      - {series: 'isthmus_cluster_state{pod="gateway-0", cluster="west", state="dead"}', values: '0 0 1x30'}
    alert_rule_test:
      - {alertname: IsthmusClusterUnreachable, eval_time: 1m}
      - alertname: IsthmusClusterUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: west}
            exp_annotations:
              summary: Cluster west is unreachable.
              runbook: docs/troubleshooting/alerts.md#isthmusclusterunreachable

  - name: IsthmusClusterStale
    interval: 1m
    input_series:
      - {series: 'isthmus_cluster_stale_seconds{pod="gateway-0", cluster="west"}', values: '0+60x30'}
    alert_rule_test:
      - {alertname: IsthmusClusterStale, eval_time: 5m}
      - alertname: IsthmusClusterStale
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: west}
            exp_annotations:
              summary: The lease of cluster west expired more than 5 minutes ago.
              runbook: docs/troubleshooting/alerts.md#isthmusclusterstale

  - name: IsthmusLinkDown
    interval: 1m
    input_series:
      - {series: 'isthmus_gateway_paths{pod="gateway-0", cluster="west", remote_gateway="gateway-1", state="usable"}', values: '0x30'}
    alert_rule_test:
      - {alertname: IsthmusLinkDown, eval_time: 4m}
      - alertname: IsthmusLinkDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, pod: gateway-0, cluster: west, remote_gateway: gateway-1, state: usable}
            exp_annotations:
              summary: gateway-0 cannot reach west/gateway-1.
              runbook: docs/troubleshooting/alerts.md#isthmuslinkdown

  - name: IsthmusLinkUsesTcp
    interval: 1m
    input_series:
      - {series: 'isthmus_gateway_path_transport{pod="gateway-0", cluster="west", remote_gateway="gateway-1", transport="tcp"}', values: '1x30'}
    alert_rule_test:
      - {alertname: IsthmusLinkUsesTcp, eval_time: 14m}
      - alertname: IsthmusLinkUsesTcp
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: info, pod: gateway-0, cluster: west, remote_gateway: gateway-1, transport: tcp}
            exp_annotations:
              summary: gateway-0 reaches west/gateway-1 over TCP instead of QUIC.
              runbook: docs/troubleshooting/alerts.md#isthmuslinkusestcp

  - name: IsthmusLinkPacketLoss
    interval: 1m
    input_series:
      - {series: 'isthmus_gateway_path_sent_packets_total{pod="gateway-0", cluster="west", remote_gateway="gateway-1"}', values: '0+6000x30'}
      - {series: 'isthmus_gateway_path_lost_packets_total{pod="gateway-0", cluster="west", remote_gateway="gateway-1"}', values: '0+480x30'}
    alert_rule_test:
      - {alertname: IsthmusLinkPacketLoss, eval_time: 9m}
      - alertname: IsthmusLinkPacketLoss
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, pod: gateway-0, cluster: west, remote_gateway: gateway-1}
            exp_annotations:
              summary: 8% of packets from gateway-0 to west/gateway-1 are lost.
              runbook: docs/troubleshooting/alerts.md#isthmuslinkpacketloss

  - name: IsthmusAgentDisconnected
    interval: 1m
    input_series:
      - {series: 'isthmus_agent_hub_connected{pod="agent-1"}', values: '0x30'}
    alert_rule_test:
      - {alertname: IsthmusAgentDisconnected, eval_time: 4m}
      - alertname: IsthmusAgentDisconnected
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: No agent of the cluster is connected to the hub.
              runbook: docs/troubleshooting/alerts.md#isthmusagentdisconnected

  - name: IsthmusAgentWatchFailing
    interval: 1m
    input_series:
      - {series: 'isthmus_agent_source_age_seconds{pod="agent-1"}', values: '0+60x30'}
    alert_rule_test:
      - {alertname: IsthmusAgentWatchFailing, eval_time: 5m}
      - alertname: IsthmusAgentWatchFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, pod: agent-1}
            exp_annotations:
              summary: agent-1 cannot watch the Kubernetes API.
              runbook: docs/troubleshooting/alerts.md#isthmusagentwatchfailing

  - name: IsthmusConfigurationFrozen
    interval: 1m
    input_series:
      - {series: 'isthmus_agent_lost_objects{pod="agent-1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: IsthmusConfigurationFrozen, eval_time: 1m}
      - alertname: IsthmusConfigurationFrozen
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: An unreadable object blocks configuration changes.
              runbook: docs/troubleshooting/alerts.md#isthmusconfigurationfrozen

  - name: IsthmusMemberHasCopy
    interval: 1m
    input_series:
      - {series: 'isthmus_agent_fenced_instances{pod="agent-1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: IsthmusMemberHasCopy, eval_time: 4m}
      - alertname: IsthmusMemberHasCopy
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A second instance runs under the name of a member.
              runbook: docs/troubleshooting/alerts.md#isthmusmemberhascopy

  - name: IsthmusAgentCannotStore
    interval: 1m
    input_series:
      - {series: 'isthmus_agent_unstored_files{pod="agent-1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: IsthmusAgentCannotStore, eval_time: 1m}
      - alertname: IsthmusAgentCannotStore
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: An agent cannot store its state.
              runbook: docs/troubleshooting/alerts.md#isthmusagentcannotstore

  - name: IsthmusExportRejected
    interval: 1m
    input_series:
      - {series: 'isthmus_agent_refused_exports{pod="agent-1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: IsthmusExportRejected, eval_time: 4m}
      - alertname: IsthmusExportRejected
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: An export of the cluster was rejected.
              runbook: docs/troubleshooting/alerts.md#isthmusexportrejected

  - name: IsthmusClusterCaExpiring
    interval: 1m
    input_series:
      - {series: 'isthmus_agent_ca_expiry_timestamp_seconds{pod="agent-1"}', values: '2592600x30'}
    alert_rule_test:
      - {alertname: IsthmusClusterCaExpiring, eval_time: 10m}
      - alertname: IsthmusClusterCaExpiring
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: The cluster's CA expires in less than 30 days.
              runbook: docs/troubleshooting/alerts.md#isthmusclustercaexpiring

  - name: IsthmusHubNoQuorum
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_has_quorum{pod="hub-0"}', values: '0x30'}
    alert_rule_test:
      - {alertname: IsthmusHubNoQuorum, eval_time: 1m}
      - alertname: IsthmusHubNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, pod: hub-0}
            exp_annotations:
              summary: hub-0 is not in contact with a quorum of the hub.
              runbook: docs/troubleshooting/alerts.md#isthmushubnoquorum

  - name: IsthmusHubDiskLow
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_disk_free_bytes{pod="hub-0"}', values: '100000000x30'}
    alert_rule_test:
      - {alertname: IsthmusHubDiskLow, eval_time: 4m}
      - alertname: IsthmusHubDiskLow
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, pod: hub-0}
            exp_annotations:
              summary: hub-0 has less than 128 MiB of free disk space.
              runbook: docs/troubleshooting/alerts.md#isthmushubdisklow

  - name: IsthmusHubCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_certificate_expiry_timestamp_seconds{pod="hub-0", certificate="root"}', values: '2592600x30'}
    alert_rule_test:
      - {alertname: IsthmusHubCertificateExpiring, eval_time: 10m}
      - alertname: IsthmusHubCertificateExpiring
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, pod: hub-0, certificate: root}
            exp_annotations:
              summary: The root certificate at hub-0 expires in less than 30 days.
              runbook: docs/troubleshooting/alerts.md#isthmushubcertificateexpiring

  - name: IsthmusHubRenewalDisabled
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_certificate_renewal_enabled{pod="hub-0"}', values: '0x30'}
    alert_rule_test:
      - {alertname: IsthmusHubRenewalDisabled, eval_time: 14m}
      - alertname: IsthmusHubRenewalDisabled
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, pod: hub-0}
            exp_annotations:
              summary: hub-0 cannot renew certificates.
              runbook: docs/troubleshooting/alerts.md#isthmushubrenewaldisabled

  - name: IsthmusTcpConnectionsFailing
    interval: 1m
    input_series:
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="db", response_flags="-"}', values: '0+30x30'}
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="db", response_flags="UF,URX"}', values: '0+5x30'}
      - {series: 'istio_tcp_connections_closed_total{reporter="source", source_cluster="east", destination_service="db", response_flags="UH"}', values: '0+5x30'}
    alert_rule_test:
      - {alertname: IsthmusTcpConnectionsFailing, eval_time: 9m}
      - alertname: IsthmusTcpConnectionsFailing
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, source_cluster: east, destination_service: db}
            exp_annotations:
              summary: 25% of TCP connections from east to db fail.
              runbook: docs/troubleshooting/alerts.md#isthmustcpconnectionsfailing

  - name: IsthmusCallersUnidentified
    interval: 1m
    input_series:
      - {series: 'isthmus_gateway_unidentified_clients_total{pod="gateway-0"}', values: '0+1x30'}
    alert_rule_test:
      - {alertname: IsthmusCallersUnidentified, eval_time: 9m}
      - alertname: IsthmusCallersUnidentified
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Gateways cannot identify callers without a sidecar, so those callers may be denied.
              runbook: docs/troubleshooting/alerts.md#isthmuscallersunidentified

  - name: IsthmusMemberNotAccepted
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_member_problems{pod="hub-0", problem="not-accepted"}', values: '2x30'}
      - {series: 'isthmus_hub_member_problems{pod="hub-1", problem="not-accepted"}', values: '2x30'}
    alert_rule_test:
      - {alertname: IsthmusMemberNotAccepted, eval_time: 14m}
      - alertname: IsthmusMemberNotAccepted
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Members that a peer has not accepted: 2."
              runbook: docs/troubleshooting/alerts.md#isthmusmembernotaccepted

  # The drain began 10 minutes less than a day before the test.
  - name: IsthmusDrainForgotten
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_oldest_drain_timestamp_seconds{pod="hub-0"}', values: '-85800x30'}
    alert_rule_test:
      - {alertname: IsthmusDrainForgotten, eval_time: 14m}
      - alertname: IsthmusDrainForgotten
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A cluster has been drained for more than a day.
              runbook: docs/troubleshooting/alerts.md#isthmusdrainforgotten

  # hub-1 has lost its quorum already, which has another alert.
  - name: IsthmusHubQuorumAtRisk
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_voters{pod="hub-0"}', values: '3x30'}
      - {series: 'isthmus_hub_available_voters{pod="hub-0"}', values: '2x30'}
      - {series: 'isthmus_hub_voters{pod="hub-1"}', values: '3x30'}
      - {series: 'isthmus_hub_available_voters{pod="hub-1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: IsthmusHubQuorumAtRisk, eval_time: 9m}
      - alertname: IsthmusHubQuorumAtRisk
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, pod: hub-0}
            exp_annotations:
              summary: The hub loses its quorum if one more node fails, as seen from hub-0.
              runbook: docs/troubleshooting/alerts.md#isthmushubquorumatrisk

  # The last backup was 10 minutes less than 7 days before the test. hub-1 knows only an earlier one.
  - name: IsthmusHubBackupOld
    interval: 1m
    input_series:
      - {series: 'isthmus_hub_last_backup_timestamp_seconds{pod="hub-0"}', values: '-604200x80'}
      - {series: 'isthmus_hub_last_backup_timestamp_seconds{pod="hub-1"}', values: '-900000x80'}
    alert_rule_test:
      - {alertname: IsthmusHubBackupOld, eval_time: 69m}
      - alertname: IsthmusHubBackupOld
        eval_time: 72m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: The hub has no backup from the last 7 days.
              runbook: docs/troubleshooting/alerts.md#isthmushubbackupold
