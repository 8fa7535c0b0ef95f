qd_library(qd_base
    LINKS Qt6::Core)
