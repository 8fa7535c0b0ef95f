qd_library(qd_containers LINKS qd_base qd_model qd_api qd_rpc qd_control Qt6::Core)
