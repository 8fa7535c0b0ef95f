qd_library(qd_os LINKS qd_base qd_async)
