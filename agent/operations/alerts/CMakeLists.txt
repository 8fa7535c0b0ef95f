qd_library(qd_alerts LINKS qd_operations qd_security)
qd_feature(service.h alerts::start)
