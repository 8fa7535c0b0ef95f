qd_library(qd_http
    LINKS qd_base Qt6::Core Qt6::Network OpenSSL::SSL)
