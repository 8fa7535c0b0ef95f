qd_library(qd_trace_format LINKS qd_base qd_api Qt6::Core)
