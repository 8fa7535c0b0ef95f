apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: ReplicationController
  metadata: {name: old}
  spec:
    replicas: 1
    template:
      metadata: {labels: {app: old}}
      spec: {containers: [{name: old, image: example.test/old:1}]}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: agent}
  spec:
    selector: {matchLabels: {app: agent}}
    template:
      metadata: {labels: {app: agent}}
      spec: {nodeSelector: {disk: none}, containers: [{name: agent, image: example.test/agent:1}]}
- apiVersion: v1
  kind: Service
  metadata: {name: outside}
  spec: {clusterIP: None, ports: [{port: 5432}]}
- apiVersion: v1
  kind: Endpoints
  metadata: {name: outside}
  subsets: [{addresses: [{ip: 192.0.2.7}], ports: [{port: 5432}]}]
