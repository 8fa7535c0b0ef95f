# SSH as a client: a connection, what runs through it, and who the server is. It owns no terminal and asks nobody.
qd_library(qd_ssh
    LINKS qd_base Qt6::Core Qt6::Network PkgConfig::SSH)
