qd_library(qd_survivors LINKS qd_access qd_backup qd_operations qd_volumes)
qd_feature(service.h survivors::start)
