qd_library(qd_tracing LINKS qd_base qd_model qd_api qd_rpc qd_control qd_trace_format Qt6::Core Qt6::Network)
