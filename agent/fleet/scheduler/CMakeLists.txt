# The scheduler core: requirements, ranking and placement. Pure.
qd_library(qd_scheduler
    LINKS qd_base qd_model qd_unitfile Qt6::Core)
