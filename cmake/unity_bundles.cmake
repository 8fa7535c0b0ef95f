# Libraries that share their unity batches. A batch spends about half of its time on headers and on templates that its
# neighbours instantiate too.
#
# qd_bundle(parent directory...): the library in the first directory compiles the sources of all. A program that links
# one links all, so bundle only what the same programs use. Keep a bundle below QD_UNITY_BATCH sources.
qd_bundle(agent cluster/control cluster/access cluster/external_etcd cluster/membership store/encryption store/peer)
qd_bundle(agent/containers images rkt)
qd_bundle(agent/containers native docker service tracing)
qd_bundle(agent fleet fleet/engine fleet/http fleet/leases fleet/methods)
qd_bundle(agent/host nodeunits cloudconfig/methods enginelink journal trash)
qd_bundle(agent/kube schema cel)
qd_bundle(agent/kube kinds admission registry) # kinds is linked as a whole archive, so it must be first
qd_bundle(agent/kube controllers nodes nodes/engine scheduling scheduling/engine)
qd_bundle(agent/kube kubelet stats streams streams/engine)
qd_bundle(agent/kube server server/engine dns policy proxy)
qd_bundle(agent/network overlay firewall mesh)
qd_bundle(agent node node/install node/reconnect node/setup node/workers)
qd_bundle(agent/node health upgrade diagnostics events exposure firewall metrics)
qd_bundle(agent/operations backup saved_objects survivors trash)
qd_bundle(agent/operations volumes volumes/engine addresses autonomy core encryption hosts)
qd_bundle(agent/operations ingress alerts applications automations certificates deployments monitoring outside sso)
qd_bundle(agent/update server client download hosts omaha reboot settings)
qd_bundle(console/client session api capture files kube logs users)
qd_bundle(console/client app_orders app_methods app_sources app_transfers compose)
qd_bundle(console/client provision doctor ssh)
qd_bundle(shared protocol/deployment protocol/health protocol/tracing protocol/uploads formats/journal formats/routes)
