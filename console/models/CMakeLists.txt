qd_library(qd_models
    LINKS qd_demo qd_base qd_model qd_codec qd_api qd_capture qd_trace_format qd_session qd_console_api qd_kube_client qd_logs Qt6::Core $<TARGET_NAME_IF_EXISTS:Qt6::DBus> Qt6::Network Qt6::Qml qd_unitfile
          qd_app_methods qd_compose qd_container_files qd_app_sources qd_app_orders qd_doctor qd_app_transfers qd_provision qd_users)
target_link_libraries(qd_models PRIVATE ${SIMDJSON_LIBRARY})
set(examples ${CMAKE_SOURCE_DIR}/resources/scripts/examples)
file(GLOB scripts CONFIGURE_DEPENDS ${examples}/*.js)
qt_add_resources(qd_models examples PREFIX /quarterdeck/examples BASE ${examples} FILES ${scripts})
qt_add_resources(qd_models typings PREFIX /quarterdeck BASE ${CMAKE_SOURCE_DIR}/resources/scripts
    FILES ${CMAKE_SOURCE_DIR}/resources/scripts/quarterdeck.d.ts)
qd_qml_module(qd_models Models DEPENDENCIES QtQml)
