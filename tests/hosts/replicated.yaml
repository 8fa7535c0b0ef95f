# PostgreSQL on a replicated volume. Its host port also reaches a pod that has been cut off from the cluster.
# The mount path resembles one of the agent's own, which must not keep the container from being fenced.
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {type: LoadBalancer, selector: {app: db}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
      - name: db
        image: ledger:1
        command:
        - sh
        - -ec
        - |
          if [ ! -e $PGDATA ]; then
            initdb --username=test --data-checksums
            echo host all all all trust >>$PGDATA/pg_hba.conf
            echo "create table rows (n int)" | postgres --single postgres
            sync
          fi
          exec postgres -h '*' -c max_wal_size=64MB -c min_wal_size=32MB -c tcp_keepalives_idle=10
        ports: [{containerPort: 5432, hostPort: 5433}]
        startupProbe: {tcpSocket: {port: 5432}, periodSeconds: 1, failureThreshold: 600}
        volumeMounts: [{name: data, mountPath: /kube/data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {storageClassName: replicated, accessModes: [ReadWriteOnce], resources: {requests: {storage: 300Mi}}}
