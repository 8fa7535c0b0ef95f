# An invented cluster for `quarterdeck --demo`, screenshots and the window's tests.
qd_library(qd_demo
    LINKS qd_base qd_model qd_codec qd_session qd_models qd_journal_format Qt6::Core)
