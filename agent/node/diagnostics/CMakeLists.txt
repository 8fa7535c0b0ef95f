qd_library(qd_diagnostics LINKS qd_mesh qd_base qd_api qd_rpc qd_control qd_nativeruntime qd_network Qt6::Core Qt6::Network)
