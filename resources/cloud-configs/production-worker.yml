#cloud-config
# Any number of workers, with addresses from DHCP. DISCOVERY_URL is that of the voters. Replace
# WORKER_TOKEN with the output of `qdctl cluster token --kind worker --ttl 30d`.
coreos:
  etcd2:
    discovery: DISCOVERY_URL
  fleet:
    metadata: Role=worker,Cabinet=two,Disk=SSD,location=east
  update:
    group: beta
    reboot-strategy: etcd-lock
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
write_files:
  - path: /etc/quarterdeck/worker-token
    permissions: "0600"
    content: WORKER_TOKEN
