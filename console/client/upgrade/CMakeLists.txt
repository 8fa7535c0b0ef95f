qd_library(qd_upgrade_check LINKS qd_base qd_api qd_kube qd_kube_client qd_session qd_upgrade Qt6::Core)
