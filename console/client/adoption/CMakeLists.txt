qd_library(qd_adoption LINKS qd_compose qd_app_sources qd_app_orders qd_kube qd_app_transfers qd_tree Qt6::Core)
