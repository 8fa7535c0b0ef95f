qd_test(tst_scripting SOURCES tst_scripting.cpp LINKS qd_script_host)
qd_ubsan_suppress(tst_scripting vptr:shared_ptr_base.h)
if(QD_SANITIZE) # JavaScriptCore never frees its static strings, and has no frame pointers.
    file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/leaks.supp "leak:createStaticStringImpl\n")
    set_property(TEST tst_scripting APPEND PROPERTY ENVIRONMENT
        LSAN_OPTIONS=suppressions=${CMAKE_CURRENT_BINARY_DIR}/leaks.supp:fast_unwind_on_malloc=0:malloc_context_size=14)
endif()
# Starts the real program as the script's process.
qd_test(tst_script_process SOURCES tst_script_process.cpp LINKS qd_scripting qd_console_api qd_rpc qd_model TIMEOUT 120)
add_dependencies(tst_script_process qdctl)
