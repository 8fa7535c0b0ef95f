qd_library(qd_health_rules LINKS qd_base qd_model Qt6::Core)
