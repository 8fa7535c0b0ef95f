qd_library(qd_app_transfers LINKS qd_compose qd_console_api qd_container_files qd_app_orders qd_kube qd_kube_client qd_tree qd_uploads Qt6::Core)
