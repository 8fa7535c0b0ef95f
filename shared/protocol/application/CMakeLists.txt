qd_library(qd_application LINKS qd_base qd_api qd_deployment qd_kube qd_routes PkgConfig::ZLIB Qt6::Core)
