apiVersion: v1
kind: Namespace
metadata: {name: db, labels: {istio-injection: enabled}}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default, namespace: db}
spec: {mtls: {mode: STRICT}}
---
apiVersion: v1
kind: Service
metadata: {name: pg, namespace: db}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: pg}
  ports: [{name: postgres, port: 5432}]
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: pg, namespace: db}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: pg, namespace: db}
spec:
  serviceName: pg
  replicas: 1
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: pg}}
  template:
    metadata: {labels: {app: pg}}
    spec:
      enableServiceLinks: false
      securityContext: {runAsUser: 1000, runAsGroup: 1000}
      containers:
        - name: db
          image: localhost/isthmus-databases:1
          resources: {requests: {cpu: 25m}}
          env: [{name: CLUSTER, value: <cluster>}, {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          command: [sh, -ec]
          args:
            - |
              export PGDATA=/tmp/data
              if [ "$CLUSTER" = west ]; then
                initdb --username postgres --no-sync
                echo 'host replication postgres all trust' >>$PGDATA/pg_hba.conf
              else
                until pg_basebackup -h pg-0.west.pg.db.svc.clusterset.local -U postgres -D $PGDATA -R -c fast; do sleep 1; done
              fi
              exec postgres -h '*' -k /tmp
---
apiVersion: v1
kind: Service
metadata: {name: etcd, namespace: db}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: etcd, namespace: db}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd, namespace: db}
spec:
  serviceName: etcd
  replicas: <members>
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      enableServiceLinks: false
      securityContext: {runAsUser: 1000, runAsGroup: 1000}
      containers:
        - name: db
          image: localhost/isthmus-databases:1
          resources: {requests: {cpu: 25m}}
          env: [{name: CLUSTER, value: <cluster>}, {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          command: [sh, -ec]
          args:
            - |
              peers=
              for member in etcd-0.east etcd-1.east etcd-0.west; do
                peers=$peers${peers:+,}$member=http://$member.etcd.db.svc.clusterset.local:2380
              done
              own=http://$POD.$CLUSTER.etcd.db.svc.clusterset.local
              exec etcd --name "$POD.$CLUSTER" --data-dir /tmp/data --initial-cluster "$peers" \
                --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "$own:2380" \
                --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "$own:2379" \
                --heartbeat-interval 500 --election-timeout 5000
