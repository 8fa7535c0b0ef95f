# Publishes each node's outside addresses, and serves them to clients.
qd_library(qd_outside LINKS qd_config qd_control qd_mesh)
qd_feature(service.h outside::start)
