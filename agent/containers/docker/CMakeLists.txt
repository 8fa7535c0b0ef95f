qd_library(qd_docker LINKS qd_base qd_model qd_api qd_http qd_control qd_systemd qd_containers qd_images Qt6::Core)
