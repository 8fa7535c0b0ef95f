qd_library(qd_nativeruntime
    LINKS qd_images qd_node_trash qd_base qd_model qd_api qd_control qd_containers qd_network qd_systemd qd_journal_reader Qt6::Core Qt6::DBus Qt6::Network)
