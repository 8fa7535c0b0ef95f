# An invented cluster for `quarterdeck --demo`, screenshots and the window's tests.
qd_library(qd_demo
    LINKS qd_health_rules qd_base qd_model qd_codec qd_session qd_kube_client qd_journal_format Qt6::Core)
file(GLOB data_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/data/*.json)
qt_add_resources(qd_demo demo_data PREFIX /quarterdeck/demo BASE ${CMAKE_CURRENT_SOURCE_DIR}/data FILES ${data_files})
