pkg_check_modules(JSC REQUIRED javascriptcoregtk-4.1)
qd_library(qd_script_host LINKS qd_scripting qd_http qd_session qd_console_api qd_kube_client qd_logs
    qd_applications qd_definition qd_deploy qd_doctor qd_project qd_provision ${JSC_LINK_LIBRARIES})
target_include_directories(qd_script_host SYSTEM PRIVATE ${JSC_INCLUDE_DIRS})
file(GLOB scripts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.js)
qt_add_resources(qd_script_host scripting PREFIX /quarterdeck FILES ${scripts})
