#cloud-config
# The only voter of a development cluster, at a static address. Boot it before the workers.
# To keep units off it, run `qdctl node cordon etcdserver`.
coreos:
  etcd2:
    name: etcdserver
    initial-cluster: etcdserver=http://10.0.0.101:2380
    initial-advertise-peer-urls: http://10.0.0.101:2380
    listen-peer-urls: http://10.0.0.101:2380
  units:
    - name: etcd2.service
      command: start
    - name: 00-eth0.network
      runtime: true
      content: |
        [Match]
        Name=eth0

        [Network]
        DNS=10.0.0.1
        Address=10.0.0.101/24
        Gateway=10.0.0.1
