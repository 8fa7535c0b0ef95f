# Certificate records, revocation, renewal and CA rotation.
qd_library(qd_access
    LINKS qd_base qd_control qd_model qd_peer qd_rpc qd_security qd_store Qt6::Core Qt6::Network)
