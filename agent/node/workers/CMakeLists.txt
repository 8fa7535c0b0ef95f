qd_library(qd_workers
    LINKS qd_update_reboot qd_base qd_api qd_rpc qd_security qd_store qd_control qd_unitfile qd_fleet qd_events qd_mesh qd_network qd_update
          qd_update_delta qd_kube_core qd_kube_kubelet qd_kube_scheduling_engine qd_kube_server_engine Qt6::Core Qt6::Network)
qd_feature(feed.h workers::startVoterFeed)
