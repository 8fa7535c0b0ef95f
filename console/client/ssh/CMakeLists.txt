# SSH as a client: connections and channels, host key checks, authentication, ssh_config and jump hosts.
qd_library(qd_ssh
    LINKS qd_base qd_os Qt6::Core Qt6::Network PkgConfig::SSH)
