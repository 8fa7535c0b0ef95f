qd_library(qd_app_sources LINKS qd_base qd_api qd_compose qd_console_api qd_container_files qd_app_orders qd_kube qd_kube_client qd_app_transfers qd_session qd_uploads Qt6::Core)
file(GLOB templates CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/resources/templates/*.yaml)
qt_add_resources(qd_app_sources templates PREFIX /quarterdeck BASE ${CMAKE_SOURCE_DIR}/resources FILES ${templates})
