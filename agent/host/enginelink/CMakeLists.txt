# What the agent provides to the node's unit engine: its log, the store's readiness, etcdctl's settings.
qd_library(qd_enginelink
    LINKS qd_base qd_control qd_journal_reader qd_systemd Qt6::Core Qt6::Network)
qd_feature(journal_feature.h enginelink::startJournalMethods)
