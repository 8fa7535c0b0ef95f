qd_library(qd_sso LINKS qd_operations qd_access qd_http qd_kube_server qd_security)
qd_feature(service.h sso::start)
