qd_library(qd_model
    LINKS qd_base Qt6::Core)
