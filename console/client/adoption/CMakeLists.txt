qd_library(qd_adoption LINKS qd_compose qd_definition qd_deploy qd_kube qd_project qd_tree Qt6::Core)
