qd_library(qd_codec
    LINKS qd_base Qt6::Core)
