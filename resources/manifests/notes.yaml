# A StatefulSet whose pod adds a line to its volume at each start.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: notes
spec:
  selector:
    matchLabels: {app: notes}
  template:
    metadata:
      labels: {app: notes}
    spec:
      containers:
        - name: notes
          image: busybox:latest
          command: [sh, -c, "echo Started $(date) >>/data/log; trap 'exit 0' TERM; sleep 2147483647 & wait"]
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
