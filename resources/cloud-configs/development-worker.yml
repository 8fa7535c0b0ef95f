#cloud-config
# A worker of the development cluster. Replace WORKER_TOKEN with the output of
# `quarterdeckd token --kind worker` on the voter.
coreos:
  etcd2:
    proxy: on
    listen-client-urls: http://localhost:2379
    initial-cluster: etcdserver=http://10.0.0.101:2380
  fleet:
    etcd_servers: http://localhost:2379
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
write_files:
  - path: /etc/quarterdeck/worker-token
    permissions: "0600"
    content: WORKER_TOKEN
