qd_library(qd_scripting
    LINKS qd_base qd_http qd_session qd_console_api qd_kube_client qd_logs Qt6::Core Qt6::Network Qt6::Qml)
qt_add_resources(qd_scripting scripting PREFIX /quarterdeck
    FILES admin_calls.js argument_checks.js async_library.js bundle_fixes.js dry_run.js encodings.js extensions.js
          fetch.js fleet_calls.js formatting.js kube_calls.js kv_calls.js prelude.js promise_calls.js
          recent_library.js repl_support.js runtime.js standard_library.js system_calls.js url.js)
