qd_library(qd_cli
    LINKS qd_base qd_options qd_model qd_codec qd_session qd_console_api qd_scripting qd_journal_format qd_logs qd_fleetctl qd_http Qt6::Core Qt6::Network
            qd_unitfile qd_kube_client qd_capture qd_doctor qd_trace_format qd_rolling_update ${READLINE_LINK_LIBRARIES})
qd_program(qdctl COMPONENT cli SOURCES main.cpp LINKS qd_cli)
