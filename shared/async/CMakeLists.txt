qd_library(qd_async LINKS qd_base)
