qd_library(qd_update_omaha LINKS qd_base Qt6::Core)
