qd_library(qd_journal_format
    LINKS qd_base Qt6::Core)
