qd_library(qd_security
    LINKS qd_base Qt6::Core Qt6::Network OpenSSL::Crypto)
