qd_library(qd_capture LINKS qd_base qd_api qd_kube qd_session qd_kube_client PkgConfig::ZLIB Qt6::Core)
