qd_library(qd_yaml
    LINKS qd_base Qt6::Core PkgConfig::YAML)
