qd_library(qd_uploads LINKS qd_base qd_api qd_kube qd_tree Qt6::Core)
