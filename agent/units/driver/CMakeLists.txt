qd_library(qd_units_driver
    LINKS qd_base qd_unitfile qd_units_engine Qt6::Core PkgConfig::SECCOMP)
# Its kCredentials is ambiguous after another source's "using namespace exit_status".
set_source_files_properties(linux_driver_own.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
