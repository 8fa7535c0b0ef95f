qd_library(qd_update_disk LINKS qd_base Qt6::Core OpenSSL::Crypto PkgConfig::FDISK)
