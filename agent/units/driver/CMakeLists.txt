qd_library(qd_units_driver
    LINKS qd_base qd_unitfile qd_units_engine Qt6::Core PkgConfig::SECCOMP)
