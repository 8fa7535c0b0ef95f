qd_library(qd_fleet_methods
    LINKS qd_base qd_model qd_codec qd_rpc qd_fleet qd_fleet_engine qd_journal_reader Qt6::Core Qt6::Network)
