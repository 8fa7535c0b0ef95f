qd_library(qd_tree LINKS qd_base)
