# The client side of systemd's D-Bus interface.
qd_library(qd_systemd
    LINKS qd_base qd_unitfile Qt6::Core Qt6::DBus)
