#cloud-config
# One of three or five voters; give each its own Cabinet. Replace the placeholders as in
# small-cluster.yml. Voters need addresses that do not change.
coreos:
  etcd2:
    discovery: DISCOVERY_URL
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://$private_ipv4:2380
  fleet:
    public-ip: $private_ipv4
    metadata: Role=services,Cabinet=one
  update:
    group: stable
    reboot-strategy: etcd-lock
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
write_files:
  - path: /etc/quarterdeck/agent.toml
    content: |
      authority = "/etc/quarterdeck/authority"
  - path: /etc/quarterdeck/authority/ca.crt
    encoding: base64
    content: CA_CERTIFICATE
  - path: /etc/quarterdeck/authority/ca.key
    permissions: "0600"
    encoding: base64
    content: CA_KEY
