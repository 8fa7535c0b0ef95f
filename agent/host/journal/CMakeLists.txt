# Queries over a node's journal, and the journal.* control methods.
qd_library(qd_journal_reader
    LINKS qd_base qd_model qd_codec qd_rpc qd_journal qd_journal_format Qt6::Core Qt6::Network PkgConfig::SYSTEMD)
