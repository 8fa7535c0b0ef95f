qd_library(qd_http
    LINKS qd_security qd_base Qt6::Core Qt6::Network OpenSSL::SSL)
