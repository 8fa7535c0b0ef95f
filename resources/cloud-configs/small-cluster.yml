#cloud-config
# Three to seven voters, all from this file. Replace DISCOVERY_URL with the output of
# `curl http://HOST:8087/new?size=3`, and CA_CERTIFICATE and CA_KEY with the files of
# `quarterdeckd authority DIR` in base64. The file then holds the CA's key: keep it secret.
coreos:
  etcd2:
    discovery: DISCOVERY_URL
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://$private_ipv4:2380
  fleet:
    public-ip: $private_ipv4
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
