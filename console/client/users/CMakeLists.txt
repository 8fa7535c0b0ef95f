qd_library(qd_users LINKS qd_base qd_api qd_model qd_session qd_kube qd_kube_client Qt6::Core)
