qd_library(qd_scripting LINKS qd_base Qt6::Core Qt6::Network)
