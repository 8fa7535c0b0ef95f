pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
qd_library(qd_grpc LINKS qd_base qd_http qd_os Qt6::Core Qt6::Network PkgConfig::NGHTTP2)
