pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET GLOBAL libzstd)
qd_library(qd_update_delta LINKS qd_base qd_update_disk Qt6::Core PkgConfig::ZSTD)
